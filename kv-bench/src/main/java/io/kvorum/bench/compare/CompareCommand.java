// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.delay.DelayProgram;
import io.kvorum.bench.delay.DelayedHosts;
import io.kvorum.bench.delay.Delays;
import io.kvorum.bench.driver.BlockDevice;
import io.kvorum.bench.driver.FsyncProbe;
import io.kvorum.bench.driver.Json;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.LoadFailedException;
import io.kvorum.bench.driver.Machine;
import io.kvorum.bench.driver.Workload;
import io.kvorum.bench.jmh.BenchCommand;
import io.kvorum.bench.jmh.BenchmarkFailedException;
import io.kvorum.bench.jmh.EarlierRelease;
import io.kvorum.bench.jmh.RunFolders;
import io.kvorum.bench.peer.PeerProcess;
import io.kvorum.bench.peer.PeerStart;
import io.kvorum.bench.peer.Place;
import io.kvorum.bench.tpcc.Scale;
import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kv bench compare}: starts the systems, measures them in turns, and reports. */
@Command(
    name = "compare",
    mixinStandardHelpOptions = true,
    description = {
      "Measures Kvorum and its peers in one run, in turns: three replicas each, each in"
          + " a process of its own, the log fsynced. Each is first warmed until its compilers are"
          + " nearly idle. A system that cannot run here is skipped, with"
          + " a line that says why. Prints a table of medians and ratios, and what an operation"
          + " costs the leader and a follower; leaves compare.json, report.html and the replicas'"
          + " logs in a folder."
    })
public final class CompareCommand extends BenchCommand implements Callable<Integer> {

  /** The results so far. Scripts take {@link CompareReport#FILE} for the sign of a finished run. */
  private static final String UNFINISHED = "unfinished.json";

  private static final int MAX_WAREHOUSES = 64;
  private static final double MAX_DELAY_MILLIS = 100;
  private static final int MAX_WARMUP_SECONDS = 3_600;

  @Mixin private LoadOptions options = new LoadOptions();

  @Mixin private RunFolders folders = new RunFolders();
  @Mixin private EarlierRelease earlier = new EarlierRelease();

  @Option(
      names = "--steal-retries",
      paramLabel = "N",
      description =
          "Repeat a round that CPU steal has disturbed, up to N times. The attempt with the least"
              + " steal counts. Default: 0.")
  private int stealRetries;

  @Option(
      names = "--systems",
      split = ",",
      paramLabel = "NAME",
      description =
          "Which ones, of: ${COMPLETION-CANDIDATES}. Ratios are those of the first one. Default:"
              + " those before kvorum-client. With only tpcc, whole, tatp and cold workloads, the default"
              + " is kvorum and postgres, for the last two also local-sync. --earlier adds the twin"
              + " of the first one: earlier-sync for kvorum, earlier-local for local-sync, and"
              + " kvorum-earlier for kvorum-nowal.")
  private List<PeerSystem> wanted =
      Stream.of(PeerSystem.values()).filter(PeerSystem::isDefault).toList();

  @Option(
      names = "--warmup-limit",
      paramLabel = "S",
      defaultValue = "300",
      description =
          "Each system is warmed until its compilers are nearly idle, but no longer than this."
              + " --warmup asks for a fixed time instead. Default: ${DEFAULT-VALUE}.")
  private int warmupLimit;

  @Option(
      names = "--memory",
      paramLabel = "MIB",
      defaultValue = "0",
      description =
          "Memory budget of each replica of Kvorum. Default: what it derives"
              + " from the machine. With a cold workload, PostgreSQL's buffers get three tenths of it.")
  private int mebibytes;

  @Option(
      names = "--heap",
      paramLabel = "SIZE",
      description = "Heap of each process, such as 256m. Default: 1g.")
  private String heap = "1g";

  @Option(
      names = "--round-trip",
      paramLabel = "MS",
      description =
          "Added to each round trip between replicas. Needs Linux, a C compiler and root. Default: 0.")
  private @Nullable Double roundTripMillis;

  @Option(
      names = "--fsync",
      paramLabel = "MS",
      description = "Added to each fsync of a replica. Needs Linux and a C compiler. Default: 0.")
  private @Nullable Double fsyncMillis;

  @Option(
      names = "--read",
      paramLabel = "MS",
      description =
          "Added to each read of a data file of RocksDB or PostgreSQL. Needs Linux and a C compiler."
              + " Default: 0.")
  private @Nullable Double readMillis;

  @Option(
      names = "--no-page-cache",
      description = "Each such read goes to the disk. Needs Linux and a C compiler.")
  private boolean withoutPageCache;

  @Option(
      names = "--standard",
      description = "The standard case: --round-trip and --fsync default to 2.")
  private boolean standard;

