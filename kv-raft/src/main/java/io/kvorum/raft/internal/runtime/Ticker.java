// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.time.HostTime;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The clock of the runtime. A test of retries or timeouts gives a {@link Scheduler} its own clock.
 */
public interface Ticker {

  /** The clocks of this host. */
  Ticker SYSTEM =
      new Ticker() {
        @Override
        public long nanos() {
          return System.nanoTime();
        }

        @Override
        public long epochMillis() {
          return System.currentTimeMillis();
        }

        @Override
        public <T> CompletableFuture<T> orTimeout(
            CompletableFuture<T> future, long time, TimeUnit unit) {
          return Timeouts.unlessDone(
              future, time, unit, () -> future.completeExceptionally(new TimeoutException()));
        }

        @Override
        public <T extends @Nullable Object> CompletableFuture<T> completeOnTimeout(
            CompletableFuture<T> future, T value, long time, TimeUnit unit) {
          return Timeouts.unlessDone(future, time, unit, () -> future.complete(value));
        }

        @Override
        public void park(long nanos) {
          LockSupport.parkNanos(nanos);
        }
      };

  /** Monotonic time; only differences have a meaning. It omits a suspend of the host. */
  long nanos();

  /** Milliseconds since 1970; may jump. */
  long epochMillis();

  /** Both clocks, for a promise that ends after some time. */
  default HostTime hostTime() {
    return new HostTime(nanos(), epochMillis());
  }

  /** The epoch time as an instant. */
  default Instant now() {
    return Instant.ofEpochMilli(epochMillis());
  }

  /**
   * Fails the future with TimeoutException unless it is done in time, and returns it. Unlike a task
   * of a {@link Scheduler}, the timeout also comes after the node has closed.
   */
  <T> CompletableFuture<T> orTimeout(CompletableFuture<T> future, long time, TimeUnit unit);

  /** Like {@link #orTimeout}, but the timeout completes the future with a value. */
  <T extends @Nullable Object> CompletableFuture<T> completeOnTimeout(
      CompletableFuture<T> future, T value, long time, TimeUnit unit);

  /** Sleeps for up to the given time; an interrupt ends the sleep and stays set. */
  void park(long nanos);

  /**
   * Sleeps for the given time.
   *
   * @param when the context for the message of an interruption
   * @throws UnavailableException if the thread is interrupted
   */
  default void pause(long nanos, String when) {
    long end = nanos() + nanos;
    while (end - nanos() > 0) {
      park(end - nanos());
      if (Thread.currentThread().isInterrupted()) {
        throw new UnavailableException("interrupted " + when, null);
      }
    }
  }

  /**
   * The deadline of a call that begins now.
   *
   * @throws io.kvorum.api.InvalidArgumentException if the timeout is not one of 1 ms to 1 hour
   */
  default Deadline deadline(Duration timeout) {
    return Deadline.after(timeout, this);
  }

  /** A deadline that has passed. */
  default Deadline passed() {
    return new Deadline(nanos(), 0, this);
  }

  /** A condition that holds for so long from now. */
  default BooleanSupplier lasting(long millis) {
    long end = nanos() + TimeUnit.MILLISECONDS.toNanos(millis);
    return () -> end - nanos() > 0;
  }
}
