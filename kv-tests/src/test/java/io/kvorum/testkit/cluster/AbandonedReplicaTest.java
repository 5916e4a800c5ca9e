// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Routes;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
@Tag("slow")
final class AbandonedReplicaTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  @TempDir Path folder;

  @Test
  @Simulated
  void aReplicaThatNeverHeardOfTheRoutesEndsWithItsRetiredGroup() {
    try (LocalCluster cluster = LocalCluster.start(folder, 3)) {
      String members =
          cluster.ids().stream()
              .map(id -> id + "=" + cluster.address(id))
              .collect(Collectors.joining(","));
      List<KvGroup> replicas = new ArrayList<>();
      for (KvNode node : cluster.running()) {
        replicas.add(node.groups().add("a", members));
        replicas.add(node.groups().add("b", members));
      }
      await()
          .atMost(PATIENCE)
          .until(() -> replicas.stream().allMatch(each -> each.featureLevel() > 1));
      cluster.stop("n3");

      KvGroups groups = cluster.awaitLeader().groups();
      groups.route(Routes.all("a"));
      groups.move(KeyRange.all(), "b", PATIENCE);
      groups.retire("a", PATIENCE);
      await()
          .atMost(PATIENCE)
          .until(() ->
              cluster.running().stream().allMatch(node -> !node.groups().all().containsKey("a")));

      KvNode back = cluster.start("n3");
      await().atMost(PATIENCE).until(() -> back.ready().isYes());
      assertThat(back.groups().all()).containsOnlyKeys("b");
      await()
          .atMost(PATIENCE)
          .untilAsserted(() ->
              assertThat(cluster.directory("n3").resolve("outdated"))
                  .isDirectoryContaining("glob:**/a-*"));
    }
  }
}
