// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.GroupExistsException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.Routes;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.UnknownGroupException;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.store.DurableFiles;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.simulation.Simulated;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Nodes that host several groups. */
@Timeout(120)
@Tag("slow")
@Simulated
final class GroupsTest {

  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final byte[] KEY = "key".getBytes(UTF_8);

  @TempDir Path dir;

  @Test
  void groupsHaveStoresOfTheirOwnAndComeBackWithTheNode() {
    List<Integer> ports;
    try (LocalCluster cluster = LocalCluster.start(dir, 3, StableLeader::manyGroups)) {
      ports = cluster.ports();
      cluster.awaitKv().put(KEY, bytes("first"));
      for (String name : List.of("orders", "stock")) {
        host(cluster, name);
        cluster.node("n1").groups().get(name).awaitLeader(PATIENCE);
        cluster.node("n1").groups().get(name).kv().put(KEY, bytes(name));
      }
      assertHeld(cluster);
    }
    try (LocalCluster cluster = LocalCluster.reopen(dir, ports, StableLeader::manyGroups)) {
      cluster.awaitLeader();
      assertHeld(cluster);
      assertThat(cluster.node("n3").groups().get("stock").members()).hasSize(3);
    }
  }

  @Test
  void aGroupOfOtherNodesIsNotUnknownDuringALongElection() {
    try (LocalCluster cluster =
        LocalCluster.start(
            dir, 4, node -> node.electionTimeout(Duration.ofSeconds(7), Duration.ofSeconds(8)))) {
      KvNode asker = cluster.awaitLeader();
      List<KvNode> hosts = cluster.running().stream().filter(node -> node != asker).toList();
      String members =
          hosts.stream()
              .map(node -> node.id() + "=" + cluster.address(node.id()))
              .collect(Collectors.joining(","));
      hosts.forEach(node -> node.groups().add("orders", members));
      hosts.forEach(node -> node.groups().get("orders").awaitLeader(PATIENCE));
      // Routes need the feature level, which rises only while all replicas run.
      await()
          .atMost(PATIENCE)
          .until(() ->
              hosts.stream().allMatch(node -> node.groups().get("orders").featureLevel() > 1));
      hosts.forEach(node -> node.groups().remove("orders", false));
      hosts.subList(0, 2).forEach(node -> node.groups().add("orders", members));

      asker.groups().route(Routes.all("orders"));

      assertThat(asker.groups().routes()).contains(Routes.all("orders"));
    }
  }

  @Test
  @Simulated(false)
  void aGroupThatFailsLeavesTheOthersAlone() throws IOException {
    try (LocalCluster cluster = LocalCluster.start(dir, 3, StableLeader::manyGroups)) {
      host(cluster, "orders");
      host(cluster, "stock");
      cluster.node("n2").groups().get("orders").awaitLeader(PATIENCE);
      cluster.node("n2").groups().get("orders").kv().put(KEY, bytes("orders"));
      cluster.node("n2").groups().get("stock").awaitLeader(PATIENCE);
      cluster.node("n2").groups().get("stock").kv().put(KEY, bytes("stock"));
      cluster.stop("n1");
      damage(cluster.directory("n1").resolve("groups/orders/store"));
      KvNode node = cluster.start("n1");
      cluster.awaitKv().put(KEY, bytes("first"));
      assertThat(node.failure()).isEmpty();
      KvGroup broken = node.groups().get("orders");
      assertThat(broken.failure()).isPresent();
      assertThatThrownBy(broken::kv)
          .isInstanceOf(StoreFailedException.class)
          .hasMessageContaining("orders");
      node.groups().get("stock").awaitLeader(PATIENCE);
      assertThat(node.groups().get("stock").kv().get(KEY)).isEqualTo(bytes("stock"));
      assertThat(cluster.node("n3").groups().get("orders").kv().get(KEY))
          .isEqualTo(bytes("orders"));
    }
  }

  @Test
  @Simulated(false)
  void aGroupThatFailsWhileItRunsLeavesTheOthersAlone() throws IOException {
    try (LocalCluster cluster = LocalCluster.start(dir, 3, StableLeader::manyGroups)) {
      host(cluster, "orders");
      host(cluster, "stock");
      KvNode node = cluster.node("n1");
      KvGroup broken = node.groups().get("orders");
      KvGroup whole = cluster.node("n2").groups().get("orders");
      whole.awaitLeader(PATIENCE);
      DurableFiles.deleteTree(cluster.directory("n1").resolve("groups/orders/store"));
      byte[] large = new byte[900_000];
      await()
          .atMost(PATIENCE)
          .until(() -> {
            whole.kv().put(KEY, large); // until the store needs another file
            return broken.failure().isPresent();
          });
      assertThatThrownBy(() -> broken.kv().get(KEY)).isInstanceOf(StoreFailedException.class);
      assertThat(node.failure()).isEmpty();
      node.kv().put(KEY, bytes("first"));
      node.groups().get("stock").awaitLeader(PATIENCE);
      node.groups().get("stock").kv().put(KEY, bytes("stock"));
      assertThat(whole.kv().get(KEY)).isEqualTo(large);
    }
  }

