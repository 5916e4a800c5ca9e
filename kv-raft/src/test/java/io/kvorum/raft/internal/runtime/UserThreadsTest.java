// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class UserThreadsTest {

  private static final int FEW = 4;
  private static final int WAITING = 60;

  @Test
  void aTaskWaitsUntilAThreadCanStart() throws Exception {
    ManualClock clock = new ManualClock();
    AtomicBoolean isScarce = new AtomicBoolean(true);
    Scheduler scheduler = clock.scheduler();
    UserThreads threads =
        new UserThreads(
            work -> {
              if (isScarce.get()) {
                throw new OutOfMemoryError("unable to create native thread");
              }
              return scheduler.thread("scarce", work);
            },
            1,
            4,
            scheduler);
    Future<String> task = threads.submit(() -> "done");
    clock.advance(Duration.ofSeconds(1));
    isScarce.set(false);
    clock.advance(Duration.ofMillis(10));
    assertThat(task.get(1, TimeUnit.MINUTES)).isEqualTo("done");
    threads.shutdown();
  }

  @Test
  void theyGrowWhileTasksWaitAndShrinkThoughTasksGoOnComing() {
    ManualClock clock = new ManualClock();
    try (Scheduler scheduler = clock.scheduler()) {
      UserThreads threads = new UserThreads("test", FEW, 100, scheduler);
      for (int round = 0; round < 2; round++) {
        CountDownLatch all = new CountDownLatch(WAITING);
        CountDownLatch mayEnd = new CountDownLatch(1);
        for (int i = 0; i < WAITING; i++) {
          threads.execute(() -> {
            all.countDown();
            Waits.forever(mayEnd);
          });
        }
        pollUntil(clock, () -> all.getCount() == 0);
        assertThat(threads.load().threads()).isGreaterThanOrEqualTo(WAITING);
        mayEnd.countDown();
        pollUntil(
            clock,
            () -> {
              for (int i = 0; i < 2 * FEW; i++) {
                threads.execute(() -> {});
              }
              return threads.load().threads() <= 2 * FEW;
            });
      }
      threads.shutdown();
    }
  }

  private static void pollUntil(ManualClock clock, BooleanSupplier condition) {
    Awaitility.await()
        .pollInterval(Duration.ofMillis(1))
        .atMost(Duration.ofSeconds(60))
        .until(() -> {
          clock.advance(Duration.ofMillis(10));
          return condition.getAsBoolean();
        });
  }

  private static final class Waits {
    static void forever(CountDownLatch latch) {
      try {
        latch.await();
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
    }
  }
}
