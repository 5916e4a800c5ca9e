// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.metrics;

import io.kvorum.api.SyncMode;
import io.kvorum.bench.driver.InTurns;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.LoadDriver;
import io.kvorum.bench.driver.Workload;
import io.kvorum.bench.load.FeatureCommand;
import io.kvorum.bench.load.KvorumTarget;
import io.kvorum.metrics.KvorumMetrics;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;

/**
 * {@code kv bench metrics}: the same load with and without metrics, in turns, so that other
 * activity on the machine affects both.
 */
@Command(
    name = "metrics",
    mixinStandardHelpOptions = true,
    description = {
      "Measures what it costs that Micrometer's metrics are taken of all three replicas of a"
          + " cluster in this JVM: puts without and with them, in turns. Prints for each load the"
          + " medians, and the median of the differences of neighbours."
    })
public final class MetricsCommand extends FeatureCommand {

  @Override
  protected void measure(Path folder) throws InterruptedException {
    try (KvorumTarget target = KvorumTarget.start(folder, 3, SyncMode.SYNC)) {
      LoadDriver driver = driver(target);
      for (LoadCase load : options.cases()) {
        if (load.workload() == Workload.PUT) {
          double unused = perSecond(target, driver, load, options.warmup(), true);
          compare(target, driver, load);
        }
      }
    }
  }

  private void compare(KvorumTarget target, LoadDriver driver, LoadCase load)
      throws InterruptedException {
    InTurns measured =
        InTurns.run(
            options.rounds(), with -> perSecond(target, driver, load, options.seconds(), with));
    print(load + ": " + measured.told("metrics"));
  }

  private static double perSecond(
      KvorumTarget target, LoadDriver driver, LoadCase load, double seconds, boolean withMetrics)
      throws InterruptedException {
    List<KvorumMetrics> metrics =
        withMetrics ? target.nodes().stream().map(KvorumMetrics::new).toList() : List.of();
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    metrics.forEach(each -> each.bindTo(registry));
    try {
      return driver.round(load, seconds).perSecond();
    } finally {
      metrics.forEach(KvorumMetrics::close);
    }
  }
}
