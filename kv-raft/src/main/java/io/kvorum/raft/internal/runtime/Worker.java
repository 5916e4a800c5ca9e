// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.ShortLock;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs a task that may block, one run at a time, and holds a thread only during a run. The task is
 * asked to stop and not interrupted, because an interrupt closes the file channels that it uses. It
 * must end soon once {@link #isStopping} is true. A run that throws is logged. Thread-safe.
 */
public final class Worker implements AutoCloseable {

  private static final long CLOSE_SECONDS = 30;

  private final ShortLock lock = new ShortLock();
  private final CountDownLatch stopping = new CountDownLatch(1);
  private final Runnable task;
  private final Executor threads;
  private final Scheduler scheduler;

  // Guarded by lock.
  private CountDownLatch ended = new CountDownLatch(0);
  private @Nullable Thread runner;
  private boolean isDue;
  private @Nullable Future<?> alarm;

  Worker(Runnable task, Executor threads, Scheduler scheduler) {
    this.task = task;
    this.threads = threads;
    this.scheduler = scheduler;
  }

  /** Has the task run soon; during a run, once more after it. Does nothing after {@link #stop}. */
  public void start() {
    try (var _ = lock.hold()) {
      if (isStopping()) {
        return;
      }
      isDue = true;
      if (ended.getCount() == 0) {
        try {
          threads.execute(this::run);
          ended = new CountDownLatch(1);
        } catch (RejectedExecutionException e) {
          stop(); // the node has closed
        }
      }
    }
  }

  /** Calls {@link #start} once the time has passed, in the place of an earlier such call. */
  public void startAfter(long nanos) {
    try (var _ = lock.hold()) {
      if (alarm != null) {
        alarm.cancel(false);
      }
      alarm = isStopping() ? null : scheduler.after(nanos, this::start);
    }
  }

  private void run() {
    while (beginsRun()) {
      try {
        task.run();
      } catch (RuntimeException | Error e) {
        if (e instanceof NoClassDefFoundError && isStopping()) {
          scheduler.report(e); // silent after a close, when the class loader may be closed too
        } else {
          Thread thread = Thread.currentThread();
          thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
        }
      }
    }
  }

  private boolean beginsRun() {
    try (var _ = lock.hold()) {
      var _ = Thread.interrupted(); // that was meant for the last run
      boolean begins = isDue;
      isDue = false;
      runner = begins ? Thread.currentThread() : null;
      if (!begins) {
        ended.countDown();
      }
      return begins;
    }
  }

  /** Whether the calling thread runs the task. */
  public boolean isOwn() {
    try (var _ = lock.hold()) {
      return runner == Thread.currentThread();
    }
  }

  /** Pauses the task for the given time, or until it is asked to stop. */
  public void rest(long time, TimeUnit unit) {
    try {
      var _ = stopping.await(time, unit);
    } catch (InterruptedException e) {
      throw new IllegalStateException("the backup thread was interrupted unexpectedly", e);
    }
  }

  /** Whether the task was asked to stop. */
  public boolean isStopping() {
    return stopping.getCount() == 0;
  }

  /** Asks the task to stop, and does not wait for it. A run that is due already still begins. */
  public void stop() {
    try (var _ = lock.hold()) {
      stopping.countDown();
    }
  }

  /** Like {@link #stop}, and interrupts the run; only for a task that uses no file channel. */
  public void breakOff() {
    try (var _ = lock.hold()) {
      stop();
      if (runner != null) {
        runner.interrupt();
      }
    }
  }

  /**
   * Waits up to the given time until no run is due or under way; true if none is. An interrupt does
   * not end the wait, or the task would go on using what its owner takes to be free.
   */
  public boolean awaitEnd(long time, TimeUnit unit) {
    CountDownLatch end;
    try (var _ = lock.hold()) {
      end = ended;
    }
    long limit = scheduler.nanos() + unit.toNanos(time);
    return Blocking.despiteInterrupts(
        () -> end.await(limit - scheduler.nanos(), TimeUnit.NANOSECONDS));
  }

  /** Asks the task to stop, and waits up to 30 s for its end. The task itself does not wait. */
  @Override
  public void close() {
    stop();
    if (!isOwn()) {
      var _ = awaitEnd(CLOSE_SECONDS, TimeUnit.SECONDS);
    }
  }
}
