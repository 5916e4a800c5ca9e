// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreOptions;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class OwnerRecordsTest {

  private final CheckpointableStore store = InMemoryMvccStore.create(StoreOptions.defaults());

  @AfterEach
  void close() {
    store.close();
  }

  private Outcome apply(Request request) {
    Command command = Commands.decode(Commands.of(request));
    assertThat(command.level()).isEqualTo(6);
    LogPosition next = new LogPosition(1, store.appliedPosition().index() + 1);
    try (RaftBatch batch = store.openRaftBatch()) {
      Outcome outcome = new Interpreter(batch).interpret(next, command).getFirst();
      batch.commit(next);
      return outcome;
    }
  }

  private Outcome put(long seen, String... paths) {
    List<Mutation> puts =
        Stream.of(paths).<Mutation>map(path -> Mutation.put(bytes(path), bytes(path))).toList();
    return apply(new Request.ChangeOwners(seen, puts, false));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  @Test
  void aChangeConflictsWithTheNestedEntriesThatItHasNotSeen() {
    assertThat(put(0, "ab")).isEqualTo(new Outcome.Committed(1));
    for (String nested : List.of("a", "ab", "abc")) {
      assertThat(put(0, "x", nested)).isInstanceOf(Outcome.Conflict.class);
    }
    assertThat(OwnerRecords.at(store, bytes("x"))).isNull();
    assertThat(put(0, "aa", "ac", "b")).isInstanceOf(Outcome.Committed.class);
    assertThat(put(1, "abc")).isInstanceOf(Outcome.Committed.class);
    assertThat(put(1, "a")).isInstanceOf(Outcome.Conflict.class);
    assertThat(store.scanAt(KeyRange.all(), 1, store.lastCommitTs())).isEmpty();
  }

  @Test
  void aboveAFullPageAnyUnseenChangeConflicts() {
    String[] paths =
        IntStream.range(1, OwnerRecords.PAGE).mapToObj(i -> "a" + i).toArray(String[]::new);
    var _ = put(0, paths);
    var _ = put(0, "b");
    assertThat(put(1, "a")).isEqualTo(new Outcome.Committed(3));
    var _ = put(3, "az");
    assertThat(put(3, "a")).isInstanceOf(Outcome.Conflict.class);
    assertThat(put(4, "a")).isInstanceOf(Outcome.Committed.class);
  }

  @Test
  void theEntriesAboveAPathAreFoundAmongTheirNeighbours() {
    var _ = put(0, "a", "aa", "aba", "abb", "abba", "abbb", "abbc", "abbca", "b");
    assertThat(OwnerRecords.above(store, bytes("abbc")))
        .map(stored -> new String(stored.entry(), UTF_8))
        .containsExactly("a", "abb", "abbc");
  }

  @Test
  void theHeadKeepsTheLastRevocation() {
    var _ = put(0, "a");
    var _ = apply(new Request.ChangeOwners(1, List.of(Mutation.delete(bytes("a"))), true));
    var _ = put(0, "ab");
    assertThat(OwnerRecords.head(store)).isEqualTo(new OwnerRecords.Head(3, 2));
    assertThat(put(0)).isInstanceOf(Outcome.Invalid.class);
  }
}
