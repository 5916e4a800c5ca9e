// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Routes;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Four groups on three nodes, the first group among them, and all are led by one node. */
@Timeout(180)
@Tag("slow")
@Simulated
final class BalancedLeadersTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final List<String> GROUPS = List.of("a", "b", "c");

  @TempDir Path dir;

  @Test
  void leadersGoToTheNodesThatAreThere() {
    try (LocalCluster cluster = LocalCluster.start(dir, 3, StableLeader::settings)) {
      cluster.awaitLeader().transferLeadership("n1", PATIENCE);
      for (String group : GROUPS) {
        cluster.running().forEach(node -> node.groups().add(group, cluster.group()));
        KvGroup there = cluster.node("n1").groups().get(group);
        there.awaitLeader(PATIENCE);
        there.transferLeadership("n1", PATIENCE);
      }
      KvNode node = cluster.node("n2");
      node.groups()
          .route(Routes.all("a").from("h".getBytes(UTF_8), "b").from("q".getBytes(UTF_8), "c"));
      cluster.stop("n3");

      node.groups().balance(PATIENCE);

      List<String> leaders = new ArrayList<>(List.of(node.leader().orElse("nobody")));
      GROUPS.forEach(group -> leaders.add(node.groups().get(group).leader().orElse("nobody")));
      assertThat(leaders).containsExactlyInAnyOrder("n1", "n1", "n2", "n2");
    }
  }
}
