// SPDX-License-Identifier: Apache-2.0
package io.kvorum.metrics;

import io.kvorum.records.WorkQueue;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Duration;
import java.util.List;
import java.util.function.ToDoubleFunction;

/**
 * Publishes the {@link WorkQueue#statistics} of queues in Micrometer. It needs the module
 * kv-records. The Spring Boot starter does this for every queue bean.
 *
 * <p>The gauges are {@code kvorum.queue.depth}, {@code kvorum.queue.running}, {@code
 * kvorum.queue.dead.letters} and {@code kvorum.queue.age} (seconds), with the tag {@code queue}.
 * They cover the whole queue, so take the maximum over your instances, not the sum. They are NaN
 * while the store does not answer; a scrape waits at most half a second for each queue.
 */
public final class QueueMetrics implements MeterBinder {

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
          .gauge("running", WorkQueue.Statistics::running)
          .description("Jobs that workers have claimed")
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

  private record Reading(String queue, BackgroundReading<WorkQueue.Statistics> statistics) {

    Reading(WorkQueue<?> queue) {
      this(
          queue.name(),
          new BackgroundReading<>(
              queue::statistics, Duration.ofSeconds(1), /* bridgesSlowReads= */ false));
    }

    Gauge.Builder<?> gauge(String name, ToDoubleFunction<WorkQueue.Statistics> part) {
      return Gauge.builder("kvorum.queue." + name, () -> statistics.value(part))
          .tag("queue", queue);
    }
  }
}
