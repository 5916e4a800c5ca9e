// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.SimulatedStart;
import io.kvorum.raft.internal.node.resources.Environment;
import io.kvorum.raft.internal.ratis.RatisEnvironment;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The network's threads serve all connections, so they make no call of a store that may wait. */
@Tag("slow")
@Timeout(300)
class EventLoopsTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final byte[] A = "a".getBytes(UTF_8);
  private static final byte[] Z = "z".getBytes(UTF_8);

  @TempDir Path dir;

  /** The first call of each method of a store on an event loop. */
  private final Map<String, Throwable> onLoops = new ConcurrentHashMap<>();

  private final AtomicInteger installs = new AtomicInteger();

  @Test
  void inCallsOverGroupsAndInHandOvers() {
    try (LocalCluster cluster = LocalCluster.start(dir, 3, this::watched)) {
      KvNode first = cluster.awaitLeader();
      String members =
          cluster.ids().stream()
              .map(id -> id + "=" + cluster.address(id))
              .collect(Collectors.joining(","));
      cluster.running().forEach(node -> node.groups().add("b", members));
      first.groups().get("b").awaitLeader(PATIENCE);
      first.groups().route(Routes.all(KvGroups.FIRST));
      first.groups().move(KeyRange.from(Z), "b", PATIENCE);

      try (KvorumClient client = client(cluster)) {
        for (String id : cluster.ids()) {
          first.groups().get("b").transferLeadership(id, PATIENCE);
          makeEachKindOfCall(client.sharded());
          cluster.running().forEach(node -> makeEachKindOfCall(node.groups().sharded()));
          first.transferLeadership(id, PATIENCE);
        }
      }
    }
    assertOnlyMemoryWasRead();
  }

  private static void makeEachKindOfCall(ReplicatedKv kv) {
    kv.write(List.of(Mutation.put(A, A), Mutation.put(Z, new byte[10_000])));
    assertThat(kv.get(A)).isEqualTo(A);
    assertThat(kv.getAll(List.of(A, Z))).hasSize(2);
    assertThat(kv.scan(KeyRange.all(), 10)).hasSize(2);
    assertThat(kv.<Boolean>transact(tx -> tx.get(A) != null && tx.get(Z) != null)).isTrue();
  }

  @Test
  void whileAReplicaInstallsACheckpoint() {
    try (LocalCluster cluster =
            LocalCluster.start(dir, 3, node -> watched(node.checkpointEvery(20)));
        KvorumClient client = client(cluster)) {
      String behind = cluster.awaitFollower().id();
      cluster.stop(behind);
      ReplicatedKv kv = client.kv();
      for (int i = 0; i < 200; i++) {
        kv.put(Z, new byte[100_000]);
      }
      kv.put(A, A);
      cluster.running().forEach(node -> node.checkpoint(PATIENCE));
      installs.set(0);

      KvNode returned = cluster.start(behind);
      await()
          .atMost(PATIENCE)
          .pollInterval(Duration.ofMillis(1))
          .until(() -> {
            assertThat(kv.get(A)).isEqualTo(A);
            return returned.ready().isYes();
          });

      assertThat(returned.kv().get(A)).isEqualTo(A);
      assertThat(installs).hasPositiveValue();
    }
    assertOnlyMemoryWasRead();
  }

  private void assertOnlyMemoryWasRead() {
    assertThat(onLoops.remove("cached")).as("the event loops were recognised").isNotNull();
    assertThat(onLoops.values()).isEmpty();
  }

  private static KvorumClient client(LocalCluster cluster) {
    String seeds = cluster.ids().stream().map(cluster::address).collect(Collectors.joining(","));
    return KvorumClient.builder().seeds(seeds).requestTimeout(PATIENCE).start();
  }

  private void watched(KvNode.Builder node) {
    StableLeader.patient(node.localReads(true));
    SimulatedStart.runOn(node, watched(Environment.class, new RatisEnvironment()));
  }

  /* The stores that the real object opens are watched, too. */
  private <T> T watched(Class<T> type, Object real) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (self, method, arguments) -> {
              if (type == CheckpointableStore.class) {
                note(method);
              }
              Object result;
              try {
                result = method.invoke(real, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
              Class<?> returned = method.getReturnType();
              return returned == CheckpointableStore.class || returned == Environment.Stores.class
                  ? watched(returned, result)
                  : result;
            }));
  }

  private void note(Method method) {
    if (Scheduler.isOnEventLoop()) {
      onLoops.computeIfAbsent(method.getName(), name -> new AssertionError(name));
    } else if (method.getName().equals("installCheckpoint")) {
      installs.incrementAndGet();
    }
  }
}
