// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Commit;
import io.kvorum.api.ReadOptions;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

final class QuietFollowerTest {

  /* Heartbeats are five seconds apart, so waiting for them would take over twenty minutes. */
  @Test
  @Tag("slow")
  @Timeout(180)
  void hearsOfEachCommitWithoutWaitingForAHeartbeat(@TempDir Path folder) {
    byte[] key = {1};
    try (LocalCluster cluster =
        LocalCluster.start(
            folder, 3, b -> b.electionTimeout(Duration.ofSeconds(10), Duration.ofSeconds(12)))) {
      KvNode leader = cluster.awaitLeader();
      for (int i = 0; i < 300; i++) {
        byte[] value = {(byte) i};
        Commit commit = leader.kv().put(key, value);
        for (KvNode node : cluster.running()) { // such a read asks no other replica
          assertThat(node.kv().get(key, ReadOptions.atLeast(commit.timestamp()))).isEqualTo(value);
        }
      }
    }
  }
}
