// SPDX-License-Identifier: Apache-2.0
package io.kvorum.metrics;

import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.Daemons;
import io.kvorum.api.internal.call.StackReserve;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * One read of the store for several gauges. It has its own thread, so an outage delays a scrape by
 * half a second at most. Thread-safe.
 */
final class BackgroundReading<T> {

  private static final long WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private final ClassLoader loader = Daemons.callersLoader(BackgroundReading.class);
  private final Callable<T> source;
  private final long freshNanos;
  private final boolean bridgesSlowReads;
  private final Object mutex = new Object();

  // Guarded by mutex.
  private @Nullable FutureTask<T> read;
  private @Nullable T previous;
  private long begunAt;

  /**
   * @param fresh how long the result of a read is reused
   * @param bridgesSlowReads whether the previous result is shown while a read is in progress
   */
  BackgroundReading(Callable<T> source, Duration fresh, boolean bridgesSlowReads) {
    this.source = source;
    this.freshNanos = fresh.toNanos();
    this.bridgesSlowReads = bridgesSlowReads;
  }

  /** NaN if there is no result. */
  double value(ToDoubleFunction<T> part) {
    synchronized (mutex) {
      StackReserve.checkStep();
      long now = System.nanoTime();
      if (read == null || (read.isDone() && now - begunAt > freshNanos)) {
        previous = read != null && bridgesSlowReads ? await(read, 0) : null;
        FutureTask<T> next = new FutureTask<>(source);
        Daemons.thread("kvorum-metrics", loader, next).start();
        read = next;
        begunAt = now;
      }
      T result = await(read, begunAt + WAIT_NANOS - now);
      return result == null ? Double.NaN : part.applyAsDouble(result);
    }
  }

  private @Nullable T await(FutureTask<T> task, long nanos) {
    try {
      return Blocking.get(task, nanos, TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      return previous;
    } catch (ExecutionException e) {
      return null;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return null;
    }
  }
}
