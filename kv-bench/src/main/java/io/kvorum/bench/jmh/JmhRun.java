// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.jmh;

import java.nio.file.Path;
import java.util.Collection;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.openjdk.jmh.profile.GCProfiler;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.results.format.ResultFormatType;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;
import picocli.CommandLine.Option;

/**
 * The options that every benchmark under JMH takes besides {@link RunFolders}, and the run that
 * they describe.
 */
public final class JmhRun extends CheckedOptions {

  private static final int ITERATIONS = 5;
  private static final int WARMUP_ITERATIONS = 2;
  private static final int MAX_FORKS = 100;
  private static final int MAX_SECONDS = 3600;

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

  /** Refuses values that are not allowed. */
  public void check() {
    check("--forks", forks, 1, MAX_FORKS);
    check("--seconds", seconds, 1, MAX_SECONDS);
  }

  /**
   * Runs the benchmarks whose names match, {@code cases} of them, and leaves {@code name}.json and
   * jmh.log in the folder of the results.
   *
   * @param properties system properties of the JVMs that measure
   */
  public Collection<RunResult> measure(
      RunFolders.Places places,
      String name,
      String include,
      int cases,
      Map<String, String> properties) {
    System.setProperty("jmh.ignoreLock", "true"); // its lock file may belong to another user
    double total = cases * forks * (seconds * 1.4 + 1);
    System.err.printf(
        Locale.ROOT, "measuring %d cases in %d JVMs each, about %.0f s%n", cases, forks, total);
    TimeValue iteration = TimeValue.milliseconds(seconds * 1_000L / ITERATIONS);
    String[] arguments =
        new TreeMap<>(properties)
            .entrySet().stream()
                .map(property -> "-D" + property.getKey() + "=" + property.getValue())
                .toArray(String[]::new);
    Path log = places.results().resolve("jmh.log");
    try {
      return new Runner(
              new OptionsBuilder()
                  .include(include)
                  .forks(forks)
                  .warmupIterations(WARMUP_ITERATIONS)
                  .warmupTime(iteration)
                  .measurementIterations(ITERATIONS)
                  .measurementTime(iteration)
                  .jvmArgsAppend(arguments)
                  .shouldFailOnError(true)
                  .addProfiler(GCProfiler.class) // bytes allocated, an operation
                  .output(log.toString())
                  .resultFormat(ResultFormatType.JSON)
                  .result(places.results().resolve(name + ".json").toString())
                  .build())
          .run();
    } catch (RunnerException e) {
      throw new BenchmarkFailedException(
          "a measurement failed, see " + log + ": " + e.getMessage(), e);
    }
  }
}
