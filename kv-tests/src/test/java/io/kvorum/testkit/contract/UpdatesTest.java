// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.kvorum.api.Commit;
import io.kvorum.api.ForwardingKv;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Sequence;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.simulation.Simulated;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Updates under load, and on a store that knows nothing of them. */
@Timeout(300)
@Tag("slow")
@Simulated
class UpdatesTest {

  private static final int THREADS = 64;
  private static final int CALLS = 10;

  @TempDir static Path folder;

  private static LocalCluster cluster;
  private static List<ReplicatedKv> replicas;

  @BeforeAll
  static void start() {
    cluster = LocalCluster.start(folder, 3);
    replicas =
        cluster.running().stream()
            .map(node -> node.kv().withTimeout(Duration.ofMinutes(1)))
            .toList();
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() ->
            cluster.running().stream()
                .allMatch(node -> node.featureLevel() >= Request.UPDATES_LEVEL));
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void manyThreadsAddToOneKeyWithoutAConflict() throws Exception {
    long conflicts = conflicts();
    List<Long> numbers = fromAllThreads(i -> replica(i).counter("hot").increment());

    assertThat(numbers)
        .containsExactlyInAnyOrderElementsOf(
            LongStream.rangeClosed(1, THREADS * CALLS).boxed().toList());

    List<Long> _ =
        fromAllThreads(i ->
            replica(i)
                .transact(tx -> {
                  tx.put(("own/" + i).getBytes(UTF_8), new byte[1]);
                  replica(i).counter("hot").add(tx, 1);
                  return 0L;
                }));

    assertThat(replica(0).counter("hot").get()).isEqualTo(2L * THREADS * CALLS);
    assertThat(conflicts()).isEqualTo(conflicts);
  }

  @Test
  void manyThreadsShareSequences() throws Exception {
    List<Sequence> sequences = replicas.stream().map(kv -> kv.sequence("ids", 4)).toList();

    assertThat(fromAllThreads(i -> sequences.get(i % 3).next()))
        .hasSize(THREADS * CALLS)
        .doesNotHaveDuplicates();
  }

  /** Under a guard, updates run as transactions. */
  @TestFactory
  Stream<DynamicTest> transactionsKeepThePromisesToo() {
    List<ReplicatedKv> plain = replicas.stream().<ReplicatedKv>map(Guarded::new).toList();
    return UpdatePromises.all().stream()
        .map(promise ->
            dynamicTest(promise.words(), () -> promise.check(plain, promise.words() + "/")));
  }

  /** A guard refuses streams, with which a promise prepares its large value. */
  private static final class Guarded extends ForwardingKv {
    private final ReplicatedKv unguarded;

    Guarded(ReplicatedKv kv) {
      super(kv.guardedBy(any -> {}));
      unguarded = kv;
    }

    @Override
    protected ReplicatedKv wrap(ReplicatedKv view) {
      return view;
    }

    @Override
    public Commit putStream(byte[] key, InputStream value, long expireAt) {
      return unguarded.putStream(key, value, expireAt);
    }
  }

  private static ReplicatedKv replica(int i) {
    return replicas.get(i % replicas.size());
  }

  private static long conflicts() {
    return cluster.running().stream()
        .map(KvNode::statistics)
        .mapToLong(all -> all.transactions().conflicts())
        .sum();
  }

  /* Each call gets a number of its own. */
  private static List<Long> fromAllThreads(Function<Integer, Long> call) throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    try {
      List<Callable<Long>> calls =
          IntStream.range(0, THREADS * CALLS)
              .<Callable<Long>>mapToObj(i -> () -> call.apply(i))
              .toList();
      List<Long> results = new ArrayList<>();
      for (Future<Long> result : threads.invokeAll(calls)) {
        results.add(result.get());
      }
      return results;
    } finally {
      threads.shutdownNow();
    }
  }
}