  @Test
  void aRemovedGroupKeepsItsDataUnlessTheyAreToGo() {
    try (LocalCluster cluster = LocalCluster.start(dir, 1)) {
      KvNode node = cluster.awaitLeader();
      assertThat(cluster.directory("n1").resolve("groups")).doesNotExist();
      host(cluster, "orders");
      node.groups().get("orders").awaitLeader(PATIENCE);
      node.groups().get("orders").kv().put(KEY, bytes("orders"));
      Path folder = cluster.directory("n1").resolve("groups/orders");
      node.groups().remove("orders", false);
      assertThat(folder.resolve("store")).exists();
      assertThatThrownBy(() -> node.groups().get("orders"))
          .isInstanceOf(UnknownGroupException.class);
      host(cluster, "orders");
      node.groups().get("orders").awaitLeader(PATIENCE);
      assertThat(node.groups().get("orders").kv().get(KEY)).isEqualTo(bytes("orders"));
      node.groups().remove("orders", true);
      assertThat(folder).isDirectoryNotContaining(left -> !left.endsWith("REMOVED"));
      assertThat(node.kv().get(KEY)).isNull();
    }
  }

  @Test
  void aRemovalThatWasCutShortIsEndedBeforeTheGroupStartsAgain() throws IOException {
    try (LocalCluster cluster = LocalCluster.start(dir, 1)) {
      KvNode node = cluster.awaitLeader();
      host(cluster, "orders");
      node.groups().get("orders").awaitLeader(PATIENCE);
      node.groups().get("orders").kv().put(KEY, bytes("orders"));
      node.groups().remove("orders", false);
      Path folder = cluster.directory("n1").resolve("groups/orders");
      Files.delete(folder.resolve("IDENTITY"));
      Files.writeString(folder.resolve("REMOVED"), "deleting");
      host(cluster, "orders");
      node.groups().get("orders").awaitLeader(PATIENCE);
      assertThat(node.groups().get("orders").kv().get(KEY)).isNull();
    }
  }

  @Test
  void whatCannotBeIsRefused() {
    try (LocalCluster cluster = LocalCluster.start(dir, 1)) {
      KvNode node = cluster.awaitLeader();
      String members = cluster.group();
      KvGroup added = node.groups().add("orders", members);
      assertThat(node.groups().add("orders", members)).as("once more").isSameAs(added);
      assertThatThrownBy(() -> node.groups().add("orders", members + ",n9=127.0.0.1:9"))
          .isInstanceOf(GroupExistsException.class);
      for (String name : List.of("", "..", "a/b", "Orders", "x".repeat(65))) {
        assertThatThrownBy(() -> node.groups().add(name, members))
            .isInstanceOf(InvalidArgumentException.class);
      }
      assertThatThrownBy(() -> node.groups().add("other", "n9=127.0.0.1:9"))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContaining("n1=");
      assertThatThrownBy(() -> node.groups().remove("other", true))
          .isInstanceOf(UnknownGroupException.class);
      assertThat(node.groups().all()).containsOnlyKeys("orders");
      node.close();
      assertThatThrownBy(() -> node.groups().add("later", members))
          .isInstanceOf(UnavailableException.class);
    }
  }

  @Test
  void routesAreDefinedOnce() {
    try (LocalCluster cluster = LocalCluster.start(dir, 1)) {
      KvGroups groups = cluster.awaitLeader().groups();
      host(cluster, "orders");
      host(cluster, "stock");
      groups.get("orders").awaitLeader(PATIENCE);
      groups.get("stock").awaitLeader(PATIENCE);
      assertThat(groups.routes()).isEmpty();
      assertThatThrownBy(groups::sharded)
          .isInstanceOf(UnavailableException.class)
          .hasMessageContaining("routes");
      assertThatThrownBy(() -> groups.route(Routes.all("orders").from(KEY, "other")))
          .isInstanceOf(UnknownGroupException.class);
      assertThat(groups.routes()).isEmpty();

      Routes routes = Routes.all("orders").from(KEY, "stock");
      groups.route(routes);
      groups.route(routes);
      assertThatThrownBy(() -> groups.route(Routes.all("stock")))
          .isInstanceOf(GroupExistsException.class);
      assertThat(groups.routes()).contains(routes);

      assertThatThrownBy(() -> groups.remove("stock", true))
          .isInstanceOf(InvalidArgumentException.class);
      groups.sharded().put(KEY, bytes("held"));
      assertThat(groups.get("stock").kv().get(KEY)).isEqualTo(bytes("held"));
    }
  }

  private static void host(LocalCluster cluster, String name) {
    for (KvNode node : cluster.running()) {
      var _ = node.groups().add(name, cluster.group());
    }
  }

  private static void assertHeld(LocalCluster cluster) {
    for (KvNode node : cluster.running()) {
      assertThat(node.kv().get(KEY)).isEqualTo(bytes("first"));
      for (String name : List.of("orders", "stock")) {
        KvGroup group = node.groups().get(name);
        group.awaitLeader(PATIENCE);
        assertThat(group.kv().get(KEY)).as("%s on %s", name, node.id()).isEqualTo(bytes(name));
      }
    }
  }

  private static void damage(Path store) throws IOException {
    try (Stream<Path> files = Files.walk(store)) {
      for (Path file : files.filter(f -> f.getFileName().toString().equals("CURRENT")).toList()) {
        Files.writeString(file, "nothing of RocksDB's");
      }
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
