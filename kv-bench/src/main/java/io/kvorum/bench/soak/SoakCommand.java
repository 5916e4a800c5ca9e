// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.soak;

import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.TryLaterException;
import io.kvorum.api.internal.time.SkippedTime;
import io.kvorum.bench.driver.FsyncProbe;
import io.kvorum.bench.driver.Json;
import io.kvorum.bench.driver.Machine;
import io.kvorum.bench.jmh.BenchCommand;
import io.kvorum.bench.jmh.RunFolders;
import io.kvorum.raft.internal.group.clock.MovableClock;
import io.kvorum.testkit.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kv bench soak}. */
@Command(
    name = "soak",
    mixinStandardHelpOptions = true,
    description = {
      "Runs a mixed load through weeks of a moved clock. Plots the cost of each operation, memory,"
          + " threads, files and disk, and names the figures that grow."
    })
public final class SoakCommand extends BenchCommand implements Callable<Integer> {

  private static final Duration RETENTION = Duration.ofSeconds(5);
  private static final int CHECKPOINT_ENTRIES = 2_000;
  private static final long MEMORY_BYTES = 320L << 20;

  @Option(
      names = "--days",
      paramLabel = "N",
      defaultValue = "30",
      description = "How far the clock is moved. Default: ${DEFAULT-VALUE}.")
  private int days;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      defaultValue = "1200",
      description = "How long that takes. Default: ${DEFAULT-VALUE}.")
  private int seconds;

  @Option(
      names = "--replicas",
      paramLabel = "N",
      defaultValue = "3",
      description = "How many replicas. Default: ${DEFAULT-VALUE}.")
  private int replicas;

  @Mixin private RunFolders folders = new RunFolders();

  private long failed;

  @Override
  public Integer call() throws IOException {
    check("--days", days, 1, 3_650);
    check("--seconds", seconds, 1, 86_400);
    check("--replicas", replicas, 1, 5);

    Map<String, Object> report = new LinkedHashMap<>();
    try (RunFolders.Places places = folders.prepare()) {
      tell(report, "machine", Machine.here(FsyncProbe.medianMicros(places.stores())));
      measure(places.stores(), places.results(), report);
      Json.write(places.results().resolve("soak.json"), report);
    }
    return 0;
  }

  private void measure(Path stores, Path results, Map<String, Object> report) throws IOException {
    SkippedTime skipped = new SkippedTime();
    try (LocalCluster cluster =
        LocalCluster.start(
            stores,
            replicas,
            node -> {
              ((MovableClock) node).moveClockBy(skipped);
              node.retention(RETENTION)
                  .checkpointEvery(CHECKPOINT_ENTRIES)
                  .storeOptions(StoreOptions.defaults().withMemoryBudget(MEMORY_BYTES));
            })) {
      SoakResult result = soak(new SoakLoad(cluster).operations(), skipped, stores);
      Files.writeString(results.resolve("soak.html"), result.html());
      tell(report, "soak", result);
    }
  }

  private SoakResult soak(List<SoakLoad.Operation> load, SkippedTime skipped, Path stores)
      throws IOException {
    Map<String, List<Double>> series = new LinkedHashMap<>();
    long begun = System.nanoTime();
    long rounds = 0;
    for (int sample = 1; sample <= SoakResult.SAMPLES; sample++) {
      double end = (double) sample / SoakResult.SAMPLES;
      long[] nanos = new long[load.size()];
      long before = rounds;
      double part;
      do {
        for (int i = 0; i < load.size(); i++) {
          nanos[i] += processorNanos(load.get(i));
        }
        rounds++;
        part = Math.min(end, (System.nanoTime() - begun) / 1e9 / seconds);
        skipped.skip((long) (part * TimeUnit.DAYS.toNanos(days)) - skipped.nanos());
      } while (part < end);
      Map<String, Double> figures = new LinkedHashMap<>();
      for (int i = 0; i < load.size(); i++) {
        figures.put(
            load.get(i).name() + ", us", nanos[i] / 1e3 / load.get(i).times() / (rounds - before));
      }
      figures.putAll(Footprint.of(stores).figures());
      figures.forEach(
          (name, value) -> series.computeIfAbsent(name, first -> new ArrayList<>()).add(value));
    }
    return new SoakResult(days, rounds, failed, series);
  }

  private long processorNanos(SoakLoad.Operation operation) {
    long before = processorNanos();
    for (int i = 0; i < operation.times(); i++) {
      try {
        operation.run().run();
      } catch (TryLaterException | OutcomeUnknownException e) {
        failed++;
      }
    }
    return processorNanos() - before;
  }

  private static long processorNanos() {
    return ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO).toNanos();
  }
}
