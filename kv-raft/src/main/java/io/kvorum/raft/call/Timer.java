// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.call;

import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The threads on which a node lets deadlines pass and tries again. What runs here must not wait for
 * anything. After {@link #close()} nothing is run any more: whoever closes it settles what is still
 * under way first. A task that throws is logged.
 */
public final class Timer implements AutoCloseable {

  private final ScheduledThreadPoolExecutor threads;
  private final boolean isShare;
  private final TaskFailures failures;
  private volatile boolean closed;
  private volatile boolean stopping;

  /** Threads named after the node. */
  public Timer(String node) {
    isShare = false;
    failures = new TaskFailures(node);
    threads =
        new ScheduledThreadPoolExecutor(
            2,
            task -> {
              Thread thread = Executors.defaultThreadFactory().newThread(task);
              thread.setName("kvorum-" + node + "-timer");
              thread.setDaemon(true);
              return thread;
            });
    threads.setRemoveOnCancelPolicy(true);
  }

  private Timer(ScheduledThreadPoolExecutor threads, TaskFailures failures) {
    this.failures = failures;
    this.isShare = true;
    this.threads = threads;
  }

  /** A timer on the same threads that can be closed alone. */
  public Timer share() {
    return new Timer(threads, failures);
  }

  /** Runs a task once the time has passed; null when this timer is closed. */
  public @Nullable ScheduledFuture<?> after(long nanos, Runnable task) {
    if (closed) {
      return null;
    }
    try {
      return threads.schedule(() -> run(task), nanos, TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      return null;
    }
  }

  /** Runs a task once the time has passed, unless this timer is closed before. */
  public void later(long nanos, Runnable task) {
    ScheduledFuture<?> unused = after(nanos, task);
  }

  /**
   * Runs a task again and again, each time after this pause, until this timer is closed. An
   * exception of the task does not end that.
   */
  public void every(long nanos, Runnable task) {
    later(
        nanos,
        () -> {
          try {
            task.run();
          } finally {
            every(nanos, task);
          }
        });
  }

  private void run(Runnable task) {
    try {
      if (!closed) {
        task.run();
      }
    } catch (RuntimeException | Error e) {
      report(e);
    }
  }

  /** Logs a failure of background work, unless the replica stops. */
  public void report(Throwable failure) {
    if (!closed && !stopping) {
      failures.report(failure);
    }
  }

  /**
   * The replica begins to stop, which breaks work off. Tasks still run; failures are not logged.
   */
  public void beginStop() {
    stopping = true;
  }

  @Override
  public void close() {
    closed = true;
    if (!isShare) {
      threads.shutdownNow();
    }
  }
}
