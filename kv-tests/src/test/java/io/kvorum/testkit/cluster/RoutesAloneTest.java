// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvNode;
import io.kvorum.store.DurableFiles;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.simulation.Simulated;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A node has lost the data of its first group, and the other nodes are away. It still serves the
 * group that lives on it alone, by its own copy of the routes.
 */
@Timeout(120)
@Tag("slow")
@Simulated
final class RoutesAloneTest {

  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private static final byte[] KEY = "key".getBytes(UTF_8);

  @TempDir Path dir;

  @Test
  void aNodeRoutesByItsCopy() throws IOException {
    try (LocalCluster cluster = LocalCluster.start(dir, 3)) {
      KvNode node = startAlone(cluster, true);
      node.groups().get("own").awaitLeader(PATIENCE);
      ReplicatedKv kv = node.groups().sharded().withTimeout(PATIENCE);
      assertThat(kv.get(KEY)).isEqualTo(KEY);
    }
  }

  @Test
  void withoutTheCopyItCannot() throws IOException {
    try (LocalCluster cluster = LocalCluster.start(dir, 3)) {
      KvNode node = startAlone(cluster, false);
      node.groups().get("own").awaitLeader(PATIENCE);
      assertThatThrownBy(() -> node.groups().sharded()).isInstanceOf(UnavailableException.class);
    }
  }

  private static KvNode startAlone(LocalCluster cluster, boolean routes) throws IOException {
    KvNode node = cluster.node("n3");
    String self = cluster.group().substring(cluster.group().indexOf("n3="));
    node.groups().add("own", self).awaitLeader(PATIENCE);
    node.groups().route(Routes.all("own"));
    node.groups().sharded().put(KEY, KEY);
    for (String id : cluster.ids()) {
      cluster.stop(id);
    }
    List<String> kept = List.of("groups", routes ? "routes" : "");
    for (Path part : DurableFiles.list(cluster.directory("n3"))) {
      if (!kept.contains(String.valueOf(part.getFileName()))) {
        DurableFiles.deleteTree(part);
      }
    }
    cluster.start("n3");
    return cluster.node("n3");
  }
}
