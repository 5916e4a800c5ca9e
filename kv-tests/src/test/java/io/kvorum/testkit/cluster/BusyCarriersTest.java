// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Codec;
import io.kvorum.api.KvException;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The application's virtual threads occupy all carriers, in the middle of other threads' calls. */
@Tag("slow")
@Timeout(300)
final class BusyCarriersTest {

  private static final int CALLERS = 300;
  private static final int COMPUTATIONS = 10;
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final byte[] KEY = {1};

  @Test
  void platformThreadsGoOnAtEachNodeAndClient(@TempDir Path folder) throws InterruptedException {
    AtomicBoolean isOver = new AtomicBoolean();
    Semaphore calls = new Semaphore(0);
    try (LocalCluster cluster = LocalCluster.start(folder, 3, StableLeader::patient);
        KvorumClient client = KvorumClient.builder().seeds(cluster.address("n1")).start();
        ExecutorService callers = Executors.newVirtualThreadPerTaskExecutor()) {
      List<ReplicatedKv> stores =
          Stream.of(cluster.awaitLeader().kv(), cluster.awaitFollower().kv(), client.kv())
              .map(kv -> kv.withTimeout(PATIENCE))
              .toList();
      for (int i = 0; i < CALLERS; i++) {
        int caller = i;
        callers.execute(() -> {
          while (!isOver.get()) {
            call(stores.get(caller % 3), caller / 3);
            calls.release();
          }
        });
      }
      try {
        for (int i = 0; i < COMPUTATIONS; i++) {
          calls.drainPermits();
          assertThat(calls.tryAcquire(CALLERS, 60, SECONDS)).isTrue();
          duringAComputation(() -> stores.forEach(BusyCarriersTest::writeAndRead));
        }
      } finally {
        isOver.set(true);
      }
    }
  }

  private static void call(ReplicatedKv kv, long item) {
    KvMap<Long, Long> stock = kv.map("stock/", Codec.int64(), Codec.int64());
    try {
      switch ((int) item % 4) {
        case 0 -> stock.put(item, 1L);
        case 1 -> stock.merge(item % 20, 1L, Long::sum);
        case 2 -> stock.get(item - 2);
        default -> stock.size();
      }
    } catch (KvException timedOut) {
      // It has had no carrier.
    }
  }

  private static void writeAndRead(ReplicatedKv kv) {
    long written = kv.put(KEY, KEY).timestamp();
    assertThat(kv.readTimestamp()).isGreaterThanOrEqualTo(written);
    boolean _ = kv.transact(tx -> tx.copy(KEY, new byte[] {2}));
  }

  private static void duringAComputation(Runnable work) throws InterruptedException {
    int carriers = Runtime.getRuntime().availableProcessors();
    AtomicBoolean isOver = new AtomicBoolean();
    CountDownLatch computing = new CountDownLatch(carriers);
    try {
      for (int i = 0; i < carriers; i++) {
        Thread.startVirtualThread(() -> {
          computing.countDown();
          while (!isOver.get()) {
            Thread.onSpinWait();
          }
        });
      }
      assertThat(computing.await(60, SECONDS)).isTrue();
      work.run();
    } finally {
      isOver.set(true);
    }
  }
}
