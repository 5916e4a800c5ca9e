// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
final class ShortLockTest {

  private final ShortLock lock = new ShortLock();
  private int count; // guarded by lock

  private void increment() {
    try (var _ = lock.hold()) {
      count++;
    }
  }

  @Test
  void itExcludesThreadsOfBothKinds() throws InterruptedException {
    List<Thread> threads =
        IntStream.range(0, 8)
            .mapToObj(i -> i % 2 == 0 ? Thread.ofVirtual() : Thread.ofPlatform())
            .map(kind -> kind.start(() -> IntStream.range(0, 20_000).forEach(i -> increment())))
            .toList();
    for (Thread thread : threads) {
      thread.join();
    }
    assertThat(count).isEqualTo(160_000);
  }

  @Test
  void aPlatformThreadGetsItBehindAVirtualOneWhileAllCarriersAreBusy() throws InterruptedException {
    AtomicBoolean isOver = new AtomicBoolean();
    CountDownLatch asks = new CountDownLatch(1);
    Thread platform;
    try {
      try (var _ = lock.hold()) {
        Thread.startVirtualThread(() -> {
          asks.countDown();
          increment();
        });
        asks.await();
        occupyCarriersUntil(isOver);
        platform = Thread.ofPlatform().start(this::increment);
        while (platform.getState() != Thread.State.WAITING) {
          Thread.onSpinWait();
        }
      }
      assertThat(Blocking.join(platform, SECONDS.toNanos(30))).isTrue();
    } finally {
      isOver.set(true);
    }
  }

  @Test
  void readersGoOnAfterALongWriterWhileAllCarriersAreBusy() throws InterruptedException {
    ReentrantReadWriteLock shared = new ReentrantReadWriteLock();
    Runnable read =
        () -> {
          Blocking.lock(shared.readLock());
          shared.readLock().unlock();
        };
    AtomicBoolean isOver = new AtomicBoolean();
    shared.writeLock().lock();
    Thread virtual = Thread.startVirtualThread(read);
    try {
      while (!Set.of(Thread.State.WAITING, Thread.State.TIMED_WAITING)
          .contains(virtual.getState())) {
        Thread.onSpinWait();
      }
      occupyCarriersUntil(isOver);
      Thread platform = Thread.ofPlatform().start(read);
      while (!shared.hasQueuedThread(platform)) {
        Thread.onSpinWait();
      }
      assertThat(shared.hasQueuedThread(virtual)).isFalse();
      shared.writeLock().unlock();

      assertThat(Blocking.join(platform, SECONDS.toNanos(30))).isTrue();
    } finally {
      isOver.set(true);
    }
    assertThat(Blocking.join(virtual, SECONDS.toNanos(30))).isTrue();
  }

  /* A holder can lose its carrier where no code shows it, as at a monitor of the JDK. */
  @Test
  void virtualThreadsThatWaitLeaveACarrierToTheHolder() throws InterruptedException {
    CountDownLatch holds = new CountDownLatch(1);
    CountDownLatch asks = new CountDownLatch(Runtime.getRuntime().availableProcessors());
    FutureTask<Boolean> holder =
        new FutureTask<>(() -> {
          try (var _ = lock.hold()) {
            holds.countDown();
            return asks.await(60, SECONDS);
          }
        });
    Thread.startVirtualThread(holder);
    holds.await();
    AtomicInteger stillInterrupted = new AtomicInteger();
    Runnable waiter =
        () -> {
          Thread.currentThread().interrupt(); // then no park would leave the carrier
          asks.countDown();
          increment();
          stillInterrupted.addAndGet(Thread.interrupted() ? 1 : 0);
        };
    List<Thread> waiters =
        IntStream.range(0, 1_000).mapToObj(i -> Thread.startVirtualThread(waiter)).toList();

    for (Thread one : waiters) {
      assertThat(Blocking.join(one, SECONDS.toNanos(30))).isTrue();
    }
    assertThat(stillInterrupted).hasValue(waiters.size());
  }

  /* The last of these threads gets the carrier of the one that asks for the lock. */
  private static void occupyCarriersUntil(AtomicBoolean isOver) throws InterruptedException {
    int carriers = Runtime.getRuntime().availableProcessors();
    CountDownLatch computing = new CountDownLatch(carriers - 1);
    for (int i = 0; i < carriers; i++) {
      Thread.startVirtualThread(() -> {
        computing.countDown();
        while (!isOver.get()) {
          Thread.onSpinWait();
        }
      });
    }
    computing.await();
  }
}
