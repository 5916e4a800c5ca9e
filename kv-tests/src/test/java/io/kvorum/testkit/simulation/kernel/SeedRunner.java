// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The main class of a {@link SimulationJvm}. It prints a line for each seed, the timeline of a
 * failing seed, and for each count its sum and the number of seeds that have raised it.
 */
public final class SeedRunner {

  /** A run of this many seeds fails unless it reaches every listed path. */
  private static final int SEEDS_FOR_ALL_PATHS =
      Integer.getInteger("kvorum.simulation.seedsForAllPaths", 100);

  /** If set, a run goes on up to so many seeds, and fails, while a rare situation is missing. */
  private static final int SEEDS_FOR_RARE = Integer.getInteger("kvorum.simulation.seedsForRare", 0);

  private static final String RARE = "rare: ";

  private static final int MAX_FAILURES = Integer.getInteger("kvorum.simulation.failures", 1);
  private static final boolean ALL_TIMELINES = Boolean.getBoolean("kvorum.simulation.timeline");

  private final SortedMap<String, Long> sums = new TreeMap<>();
  private final SortedMap<String, Long> reachingSeeds = new TreeMap<>();
  private final List<Long> failed = new ArrayList<>();
  private long seeds;

  private SeedRunner() {}

  /** The arguments are the scenario's class, the first seed, the number of seeds, and plants. */
  public static void main(String[] arguments) throws ReflectiveOperationException {
    Method scenario = scenario(arguments[0]);
    Arrays.stream(arguments).skip(3).forEach(Plants::plantResults);
    long first = Long.parseLong(arguments[1]);
    long count = Long.parseLong(arguments[2]);
    SeedRunner runner = new SeedRunner();
    long began = System.nanoTime();
    while ((runner.seeds < count
            || (runner.seeds < SEEDS_FOR_RARE && !runner.missed(RARE).isEmpty()))
        && runner.failed.size() < MAX_FAILURES
        && !System.out.checkError() // the parent has ended
        && !Watchdog.hasLostThread()) {
      long seed = first + runner.seeds++;
      runner.print(seed, run(scenario, seed));
    }
    boolean hasPassed = runner.printSums(System.nanoTime() - began);
    System.out.flush();
    Runtime.getRuntime().halt(hasPassed ? 0 : 1); // a failed seed leaves threads behind
  }

  static Method scenario(String className) throws ReflectiveOperationException {
    Method scenario = Class.forName(className).getDeclaredMethod("run", Kernel.class);
    scenario.setAccessible(true);
    return scenario;
  }

  static Kernel.Result run(Method scenario, long seed) {
    return Kernel.run(seed, kernel -> invoke(scenario, kernel));
  }

  private static void invoke(Method scenario, Kernel kernel) {
    try {
      scenario.invoke(null, kernel);
    } catch (ReflectiveOperationException e) {
      kernel.fail(Objects.requireNonNullElse(e.getCause(), e));
    }
  }

  private void print(long seed, Kernel.Result result) {
    result.counts().forEach((what, count) -> sums.merge(what, count, Long::sum));
    result
        .counts()
        .forEach((what, count) -> reachingSeeds.merge(what, Math.min(count, 1), Long::sum));
    Throwable failure = result.failure();
    System.out.printf(
        Locale.ROOT,
        "seed %d %016x %s, %d faults, %d calls, %d s, %d turns%n",
        seed,
        result.hash(),
        failure == null ? "passed" : "FAILED",
        sumOf(result.counts(), "fault"),
        sumOf(result.counts(), "call"),
        result.counts().get("simulated seconds"),
        result.counts().get("turns"));
    if (failure != null || ALL_TIMELINES) {
      result.timeline().forEach(line -> System.out.println("  " + line));
    }
    if (failure != null) {
      failed.add(seed);
      System.out.print("failure of seed " + seed + ": ");
      failure.printStackTrace(System.out);
    }
  }

  private static long sumOf(SortedMap<String, Long> counts, String prefix) {
    return counts.subMap(prefix, prefix + Character.MAX_VALUE).values().stream()
        .mapToLong(Long::longValue)
        .sum();
  }

  private List<String> missed(String prefix) {
    return reachingSeeds.entrySet().stream()
        .filter(count -> count.getKey().startsWith(prefix) && count.getValue() == 0)
        .map(Map.Entry::getKey)
        .toList();
  }

  private boolean printSums(long nanos) {
    sums.forEach((what, sum) ->
        System.out.printf(
            Locale.ROOT, "%12d in %3d seeds: %s%n", sum, reachingSeeds.get(what), what));
    double cpuSeconds =
        ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ofNanos(nanos)).toMillis()
            / 1e3;
    System.out.printf(
        Locale.ROOT,
        "%d seeds in %.0f s; %.1f s of processor time, with %.0f faults a minute%n",
        seeds,
        nanos / 1e9,
        cpuSeconds,
        sumOf(sums, "fault") * 60 / cpuSeconds);
    if (!failed.isEmpty()) {
      System.out.println("failed seeds: " + failed);
      return false;
    }
    List<String> missed = missed(seeds >= SEEDS_FOR_ALL_PATHS ? "" : RARE);
    if ((seeds >= SEEDS_FOR_ALL_PATHS || SEEDS_FOR_RARE > 0) && !missed.isEmpty()) {
      System.out.println("no seed has reached: " + missed);
      return false;
    }
    return true;
  }
}
