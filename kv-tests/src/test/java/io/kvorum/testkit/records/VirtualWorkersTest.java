// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.testkit.KvorumTest;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

@KvorumTest
final class VirtualWorkersTest {

  record Task(int number) {}

  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private static void enqueue(ReplicatedKv kv, WorkQueue<Task> queue, int count) {
    kv.transact(
        tx -> IntStream.range(0, count).mapToObj(i -> queue.in(tx).enqueue(new Task(i))).toList());
  }

  @Test
  void fiveHundredHandlersWaitAtOnce(ReplicatedKv kv) {
    WorkQueue<Task> queue = WorkQueue.builder("q", Task.class).maxAttempts(1).open(kv);
    CountDownLatch all = new CountDownLatch(500);
    enqueue(kv, queue, 500);
    try (Workers _ =
        queue.workOnVirtualThreads(
            500,
            _ -> {
              assertThat(Thread.currentThread().isVirtual()).isTrue();
              all.countDown();
              assertThat(all.await(PATIENCE.toSeconds(), SECONDS)).isTrue();
            })) {
      await().atMost(PATIENCE).until(() -> queue.statistics().depth() == 0);
    }
    assertThat(queue.statistics().deadLetters()).isZero();
  }

  @Test
  void handlersThatOccupyAllCarriersStillTimeOut(ReplicatedKv kv) {
    int jobs = 2 * Math.min(Runtime.getRuntime().availableProcessors(), 256);
    WorkQueue<Task> queue =
        WorkQueue.builder("q", Task.class).maxAttempts(1).timeout(Duration.ofMillis(200)).open(kv);
    AtomicBoolean isOver = new AtomicBoolean();
    AtomicInteger interrupted = new AtomicInteger();
    try (Workers _ =
        queue.workOnVirtualThreads(
            2 * jobs,
            _ -> {
              while (!Thread.currentThread().isInterrupted() && !isOver.get()) {
                Thread.onSpinWait();
              }
              interrupted.incrementAndGet();
            })) {
      try {
        enqueue(kv, queue, jobs);
        await().atMost(PATIENCE).until(() -> interrupted.get() >= jobs);
      } finally {
        isOver.set(true);
      }
    }
  }
}