  @Option(
      names = "--spread",
      description =
          "Deal the callers, or the rate, out to all replicas, as a load balancer does. Default: all"
              + " are at the leader.")
  private boolean spread;

  @Option(
      names = "--colocate",
      description =
          "Run PostgreSQL's terminals on the hosts of its servers, as many on each as Kvorum has on"
              + " its replicas. They all call the primary. Default: all are on a fourth host.")
  private boolean colocate;

  @Option(
      names = "--warehouses",
      paramLabel = "N",
      description = "Warehouses of the tpcc workloads. Default: ${DEFAULT-VALUE}.")
  private int warehouses = Scale.DEFAULT.warehouses();

  @Option(
      names = "--rows",
      paramLabel = "PERCENT",
      description =
          "Items, customers and orders of the tpcc workloads, in percent of those of TPC-C. The"
              + " tatp workloads have 2,000 subscribers for each percent. The"
              + " system kvorum-full always has 100. Default: ${DEFAULT-VALUE}.")
  private int rowsPercent = Scale.DEFAULT.percent();

  /** The cases that replace the cases of the options; null for none. */
  private @Nullable Cases fixedCases;

  private Plan plan = Plan.USUAL;

  /** With cases that no options can name, such as a closed loop beside fixed rates. */
  static CompareCommand of(Cases cases, Plan plan) {
    CompareCommand command = new CompareCommand();
    command.fixedCases = cases;
    command.plan = plan;
    return command;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    options.check();
    check("--warehouses", warehouses, 1, MAX_WAREHOUSES);
    check("--rows", rowsPercent, 1, 100);
    check(mebibytes >= 0, "--memory is " + mebibytes + "; it must not be negative");
    check(
        heap.matches("[1-9][0-9]{0,5}[mg]"),
        "--heap is " + heap + "; it must be a size such as 256m");
    check("--warmup-limit", warmupLimit, 1, MAX_WARMUP_SECONDS);
    check(
        !(isGiven("--warmup") && isGiven("--warmup-limit")),
        "--warmup is a fixed time, so it cannot be combined with --warmup-limit");
    earlier.check(spec());
    check("--steal-retries", stealRetries, 0, Plan.MAX_STEAL_RETRIES);
    Delays delays = delays();
    try (DelayProgram program = new DelayProgram()) {
      Optional<String> unavailable = program.unavailable(delays);
      if (unavailable.isPresent()) {
        throw new BenchmarkFailedException(unavailable.get(), null);
      }
      try (RunFolders.Places places = folders.prepare()) {
        CompareReport report = measure(program, places.stores(), places.results());
        report(report, places.results());
        report.requireConsistency();
        return 0;
      }
    }
  }

  /** The delays that the options ask for. */
  Delays delays() {
    Delays defaults = standard ? Delays.STANDARD : Delays.NONE;
    return new Delays(
        delay("--round-trip", roundTripMillis, defaults.roundTripMillis()),
        delay("--fsync", fsyncMillis, defaults.fsyncMillis()),
        delay("--read", readMillis, 0),
        withoutPageCache);
  }

  private double delay(String option, @Nullable Double given, double otherwise) {
    double millis = given == null ? otherwise : given;
    // Written so that NaN is refused.
    check(
        millis >= 0 && millis <= MAX_DELAY_MILLIS,
        option + " is " + millis + "; it must be between 0 and 100");
    return millis;
  }

  /** The cases that the options ask for. */
  Cases cases() {
    return fixedCases == null ? Cases.alike(options.cases()) : fixedCases;
  }

  /** The systems that the options ask for. */
  Set<PeerSystem> systems() {
    List<Workload> workloads = cases().all().stream().map(LoadCase::workload).toList();
    boolean onlyTables = workloads.stream().allMatch(Workload::hasTerminals);
    Set<PeerSystem> systems = new LinkedHashSet<>(wanted);
    if (onlyTables && !isGiven("--systems")) {
      systems = new LinkedHashSet<>(List.of(PeerSystem.KVORUM, PeerSystem.POSTGRES));
      if (workloads.stream().anyMatch(workload -> workload.isTatp() || workload.isCold())) {
        systems.add(PeerSystem.LOCAL_SYNC);
      }
    }
    if (earlier.folder().isPresent() && systems.stream().noneMatch(PeerSystem::isEarlier)) {
      systems.add(systems.iterator().next().earlier());
    }
    return systems;
  }

  private Scale scale() {
    return new Scale(warehouses, rowsPercent);
  }

  private boolean isGiven(String option) {
    return spec().commandLine().getParseResult().hasMatchedOption(option);
  }

