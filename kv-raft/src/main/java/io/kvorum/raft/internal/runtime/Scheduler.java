// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs the timeouts, retries and periodic work of a node. A task must not block. A task that throws
 * is logged. After {@link #close()} nothing runs any more, so the owner first settles the calls
 * that are under way.
 */
public final class Scheduler implements AutoCloseable {

  /** Runs tasks after a delay. */
  public interface Delays {

    /**
     * Runs a task once the time has passed, unless the result is cancelled.
     *
     * @throws RejectedExecutionException after the end
     */
    Future<?> schedule(Runnable task, long nanos);
  }

  private static final int THREADS = 2;

  private final String node;
  private final Ticker ticker;
  private final Delays delays;
  private final TaskFailures failures;
  private final Runnable end;
  private volatile boolean closed;
  private volatile boolean stopping;

  /** On the clock of the host, with threads that are named after the node. */
  public Scheduler(String node) {
    this(
        node,
        new ScheduledThreadPoolExecutor(
            THREADS, task -> Threads.create("kvorum-" + node + "-timer", task)));
  }

  private Scheduler(String node, ScheduledThreadPoolExecutor threads) {
    this(
        node,
        Ticker.SYSTEM,
        (task, nanos) -> threads.schedule(task, nanos, TimeUnit.NANOSECONDS),
        new TaskFailures(Ticker.SYSTEM),
        threads::shutdownNow);
    threads.setRemoveOnCancelPolicy(true);
  }

  /** On another clock, such as the manual one of a test. */
  public Scheduler(String node, Ticker ticker, Delays delays) {
    this(node, ticker, delays, new TaskFailures(ticker), () -> {});
  }

  private Scheduler(
      String node, Ticker ticker, Delays delays, TaskFailures failures, Runnable end) {
    this.node = node;
    this.ticker = ticker;
    this.delays = delays;
    this.failures = failures;
    this.end = end;
  }

  /** A scheduler on the same threads that can be closed alone. */
  public Scheduler share() {
    return new Scheduler(node, ticker, delays, failures, () -> {});
  }

  /** The clock by which its tasks are due. */
  public Ticker ticker() {
    return ticker;
  }

  /** See {@link Deadline#after(Duration)}. */
  public Deadline deadline(Duration timeout) {
    return Deadline.after(timeout, ticker);
  }

  /** Runs a task once the time has passed; null when this scheduler is closed. */
  public @Nullable Future<?> after(long nanos, Runnable task) {
    if (closed) {
      return null;
    }
    try {
      return delays.schedule(() -> run(task), nanos);
    } catch (RejectedExecutionException e) {
      return null;
    }
  }

  /** Runs a task once the time has passed, unless this scheduler is closed before. */
  public void later(long nanos, Runnable task) {
    Future<?> unused = after(nanos, task);
  }

  /**
   * Runs a task again and again, each time after this delay, until this scheduler is closed. An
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

  /**
   * Runs the next attempt of a call after its backoff.
   *
   * @return false if there is no next attempt: the deadline would pass first, or this scheduler is
   *     closed
   */
  public boolean retry(Backoff backoff, int retries, Deadline deadline, Runnable attempt) {
    long nanos = backoff.nanos(retries);
    return deadline.remainingNanos() > nanos && after(nanos, attempt) != null;
  }

  /** Logs the failure of background work that nothing waits for, if it fails. */
  public void watch(CompletableFuture<?> work) {
    CompletableFuture<?> unused =
        work.whenComplete(
            (result, failure) -> {
              if (failure != null) {
                report(CompletionCause.of(failure));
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
      failures.report(node, failure);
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
    end.run();
  }
}
