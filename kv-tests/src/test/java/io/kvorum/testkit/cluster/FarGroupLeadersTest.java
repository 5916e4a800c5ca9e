// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.raft.KvGroup;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A group lives on three nodes. A fourth one uses it while its leader changes. */
@Timeout(400)
@Tag("slow")
@Simulated
final class FarGroupLeadersTest {

  private static final String GROUP = "far";
  private static final int WRITERS = 4;
  private static final int PROGRESS = 25;
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Duration A_LITTLE = Duration.ofSeconds(3);

  @TempDir Path dir;

  private final Map<String, Long> acknowledged = new ConcurrentHashMap<>();
  private final AtomicLong slowest = new AtomicLong();
  private volatile boolean stopping;

  @Test
  @Tag("long")
  void anotherNodeWritesAndReadsOn() {
    ExecutorService threads = Executors.newFixedThreadPool(WRITERS);
    try (LocalCluster cluster = LocalCluster.start(dir, 4, StableLeader::manyGroups)) {
      ReplicatedKv kv = routed(cluster).withTimeout(TIMEOUT);
      List<CompletableFuture<Void>> writers = new ArrayList<>();
      for (int i = 0; i < WRITERS; i++) {
        String key = "writer" + i;
        acknowledged.put(key, 0L);
        writers.add(CompletableFuture.runAsync(() -> write(kv, key), threads));
      }
      try {
        for (int round = 0; round < 3; round++) {
          transfer(cluster);
          awaitProgress(writers);
          String stopped = leader(cluster);
          cluster.stop(stopped);
          awaitProgress(writers);
          cluster.start(stopped);
          awaitProgress(writers);
        }
      } finally {
        stopping = true;
      }
      CompletableFuture.allOf(writers.toArray(CompletableFuture<?>[]::new)).join();
      assertThat(slowest.get()).isLessThan(TIMEOUT.plus(A_LITTLE).toNanos());
      assertThat(content(kv)).isEqualTo(acknowledged);
      assertThat(content(group(cluster).kv())).isEqualTo(acknowledged);
    } finally {
      threads.shutdownNow();
    }
  }

  private static ReplicatedKv routed(LocalCluster cluster) {
    String members = cluster.group().substring(cluster.group().indexOf(",n2=") + 1);
    for (String node : List.of("n2", "n3", "n4")) {
      var _ = cluster.node(node).groups().add(GROUP, members);
    }
    var _ = group(cluster).awaitLeader(PATIENCE);
    cluster.awaitLeader().groups().route(Routes.all(GROUP));
    return cluster.node("n1").groups().sharded();
  }

  /* Reads each of its writes, one way or another, before it makes the next one. */
  private void write(ReplicatedKv kv, String name) {
    byte[] key = name.getBytes(UTF_8);
    for (long number = 1; !stopping; number++) {
      byte[] value = Long.toString(number).getBytes(UTF_8);
      long ts =
          number % 3 == 0
              ? timed(() ->
                  kv.transact(tx -> {
                    assertThat(tx.get(key)).isEqualTo(text(acknowledged.get(name)));
                    tx.put(key, value);
                    return 0L;
                  }))
              : timed(() -> kv.write(List.of(Mutation.put(key, value)))).timestamp();
      acknowledged.put(name, number);
      ReadOptions options = ts == 0 ? ReadOptions.linearizable() : ReadOptions.atLeast(ts);
      assertThat(timed(() -> Objects.requireNonNull(kv.get(key, options)))).isEqualTo(value);
    }
  }

  private static byte[] text(long number) {
    return Long.toString(number).getBytes(UTF_8);
  }

  private <T> T timed(Supplier<T> call) {
    long begin = System.nanoTime();
    T result = call.get();
    long _ = slowest.accumulateAndGet(System.nanoTime() - begin, Math::max);
    return result;
  }

  private static KvGroup group(LocalCluster cluster) {
    return cluster.running().stream()
        .filter(node -> !node.id().equals("n1"))
        .findFirst()
        .orElseThrow()
        .groups()
        .get(GROUP);
  }

  private static String leader(LocalCluster cluster) {
    return group(cluster).awaitLeader(PATIENCE);
  }

  private static void transfer(LocalCluster cluster) {
    String leader = leader(cluster);
    String next = leader.equals("n2") ? "n3" : "n2";
    cluster.node(leader).groups().get(GROUP).transferLeadership(next, PATIENCE);
  }

  /* Each writer goes on, or has failed, which the end of the test tells. */
  private void awaitProgress(List<CompletableFuture<Void>> writers) {
    Map<String, Long> before = Map.copyOf(acknowledged);
    await()
        .atMost(PATIENCE)
        .until(() ->
            writers.stream().anyMatch(CompletableFuture::isDone)
                || acknowledged.entrySet().stream()
                    .allMatch(now ->
                        now.getValue()
                            >= Objects.requireNonNull(before.get(now.getKey())) + PROGRESS));
  }

  private static Map<String, Long> content(ReplicatedKv kv) {
    Map<String, Long> found = new ConcurrentHashMap<>();
    for (KeyValue entry : kv.scan(KeyRange.all(), WRITERS + 1)) {
      found.put(new String(entry.key(), UTF_8), Long.valueOf(new String(entry.value(), UTF_8)));
    }
    return found;
  }
}
