// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.ConflictKind;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.turns.Tail;
import io.kvorum.records.Table;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A body reads a table's schema from a pending write, which is then lost. */
final class LostSchemaWriteTest {

  record Row(int id) {}

  @Test
  void theTableGoesOnWithItsStoredSchema(@TempDir Path dir) {
    try (KvNode node = KvNode.open(dir)) {
      ReplicatedKv kv = node.kv();
      var table = Table.builder("rows", Row.class, "id", Integer.class).open(kv);
      byte[] key = "rows/schema".getBytes(UTF_8);
      byte[] merged = // as an undo writes it
          new String(requireNonNull(kv.get(key)), UTF_8)
              .replaceFirst("\"id\": ?(\"[-0-9a-f]{36}\")", "\"id\":\"new\",\"formerIds\":[$1]")
              .getBytes(UTF_8);
      Request lost =
          new Request.Once(1, 1, 0, new Request.Write(List.of(Mutation.put(key, merged))));
      Tail tail = node.first().replica().router().group().writes().arbiter().tail();
      tail.carriedOut(0, List.of(lost), List.of(new Outcome.Conflict(ConflictKind.READ, key)));
      long next = kv.put(new byte[] {1}, key).position().index() + 1;
      tail.appended(next + 10, Commands.of(lost));
      await().until(() -> tail.viewAt(kv.readTimestamp()).has(key));

      List<Boolean> sawIt = new ArrayList<>();
      kv.transact(tx -> {
        sawIt.add(new String(requireNonNull(tx.get(key)), UTF_8).contains("formerIds"));
        table.in(tx).put(new Row(1));
        tail.carriedOut(next, List.of(lost), List.of(new Outcome.Fenced()));
        return null;
      });

      assertThat(sawIt).containsExactly(true, false);
      assertThat(table.get(1)).isEqualTo(new Row(1));
      assertThat(table.get(2)).isNull();
    }
  }
}
