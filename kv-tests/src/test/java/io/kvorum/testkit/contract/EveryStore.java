// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Three nodes and a client, with a store of one group and a sharded one. */
final class EveryStore implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  final LocalCluster cluster;
  final KvorumClient client;

  /** In the sharded store, one group holds the keys from "m/5" to "m/7", and another the rest. */
  EveryStore(Path folder) {
    cluster =
        LocalCluster.start(folder, 3, node -> StableLeader.patient(node.requestTimeout(TIMEOUT)));
    for (String group : List.of("outer", "inner")) {
      cluster.running().forEach(node -> node.groups().add(group, cluster.group()));
    }
    KvNode leader = cluster.awaitLeader();
    leader.groups().all().values().forEach(group -> group.awaitLeader(TIMEOUT));
    leader
        .groups()
        .route(Routes.all("outer").from(bytes("m/5"), "inner").from(bytes("m/7"), "outer"));
    client = KvorumClient.builder().seeds(cluster.address("n1")).requestTimeout(TIMEOUT).start();
  }

  /** Runs a test on each kind of store, which begins empty. */
  void forEach(Consumer<ReplicatedKv> test) {
    Map<String, ReplicatedKv> stores = new LinkedHashMap<>();
    stores.put("leader", cluster.awaitLeader().kv());
    stores.put("follower", cluster.awaitFollower().kv());
    stores.put("client", client.kv());
    stores.put("sharded node", cluster.awaitLeader().groups().sharded());
    stores.put("sharded client", client.sharded());
    stores.forEach((name, kv) -> {
      kv.deletePrefix(new byte[0]);
      try {
        test.accept(kv);
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("on the " + name + ": " + e, e);
      }
    });
  }

  /** Runs a task in a new thread, which may write while a body runs in this one. */
  static CompletableFuture<?> inThread(Runnable task) {
    return CompletableFuture.runAsync(task, work -> new Thread(work).start());
  }

  static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  @Override
  public void close() {
    client.close();
    cluster.close();
  }
}
