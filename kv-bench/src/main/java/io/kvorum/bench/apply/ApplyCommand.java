// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.apply;

import io.kvorum.bench.driver.FsyncProbe;
import io.kvorum.bench.jmh.BenchCommand;
import io.kvorum.bench.jmh.BenchmarkFailedException;
import io.kvorum.bench.jmh.RunFolders;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.openjdk.jmh.profile.GCProfiler;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.results.format.ResultFormatType;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kv bench apply}: runs {@link ApplyMutationsRaft} and reports. */
@Command(
    name = "apply",
    mixinStandardHelpOptions = true,
    description = {
      "Measures how fast one writer applies entries to a store in sync, nosync and nowal mode, and"
          + " what a direct write costs in each. Prints a table; leaves JSON, a plot and the log"
          + " of JMH in a folder."
    })
public final class ApplyCommand extends BenchCommand implements Callable<Integer> {

  private static final int CASES = 9;
  private static final int ITERATIONS = 5;
  private static final int WARMUP_ITERATIONS = 2;

  @Mixin private RunFolders folders = new RunFolders();

  @Option(
      names = "--forks",
      paramLabel = "N",
      description = "JVMs for each case. Default: ${DEFAULT-VALUE}.")
  private int forks = 3;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      description =
          "Measured seconds in each JVM, after a warm-up of 2/5 of it. Default: ${DEFAULT-VALUE}.")
  private int seconds = 10;

  @Override
  public Integer call() throws IOException {
    check("--forks", forks, 1, 100);
    check("--seconds", seconds, 1, 3_600);
    try (RunFolders.Places places = folders.prepare()) {
      double fsyncMicros = FsyncProbe.medianMicros(places.stores());
      List<ApplyResult> rows = ApplyResult.of(measure(places));
      String title =
          String.format(
              Locale.ROOT, "One writer, 64-byte values; fsync takes %.3f ms", fsyncMicros / 1e3);
      Files.writeString(
          places.results().resolve("apply.svg"), ApplyResult.chart(title, rows).svg());
      PrintWriter stdout = spec().commandLine().getOut();
      stdout.printf(Locale.ROOT, "fsync of this disk, median: %.3f ms%n%n", fsyncMicros / 1e3);
      stdout.println(ApplyResult.table(rows));
      stdout.println("results: " + places.results() + " (apply.json, apply.svg, jmh.log)");
      stdout.flush();
      return 0;
    }
  }

  private Collection<RunResult> measure(RunFolders.Places places) {
    System.setProperty("jmh.ignoreLock", "true"); // its lock file may belong to another user
    double total = CASES * forks * (seconds * 1.4 + 1);
    System.err.printf(
        Locale.ROOT, "measuring %d cases in %d JVMs each, about %.0f s%n", CASES, forks, total);
    TimeValue iteration = TimeValue.milliseconds(seconds * 1_000L / ITERATIONS);
    Path log = places.results().resolve("jmh.log");
    try {
      return new Runner(
              new OptionsBuilder()
                  .include(Pattern.quote(ApplyMutationsRaft.class.getName() + "."))
                  .forks(forks)
                  .warmupIterations(WARMUP_ITERATIONS)
                  .warmupTime(iteration)
                  .measurementIterations(ITERATIONS)
                  .measurementTime(iteration)
                  .jvmArgsAppend("-D" + ApplyMutationsRaft.DIR_PROPERTY + "=" + places.stores())
                  .shouldFailOnError(true)
                  .addProfiler(GCProfiler.class) // bytes allocated, an operation
                  .output(log.toString())
                  .resultFormat(ResultFormatType.JSON)
                  .result(places.results().resolve("apply.json").toString())
                  .build())
          .run();
    } catch (RunnerException e) {
      throw new BenchmarkFailedException(
          "a measurement failed, see " + log + ": " + e.getMessage(), e);
    }
  }
}
