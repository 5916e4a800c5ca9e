// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.observe.NodeStatistics;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a replica says of itself and of the others while they come and go. */
@Timeout(120)
@Tag("slow")
@Simulated
class HealthTest {

  private static final byte[] KEY = "key".getBytes(UTF_8);
  private static final int WRITES = 20;

  @TempDir Path dir;

  @Test
  void aReplicaIsReadyAsLongAsThereIsAMajority() {
    try (LocalCluster cluster = LocalCluster.start(dir, 3, StableLeader::settings)) {
      cluster.awaitLeader();
      await().until(() -> cluster.running().stream().allMatch(node -> node.ready().isYes()));

      String first = cluster.awaitFollower().id();
      cluster.stop(first);
      for (int i = 0; i < WRITES; i++) {
        cluster.awaitKv().put(KEY, KEY);
      }
      KvNode leader = cluster.awaitLeader();
      NodeStatistics.Raft group = leader.statistics().raft();
      assertThat(group.behind().get(first)).isGreaterThanOrEqualTo(WRITES);
      assertThat(leader.ready().isYes()).isTrue();

      cluster.stop(leader.id());
      KvNode last = cluster.running().get(0);
      await().atMost(Duration.ofSeconds(30)).until(() -> !last.ready().isYes());
      await().until(() -> last.ready().reason().startsWith("no majority: "));
      assertThat(last.live().isYes()).isTrue();

      cluster.start(first);
      cluster.start(leader.id());
      await()
          .atMost(Duration.ofSeconds(30))
          .until(() -> cluster.running().stream().allMatch(node -> node.ready().isYes()));
      await()
          .until(() ->
              cluster.awaitLeader().statistics().raft().behind().values().stream()
                  .allMatch(entries -> entries == 0));
    }
  }
}
