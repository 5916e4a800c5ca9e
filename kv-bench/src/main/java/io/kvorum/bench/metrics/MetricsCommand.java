// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.metrics;

import io.kvorum.api.SyncMode;
import io.kvorum.bench.driver.InTurns;
import io.kvorum.bench.driver.KeySpace;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.LoadDriver;
import io.kvorum.bench.driver.LoadFailedException;
import io.kvorum.bench.driver.Workload;
import io.kvorum.bench.jmh.BenchCommand;
import io.kvorum.bench.jmh.BenchmarkFailedException;
import io.kvorum.bench.jmh.Folders;
import io.kvorum.bench.load.KvorumTarget;
import io.kvorum.bench.load.LoadOptions;
import io.kvorum.metrics.KvorumMetrics;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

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
public final class MetricsCommand extends BenchCommand implements Callable<Integer> {

  @Mixin private LoadOptions options = new LoadOptions();

  @Override
  public Integer call() {
    options.check();
    Path folder = options.newFolder("metrics");
    try {
      try (KvorumTarget target = KvorumTarget.start(folder, 3, SyncMode.SYNC)) {
        run(target);
        return 0;
      } finally {
        Folders.delete(folder);
      }
    } catch (IOException | LoadFailedException e) {
      throw new BenchmarkFailedException("the run failed: " + e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new BenchmarkFailedException("interrupted", e);
    }
  }

  private void run(KvorumTarget target) throws InterruptedException {
    LoadDriver driver =
        new LoadDriver(target, new KeySpace(options.keys()), options.threads(), options.seed());
    driver.load();
    for (LoadCase load : options.cases()) {
      if (load.workload() == Workload.PUT) {
        double unused = perSecond(target, driver, load, options.warmup(), true);
        compare(target, driver, load);
      }
    }
  }

  private void compare(KvorumTarget target, LoadDriver driver, LoadCase load)
      throws InterruptedException {
    InTurns measured =
        InTurns.run(
            options.rounds(), with -> perSecond(target, driver, load, options.seconds(), with));
    PrintWriter out = spec().commandLine().getOut();
    out.println(load + ": " + measured.told("metrics"));
    out.flush();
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
