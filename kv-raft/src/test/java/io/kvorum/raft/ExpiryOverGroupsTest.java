// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.fsm.interpret.LogTime;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A value in one group guards writes in another, as a lock does: none of them takes effect after
 * the value has expired.
 */
@Timeout(120)
@Tag("slow")
class ExpiryOverGroupsTest {

  private static final int TIMES = 15;
  private static final long LIFE_MILLIS = 400;
  private static final byte[] SEAT = "a/seat".getBytes(UTF_8);
  private static final byte[] GUARDED = "m/guarded".getBytes(UTF_8);

  @Test
  void whatWasReadIsThereWhenTheTransactionCommits(@TempDir Path dir) {
    try (KvNode node = KvNode.open(dir)) {
      String members = node.id() + "=" + node.members().values().iterator().next().address();
      for (String group : List.of("a", "m")) {
        var _ = node.groups().add(group, members).awaitLeader(Duration.ofSeconds(30));
      }
      node.groups().route(Routes.all("a").from("m".getBytes(UTF_8), "m"));
      ReplicatedKv kv = node.groups().sharded();
      int written = 0;
      for (int i = 0; i < TIMES || (written == 0 && i < 10 * TIMES); i++) {
        long put = kv.put(SEAT, new byte[] {1}, Duration.ofMillis(LIFE_MILLIS)).timestamp();
        long end = LogTime.after(put, LIFE_MILLIS);
        while (writesWhileItIsThere(kv)) {
          written++;
          assertThat(newest(node)).as("the commit of write %s", written).isLessThan(end);
        }
      }
      assertThat(written).as("writes before an expiry").isPositive();
    }
  }

  private static boolean writesWhileItIsThere(ReplicatedKv kv) {
    return kv.transact(tx -> {
      boolean isThere = tx.get(SEAT) != null;
      if (isThere) {
        tx.put(GUARDED, new byte[] {2});
      }
      return isThere;
    });
  }

  private static long newest(KvNode node) {
    CheckpointableStore store = node.groups().get("m").replica().state().store();
    return store.latestCommitTs(GUARDED).orElseThrow();
  }
}
