// SPDX-License-Identifier: Apache-2.0
package io.kvorum.metrics;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.internal.tools.Findings;
import io.kvorum.records.internal.tools.Schemas;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/**
 * Counts the problems that {@code kv status} finds in all tables and queues of a store. It needs
 * the module kv-records. The Spring Boot starter registers it.
 *
 * <p>The gauge is {@code kvorum.records.problems}. Its tag {@code kind} is {@code dead_letters},
 * {@code failing_jobs}, {@code overdue_jobs}, {@code no_workers}, {@code closed} or {@code
 * stalled_index}. Take the maximum over your instances, not the sum.
 *
 * <p>A scrape reads the store at most twice a minute. It waits half a second for the result, and
 * then shows the previous one. The gauge is NaN after a failed read. Thread-safe.
 *
 * @since 0.6
 */
public final class RecordsMetrics implements MeterBinder {

  private final BackgroundReading<List<Findings.Finding>> findings;

  public RecordsMetrics(ReplicatedKv kv) {
    findings =
        new BackgroundReading<>(
            new Findings(Schemas.of(Objects.requireNonNull(kv, "kv")))::find,
            Duration.ofSeconds(30),
            /* bridgesSlowReads= */ true);
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    for (Findings.Kind kind : Findings.Kind.values()) {
      Gauge.builder("kvorum.records.problems", () -> count(kind))
          .tag("kind", kind.name().toLowerCase(Locale.ROOT))
          .description("Problems of tables and queues; kv status names them")
          .register(registry);
    }
  }

  private double count(Findings.Kind kind) {
    return findings.value(all -> (double) all.stream().filter(one -> one.kind() == kind).count());
  }
}