  private CompareReport measure(DelayProgram program, Path folder, Path results)
      throws IOException, InterruptedException {
    Machine machine = Machine.here(FsyncProbe.medianMicros(folder));
    Cases cases = cases();
    double fixedWarmup = isGiven("--warmup") ? options.warmup() : 0;
    double limit = isGiven("--warmup") ? 0 : warmupLimit;
    BlockDevice device = BlockDevice.of(folder);
    List<String> notes = new ArrayList<>();
    try (CompareRun run = new CompareRun(cases, plan, device, stealRetries, notes, err())) {
      for (PeerSystem system : systems()) {
        try {
          run.add(system, start(system, program, folder, results), limit);
        } catch (LoadFailedException e) {
          run.note(system + " is skipped: " + e.getMessage());
        }
      }
      if (run.isEmpty()) {
        throw new BenchmarkFailedException("no system could be started", null);
      }
      if (colocate && systems().contains(PeerSystem.POSTGRES)) {
        run.note("postgres has its terminals placed like those of Kvorum (--colocate)");
      }
      if (cases.all().stream().anyMatch(load -> load.workload().isWhole())) {
        run.note(
            "a job on a whole table counts its rows, and has the latency of the writers beside it; the keys are "
                + (options.hasRandomKeys() ? "random" : "rising"));
      }
      if (fixedWarmup > 0) {
        run.warmUp(fixedWarmup);
      }
      Function<List<SystemResult>, CompareReport> report =
          systems ->
              new CompareReport(
                  machine,
                  PeerSystem.REPLICAS,
                  options.keys(),
                  options.rounds(),
                  options.seconds(),
                  fixedWarmup,
                  limit,
                  String.join(" ", jvmOptions()),
                  delays(),
                  spread,
                  cases.all(),
                  cases.brief(),
                  device.source(),
                  systems,
                  notes);
      run.measure(
          options.rounds(),
          options.seconds(),
          soFar -> save(report.apply(soFar), results.resolve(UNFINISHED)));
      return report.apply(run.results(scale()));
    }
  }

  private List<String> jvmOptions() {
    return Stream.concat(Stream.of("-Xmx" + heap), plan.jvmOptions().stream()).toList();
  }

  /** Starts a system, with its data in one folder and its logs in the other. */
  RunningSystem start(PeerSystem system, DelayProgram program, Path folder, Path results)
      throws IOException, InterruptedException {
    List<String> jvm = new ArrayList<>(jvmOptions());
    jvm.addAll(List.of("-cp", PeerClassPath.of(system, earlier)));
    Path own = Files.createDirectory(folder.resolve(system.toString()));
    List<LoadCase> loads = cases().all();
    int replicas = PeerSystem.REPLICAS;
    Placement placement = new Placement(system, spread, colocate);
    boolean hasClient = loads.stream().map(LoadCase::workload).anyMatch(placement::usesClient);
    int count = hasClient ? replicas + 1 : replicas;
    List<Integer> ports = FreePorts.choose(2 * replicas);
    DelayedHosts hosts = DelayedHosts.create(program, delays(), count);
    List<PeerProcess> processes = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      String name = i < replicas ? "n" + (i + 1) : "client";
      PeerStart start =
          new PeerStart(
              i < replicas ? system.factory() : system.clientFactory(),
              Files.createDirectory(own.resolve(name)).toString(),
              new Place(
                  i,
                  hosts.addresses(),
                  ports.subList(0, replicas),
                  ports.subList(replicas, 2 * replicas),
                  memoryBytes(system),
                  options.keys()),
              options.threads(),
              options.seed(),
              system.scale(scale()),
              options.hasRandomKeys());
      Path log = results.resolve(system + "-" + name + ".log");
      processes.add(PeerProcess.start(start, hosts.commandPrefix(i), jvm, log));
    }
    return new RunningSystem(placement, processes, hosts, loads);
  }

  /* Kvorum's budget also holds its memtables and its log. So both miss their caches about as often. */
  private long memoryBytes(PeerSystem system) {
    long budget = (long) mebibytes << 20;
    if (system != PeerSystem.POSTGRES) {
      return budget;
    }
    return cases().all().stream().anyMatch(load -> load.workload().isCold()) ? budget * 3 / 10 : 0;
  }

  /* Renamed into place, so that a run which is killed leaves whole results. */
  private static void save(CompareReport report, Path file) throws IOException {
    Path next = file.resolveSibling(file.getFileName() + ".new");
    Json.write(next, report);
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
  }

  private void report(CompareReport report, Path results) throws IOException {
    save(report, results.resolve(CompareReport.FILE));
    Files.deleteIfExists(results.resolve(UNFINISHED));
    Files.writeString(results.resolve("report.html"), new HtmlReport(report).text());
    PrintWriter stdout = spec().commandLine().getOut();
    stdout.println(report.text());
    stdout.println("results: " + results + " (report.html, compare.json, logs)");
    stdout.flush();
  }

  private PrintWriter err() {
    return spec().commandLine().getErr();
  }
}
