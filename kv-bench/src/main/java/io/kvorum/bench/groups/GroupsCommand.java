// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.groups;

import io.kvorum.bench.driver.FsyncProbe;
import io.kvorum.bench.driver.Json;
import io.kvorum.bench.driver.Machine;
import io.kvorum.bench.jmh.BenchCommand;
import io.kvorum.bench.jmh.EarlierRelease;
import io.kvorum.bench.jmh.RunFolders;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kv bench groups}. */
@Command(
    name = "groups",
    mixinStandardHelpOptions = true,
    description = {
      "Measures a store over several groups: transactions over two groups beside those in one, a hot pair of keys,"
          + " reads with few and many groups, puts with three and six nodes, and the threads and processor"
          + " time of idle groups, which --earlier compares with a release. Leaves JSON in a folder."
    })
public final class GroupsCommand extends BenchCommand implements Callable<Integer> {

  private static final List<String> PARTS = List.of("transactions", "reads", "puts", "idle");

  /** Runs only when it is asked for, because it starts 21 processes. */
  private static final String GAIN = "gain";

  private static final int FEW_GROUPS = 4;
  private static final int MAX_GROUPS = 100;
  private static final int MAX_CALLERS = 1_000;
  private static final int MAX_ROUNDS = 100;
  private static final int MAX_MILLIS = 60_000;
  private static final int MAX_PUTS = 100_000;
  private static final int MAX_SECONDS = 3_600;

  @Mixin private RunFolders folders = new RunFolders();

  @Mixin private EarlierRelease earlier = new EarlierRelease();

  @Option(
      names = "--only",
      paramLabel = "PART",
      split = ",",
      description =
          "Some of transactions, reads, puts and idle. Default: all four."
              + " Or gain, which compares one group with two and four on nodes of their own,"
              + " in 21 processes.")
  private List<String> parts = new ArrayList<>(PARTS);

  @Option(
      names = "--callers",
      paramLabel = "N",
      defaultValue = "64",
      description =
          "Threads that use disjoint keys; for gain, calls under way at each node."
              + " Default: ${DEFAULT-VALUE}.")
  private int callers;

  @Option(
      names = "--groups",
      paramLabel = "N",
      defaultValue = "40",
      description = "Groups of the large store of the reads. Default: ${DEFAULT-VALUE}.")
  private int groups;

  @Option(
      names = "--puts",
      paramLabel = "N",
      defaultValue = "100",
      description = "Puts of each group in a second. Default: ${DEFAULT-VALUE}.")
  private int puts;

  @Option(
      names = "--rounds",
      paramLabel = "N",
      defaultValue = "3",
      description = "Rounds of each case. Default: ${DEFAULT-VALUE}.")
  private int rounds;

  @Option(
      names = "--round-millis",
      paramLabel = "MS",
      defaultValue = "2000",
      description = "Length of a round. Default: ${DEFAULT-VALUE}.")
  private int roundMillis;

  @Option(
      names = "--warmup-millis",
      paramLabel = "MS",
      defaultValue = "4000",
      description = "Length of a round before the first. Default: ${DEFAULT-VALUE}.")
  private int warmupMillis;

  @Option(
      names = "--idle-groups",
      paramLabel = "N",
      defaultValue = "50",
      description = "Groups of the larger idle cluster. Default: ${DEFAULT-VALUE}.")
  private int idleGroups;

  @Option(
      names = "--idle-seconds",
      paramLabel = "S",
      defaultValue = "70",
      description =
          "Threads are counted after this time, processor time in its second half."
              + " Default: ${DEFAULT-VALUE}, so that pools have ended their spare threads.")
  private int idleSeconds;

  @Option(
      names = "--gain-groups",
      paramLabel = "N",
      split = ",",
      description =
          "Groups of each sharded cluster of gain, with three processes each. Default: 2,4.")
  private List<Integer> gainGroups = new ArrayList<>(List.of(2, 4));

  @Override
  public Integer call() throws IOException, InterruptedException {
    gainGroups.forEach(count -> check("--gain-groups", count, 2, MAX_GROUPS));
    check("--callers", callers, 1, MAX_CALLERS);
    check("--groups", groups, FEW_GROUPS, MAX_GROUPS);
    check("--puts", puts, 1, MAX_PUTS);
    check("--rounds", rounds, 1, MAX_ROUNDS);
    check("--round-millis", roundMillis, 1, MAX_MILLIS);
    check("--warmup-millis", warmupMillis, 0, MAX_MILLIS);
    check("--idle-groups", idleGroups, 2, MAX_GROUPS);
    check("--idle-seconds", idleSeconds, 1, MAX_SECONDS);
    earlier.check(spec());
    for (String part : parts) {
      String known = String.join(", ", PARTS) + ", " + GAIN;
      check(
          PARTS.contains(part) || part.equals(GAIN),
          "--only is " + part + "; it must be one of " + known);
    }
    try (RunFolders.Places places = folders.prepare()) {
      Map<String, Object> report = new LinkedHashMap<>();
      tell(report, "machine", Machine.here(FsyncProbe.medianMicros(places.stores())));
      measure(places.stores(), places.results(), report);
      Json.write(places.results().resolve("groups.json"), report);
    }
    return 0;
  }

  private void measure(Path folder, Path results, Map<String, Object> report)
      throws IOException, InterruptedException {
    Schedule schedule = new Schedule(warmupMillis / 1e3, rounds, roundMillis / 1e3);
    if (parts.contains("transactions") || parts.contains("reads")) {
      try (RoutedCluster few =
          RoutedCluster.start(Files.createDirectory(folder.resolve("few")), FEW_GROUPS)) {
        if (parts.contains("transactions")) {
          tell(report, "transactions", TransactionRates.measure(few, callers, schedule));
        }
        if (parts.contains("reads")) {
          Path many = Files.createDirectory(folder.resolve("many"));
          tell(report, "reads", ReadCost.measure(few, FEW_GROUPS, many, groups, callers, schedule));
        }
      }
    }
    if (parts.contains("puts")) {
      tell(report, "puts", PutCost.measure(folder, results, puts, schedule));
    }
    if (parts.contains(GAIN)) {
      Path stores = Files.createDirectory(folder.resolve(GAIN));
      Path logs = Files.createDirectories(results.resolve(GAIN));
      PrintWriter out = new PrintWriter(spec().commandLine().getOut(), true);
      report.put(
          GAIN, ShardingGain.measure(gainGroups, callers, schedule, stores, logs, out::println));
    }
    if (parts.contains("idle")) {
      List<String> classPaths = new ArrayList<>(List.of(System.getProperty("java.class.path")));
      earlier.classPath().ifPresent(classPaths::add);
      List<IdleCost> costs = IdleCost.measure(classPaths, idleGroups, idleSeconds, folder, results);
      tell(report, "idle", costs.get(0));
      if (costs.size() > 1) {
        tell(report, "idleEarlier", costs.get(1));
      }
    }
  }
}
