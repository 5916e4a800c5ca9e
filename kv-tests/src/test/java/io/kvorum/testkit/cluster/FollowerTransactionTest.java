// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledIf;
import org.junit.jupiter.api.io.TempDir;

/** The first run of a body on a follower may read an older state. The caller never learns of it. */
@Timeout(120)
class FollowerTransactionTest {

  @TempDir Path folder;

  /* After a stream of writes, the leader holds a commit index back for 5 ms, for the next entry. */
  @Test
  @Tag("slow")
  @Simulated
  @DisabledIf(
      value = "io.kvorum.testkit.cluster.IdleMirrorsTest#hasRealNodes",
      disabledReason = "only simulated durations are exact")
  void aBodyWaitsForNoLaterEntryToSeeTheLastCommit() {
    try (LocalCluster cluster = LocalCluster.start(folder, 3)) {
      KvNode leader = cluster.awaitLeader();
      ReplicatedKv follower = cluster.node(leader.id().equals("n1") ? "n2" : "n1").kv();
      byte[] key = {1};
      long waited = 0;
      for (int round = 0; round < 10; round++) {
        for (int i = 0; i < 100; i++) {
          var _ = leader.kv().put(key, key);
        }
        follower.transact(tx -> {
          tx.put(key, key);
          return null;
        });
        long committedAt = System.nanoTime();
        waited += follower.<Long>transact(tx -> System.nanoTime()) - committedAt;
      }
      assertThat(Duration.ofNanos(waited / 10)).isLessThan(Duration.ofMillis(2));
    }
  }

  @Test
  void neitherAResultNorAnErrorStemsFromAnOlderState() {
    try (LocalCluster cluster = LocalCluster.start(folder, 3)) {
      KvNode leader = cluster.awaitLeader();
      ReplicatedKv follower = cluster.node(leader.id().equals("n1") ? "n2" : "n1").kv();
      for (int i = 0; i < 50; i++) {
        byte[] key = {1, (byte) i};
        var _ = leader.kv().put(key, key);

        byte[] read =
            follower.transact(tx -> {
              byte[] value = tx.get(key);
              if (value == null && key[1] % 2 == 0) {
                throw new AssertionError("an acknowledged write is missing");
              }
              return value;
            });

        assertThat(read).isEqualTo(key);
      }
    }
  }
}
