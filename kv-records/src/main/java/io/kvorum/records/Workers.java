// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.records.internal.queue.QueueStore;
import java.time.Duration;
import java.util.Optional;

/**
 * The threads that run the jobs of a queue in this process, see {@link WorkQueue#work}. They
 * outlast outages of the store, and keep the JVM alive until they or their store are closed. Close
 * them before the node or client, because otherwise the running jobs cannot complete, and will run
 * again. Thread-safe.
 */
public final class Workers implements AutoCloseable {

  static final Duration DEFAULT_GRACE = Duration.ofSeconds(30);

  private final WorkerThreads threads;

  Workers(QueueStore queue, int count, boolean isVirtual, WorkerThreads.Runner runner) {
    this.threads = WorkerThreads.start(queue, count, isVirtual, runner);
  }

  /**
   * Returns why the workers cannot use the store or the queue at the moment; empty if they can.
   * They keep trying, about once a second. The failures of handlers are not reported here, unless
   * so many {@linkplain #lostThreads threads are lost} that they are no longer replaced.
   */
  public Optional<Throwable> failure() {
    StackReserve.check();
    return threads.failure();
  }

  /**
   * Returns the number of handlers that still run a second after their attempt was interrupted. Up
   * to 256 of their threads are replaced, so that other jobs go on.
   *
   * @since 0.6
   */
  public int lostThreads() {
    StackReserve.check();
    return threads.lostThreads();
  }

  /**
   * Begins a {@link #close(Duration)}, and returns at once. No further job starts. To give several
   * workers one shared grace period, stop them all and then close each: a later call never extends
   * the period.
   *
   * @param grace from zero to a day
   * @since 0.6
   */
  public void stop(Duration grace) {
    StackReserve.check();
    Preconditions.between(grace, Duration.ZERO, Duration.ofDays(1), "grace");
    threads.stop(grace);
  }

  /** As {@link #close(Duration)}, with 30 seconds. */
  @Override
  public void close() {
    close(DEFAULT_GRACE);
  }

  /**
   * Starts no further job, and waits for the running jobs. Jobs that have not finished in time are
   * interrupted, fenced and given back, which does not count as an attempt. After the grace period,
   * the call waits only while the store has answered in the last three seconds. The workers then
   * try a few more times in the background; if they fail, the jobs return when the lease ends.
   *
   * <p>In a handler or an interrupted thread, the call begins the stop and returns at once.
   *
   * @param grace from zero to a day
   */
  public void close(Duration grace) {
    stop(grace);
    threads.awaitEnd();
  }
}
