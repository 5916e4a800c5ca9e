// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** A clock that only the test moves. Due tasks run in the thread that moves it. */
public final class ManualClock implements Ticker, Scheduler.Delays {

  private record Due(long nanos, long order, FutureTask<?> task) {}

  private final PriorityQueue<Due> tasks =
      new PriorityQueue<>(Comparator.comparingLong(Due::nanos).thenComparingLong(Due::order));
  private volatile long nanos;
  private long scheduled;

  /** A scheduler on this clock. */
  public Scheduler scheduler() {
    return new Scheduler("manual", this, this, new Random(0));
  }

  @Override
  public long nanos() {
    return nanos;
  }

  @Override
  public long epochMillis() {
    return TimeUnit.NANOSECONDS.toMillis(nanos);
  }

  @Override
  public synchronized Future<?> schedule(Runnable task, long delayNanos) {
    FutureTask<?> future = new FutureTask<>(task, true);
    tasks.add(new Due(nanos + Math.max(0, delayNanos), scheduled++, future));
    return future;
  }

  @Override
  public <T> CompletableFuture<T> orTimeout(CompletableFuture<T> future, long time, TimeUnit unit) {
    Future<?> _ =
        schedule(() -> future.completeExceptionally(new TimeoutException()), unit.toNanos(time));
    return future;
  }

  @Override
  public <T extends @Nullable Object> CompletableFuture<T> completeOnTimeout(
      CompletableFuture<T> future, T value, long time, TimeUnit unit) {
    Future<?> _ = schedule(() -> future.complete(value), unit.toNanos(time));
    return future;
  }

  /** A thread that sleeps moves the clock. */
  @Override
  public void park(long time) {
    advance(Duration.ofNanos(time));
  }

  /** Whether a task waits for its time. */
  public synchronized boolean hasTasks() {
    return !tasks.isEmpty();
  }

  /** Lets time pass, and runs no task. */
  public synchronized void skip(Duration time) {
    nanos += time.toNanos();
  }

  /** Lets time pass, and runs each task at its time. */
  public void advance(Duration time) {
    long end = nanos + time.toNanos();
    for (Due next = dueBy(end); next != null; next = dueBy(end)) {
      next.task().run();
    }
  }

  private synchronized @Nullable Due dueBy(long end) {
    Due next = tasks.peek();
    boolean isDue = next != null && next.nanos() <= end;
    nanos = next != null && isDue ? next.nanos() : end;
    return isDue ? tasks.poll() : null;
  }
}
