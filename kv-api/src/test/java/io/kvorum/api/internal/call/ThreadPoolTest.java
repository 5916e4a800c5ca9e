// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import static java.util.concurrent.TimeUnit.HOURS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class ThreadPoolTest {

  private final BlockingQueue<Object> seen = new LinkedBlockingQueue<>();
  private final Semaphore mayGoOn = new Semaphore(0);
  private final AtomicBoolean hasNoThreads = new AtomicBoolean();

  private ThreadPool pool(int size) {
    return new ThreadPool(
        size,
        work -> {
          if (hasNoThreads.get()) {
            throw new OutOfMemoryError("unable to create native thread");
          }
          Thread thread = Daemons.thread("pooled", Daemons.OWN_LOADER, work);
          thread.setUncaughtExceptionHandler((same, failure) -> seen.add(failure.toString()));
          return thread;
        });
  }

  private void end(ThreadPool pool) throws InterruptedException {
    pool.shutdown();
    assertThat(pool.awaitTermination(1, MINUTES)).isTrue();
  }

  @Test
  void aShutdownRunsTheTasksThatAreQueuedOrDueInTheirOrder() throws InterruptedException {
    ThreadPool pool = pool(1);
    var _ = pool.schedule(mayGoOn::acquireUninterruptibly, 0);
    for (int i = 0; i < 3; i++) {
      int number = i;
      var _ = pool.schedule(() -> seen.add(number), 0);
    }
    pool.schedule(() -> seen.add("cancelled"), 0).cancel(false);
    var _ = pool.schedule(() -> seen.add("not due"), Long.MAX_VALUE);
    pool.executeAll(List.of(() -> seen.add("a"), () -> seen.add("b")));

    pool.shutdown();
    assertThatThrownBy(() -> pool.execute(() -> {})).isInstanceOf(RejectedExecutionException.class);
    mayGoOn.release();
    end(pool);

    assertThat(seen).containsExactly(0, 1, 2, "a", "b");
  }

  @Test
  void anAlarmPassesALaterOneAndATaskThatBlocks() throws InterruptedException {
    ThreadPool pool = pool(2);
    var _ = pool.schedule(() -> seen.add("late"), HOURS.toNanos(1));
    var _ = pool.schedule(mayGoOn::acquireUninterruptibly, MILLISECONDS.toNanos(5));
    var _ = pool.schedule(() -> seen.add("soon"), MILLISECONDS.toNanos(10));

    assertThat(seen.take()).isEqualTo("soon");
    mayGoOn.release();
    end(pool);
  }

  @Test
  void eachTaskGetsAThreadUpToTheSize() throws Exception {
    ThreadPool pool = pool(8);
    CyclicBarrier all = new CyclicBarrier(8);
    for (int round = 0; round < 200; round++) {
      for (Future<Integer> task :
          IntStream.range(0, 8).mapToObj(i -> pool.submit(() -> all.await(1, MINUTES))).toList()) {
        assertThat(task.get()).isBetween(0, 7);
      }
    }
    assertThat(pool.load().threads()).isEqualTo(8);
    end(pool);
  }

  @Test
  void aTaskThatThrowsIsReportedAndTheNextOnesRun() throws InterruptedException {
    ThreadPool pool = pool(1);
    Runnable failing =
        () -> {
          throw new IllegalStateException();
        };
    var _ = pool.schedule(failing, 0);
    pool.executeAll(List.of(failing, () -> seen.add("next")));

    String failure = "java.lang.IllegalStateException";
    assertThat(List.of(seen.take(), seen.take(), seen.take()))
        .containsExactlyInAnyOrder(failure, failure, "next");
    end(pool);
  }

  @Test
  void aTaskForWhichNoThreadStartsNeverRuns() throws InterruptedException {
    ThreadPool pool = pool(1);
    hasNoThreads.set(true);
    assertThatThrownBy(() -> pool.execute(() -> seen.add("refused")))
        .isInstanceOf(OutOfMemoryError.class);
    hasNoThreads.set(false);
    pool.execute(() -> seen.add("next"));
    end(pool);

    assertThat(seen).containsExactly("next");
  }

  @Test
  void shutdownNowInterruptsTheRunningTaskAndDropsTheOthers() throws InterruptedException {
    ThreadPool pool = pool(1);
    CountDownLatch begun = new CountDownLatch(1);
    Future<?> running =
        pool.submit(() -> {
          begun.countDown();
          return mayGoOn.tryAcquire(1, HOURS);
        });
    pool.execute(() -> seen.add("dropped"));
    begun.await();

    assertThat(pool.shutdownNow()).hasSize(1);
    end(pool);

    assertThatThrownBy(running::get).hasCauseInstanceOf(InterruptedException.class);
    assertThat(seen).isEmpty();
  }
}
