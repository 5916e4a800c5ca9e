// SPDX-License-Identifier: Apache-2.0
package io.kvorum.metrics;

import io.kvorum.records.WorkQueue;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * Shows the {@link WorkQueue#statistics} of queues in Micrometer. It needs the module kv-records.
 * In Spring Boot, declare it as a bean.
 *
 * <p>The gauges are {@code kvorum.queue.depth}, {@code kvorum.queue.dead.letters} and {@code
 * kvorum.queue.age} (seconds), with the tag {@code queue}. They cover the whole queue, so take the
 * maximum over your instances, not the sum. They are NaN while the store does not answer; a scrape
 * waits at most half a second for each queue.
 */
public final class QueueMetrics implements MeterBinder {

  private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private final List<Reading> readings;

  public QueueMetrics(WorkQueue<?>... queues) {
    JarVersions.check();
    readings = List.of(queues).stream().map(Reading::new).toList();
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    for (Reading reading : readings) {
      reading
          .gauge("depth", WorkQueue.Statistics::depth)
          .description("Jobs that are waiting, delayed or running")
          .register(registry);
      reading
          .gauge("dead.letters", WorkQueue.Statistics::deadLetters)
          .description("Jobs that have used up their attempts")
          .register(registry);
      reading
          .gauge("age", statistics -> statistics.age().toMillis() / 1e3)
          .description("Time since the oldest unfinished job became due")
          .baseUnit("seconds")
          .register(registry);
    }
  }

  /** One read for all gauges of a queue. It has its own thread, so an outage stalls no scrape. */
  private static final class Reading {
    private final WorkQueue<?> queue;

    // Guarded by this.
    private @Nullable FutureTask<WorkQueue.Statistics> read;
    private long begunAt;

    Reading(WorkQueue<?> queue) {
      this.queue = queue;
    }

    Gauge.Builder<?> gauge(String name, ToDoubleFunction<WorkQueue.Statistics> part) {
      return Gauge.builder("kvorum.queue." + name, () -> value(part)).tag("queue", queue.name());
    }

    private synchronized double value(ToDoubleFunction<WorkQueue.Statistics> part) {
      long now = System.nanoTime();
      if (read == null || (read.isDone() && now - begunAt > FRESH_NANOS)) {
        FutureTask<WorkQueue.Statistics> next = new FutureTask<>(queue::statistics);
        Thread thread = new Thread(next, "kvorum-queue-metrics");
        thread.setDaemon(true);
        thread.start();
        read = next;
        begunAt = now;
      }
      try {
        return part.applyAsDouble(read.get(begunAt + WAIT_NANOS - now, TimeUnit.NANOSECONDS));
      } catch (ExecutionException | TimeoutException e) {
        return Double.NaN;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return Double.NaN;
      }
    }
  }
}
