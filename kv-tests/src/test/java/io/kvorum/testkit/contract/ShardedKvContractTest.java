// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Several groups as one store keep the contract. Borders lie between the keys of each promise. */
@Timeout(900)
@Tag("slow")
@Tag("long")
@Simulated
public class ShardedKvContractTest {

  static final List<String> GROUPS = List.of("a", "b", "c");

  /** What {@code KvGroups.sharded} says to differ: each group has a time of its own. */
  public static final Set<String> OF_ONE_GROUP =
      Set.of(
          "commit timestamps rise in the order of the log",
          "a value expires when a commit reaches its time",
          "a mirror at its limit follows replacements",
          "a watch of a quiet range tells its progress",
          "a watch shows its range only, whole commits of it");

  @TempDir static Path folder;

  private static LocalCluster cluster;

  @BeforeAll
  static void start() {
    cluster = LocalCluster.start(folder, 3, StableLeader::patient);
    for (String group : GROUPS) {
      for (KvNode node : cluster.running()) {
        var _ = node.groups().add(group, cluster.group());
      }
    }
    route(cluster);
  }

  /** Puts the borders of the groups between the keys of each promise. */
  static void route(LocalCluster cluster) {
    Routes routes = Routes.all("a");
    int next = 0;
    for (KvPromise promise : ReplicatedKvContract.promises()) {
      for (String border : List.of("", "c", "k", "k2", "n", "s")) {
        byte[] key = (promise.words() + "/" + border).getBytes(UTF_8);
        routes = routes.from(key, GROUPS.get(next++ % GROUPS.size()));
      }
    }
    for (KvNode node : cluster.running()) {
      for (KvGroup group : node.groups().all().values()) {
        var _ = group.awaitLeader(Duration.ofSeconds(30));
      }
    }
    cluster.awaitLeader().groups().route(routes);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @TestFactory
  Stream<DynamicTest> promises() {
    return promises(cluster);
  }

  static Stream<DynamicTest> promises(LocalCluster cluster) {
    List<ReplicatedKv> replicas =
        cluster.running().stream().map(node -> node.groups().sharded()).toList();
    return promises(replicas);
  }

  static Stream<DynamicTest> promises(List<ReplicatedKv> replicas) {
    return ReplicatedKvContract.promises().stream()
        .filter(promise -> !OF_ONE_GROUP.contains(promise.words()))
        .map(promise ->
            dynamicTest(promise.words(), () -> promise.check(replicas, promise.words() + "/")));
  }
}
