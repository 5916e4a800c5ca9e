// SPDX-License-Identifier: Apache-2.0
package io.kvorum.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * The meters of one replica in one registry, to be removed together. They replace meters with the
 * same names and tags, which belong to the same replica before its restart. Otherwise the registry
 * would return the old meters, which would report the stopped replica for ever. Thread-safe.
 */
final class Meters {

  /*
   * Two or three buckets per power of ten, from a read of the cache to a call that ends at its
   * deadline.
   */
  private static final Duration[] BUCKETS = {
    Duration.ofNanos(100_000),
    Duration.ofNanos(200_000),
    Duration.ofNanos(500_000),
    Duration.ofMillis(1),
    Duration.ofMillis(2),
    Duration.ofMillis(5),
    Duration.ofMillis(10),
    Duration.ofMillis(20),
    Duration.ofMillis(50),
    Duration.ofMillis(100),
    Duration.ofMillis(200),
    Duration.ofMillis(500),
    Duration.ofSeconds(1),
    Duration.ofSeconds(2),
    Duration.ofSeconds(5),
    Duration.ofSeconds(10)
  };

  private final MeterRegistry registry;
  private final Tags tags;
  private final Queue<Meter> all = new ConcurrentLinkedQueue<>();

  /**
   * @param tags the tags of each meter
   */
  Meters(MeterRegistry registry, Tags tags) {
    this.registry = registry;
    this.tags = tags;
  }

  /** A timer with a histogram. */
  Timer timer(String name, String description, Tags more) {
    return kept(
        Timer.builder(name)
            .description(description)
            .tags(vacant(name, more))
            .serviceLevelObjectives(BUCKETS)
            .register(registry));
  }

  Gauge gauge(
      String name, String description, @Nullable String unit, Tags more, Supplier<Number> value) {
    return kept(
        Gauge.builder(name, value)
            .description(description)
            .baseUnit(unit)
            .tags(vacant(name, more))
            .register(registry));
  }

  void seconds(String name, String description, Supplier<Number> value) {
    var _ =
        kept(
            TimeGauge.builder(name, value, TimeUnit.SECONDS)
                .description(description)
                .tags(vacant(name, Tags.empty()))
                .register(registry));
  }

  /**
   * The registry does not keep the counted object alive: the caller must hold a reference to it.
   */
  <T> void counter(String name, String description, T counted, ToDoubleFunction<T> count) {
    counter(name, description, Tags.empty(), counted, count);
  }

  <T> void counter(
      String name, String description, Tags more, T counted, ToDoubleFunction<T> count) {
    var _ =
        kept(
            FunctionCounter.builder(name, counted, count)
                .description(description)
                .tags(vacant(name, more))
                .register(registry));
  }

  /* Returns all tags of a new meter, and removes any meter with that name and those tags. */
  private Tags vacant(String name, Tags more) {
    Tags all = tags.and(more);
    var _ = registry.removeByPreFilterId(new Meter.Id(name, all, null, null, Meter.Type.OTHER));
    return all;
  }

  /** Removes a meter that this object has registered. */
  void remove(Meter meter) {
    unregister(meter);
    all.remove(meter);
  }

  /* Another meter may have replaced this meter since. */
  @SuppressWarnings("ReferenceEquality")
  private void unregister(Meter meter) {
    Meter.Id id = meter.getId();
    if (registry.find(id.getName()).tags(id.getTags()).meters().stream()
        .anyMatch(each -> each == meter)) {
      var _ = registry.remove(meter);
    }
  }

  private <T extends Meter> T kept(T meter) {
    all.add(meter);
    return meter;
  }

  /** Removes all meters. */
  void remove() {
    all.forEach(this::unregister);
    all.clear();
  }

  /** A gauge without a unit or further tags. */
  void gauge(String name, String description, Supplier<Number> value) {
    var _ = gauge(name, description, null, Tags.empty(), value);
  }
}
