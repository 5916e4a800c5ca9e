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
import io.kvorum.bench.jmh.BenchCommand;
import io.kvorum.bench.jmh.BenchmarkFailedException;
import io.kvorum.bench.jmh.Folders;
import io.kvorum.bench.load.LoadOptions;
import io.kvorum.bench.peer.PeerProcess;
import io.kvorum.bench.peer.PeerStart;
import io.kvorum.bench.peer.Place;
import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** {@code kv bench compare}: starts the systems, measures them in turns, and reports. */
@Command(
    name = "compare",
    mixinStandardHelpOptions = true,
    description = {
      "Measures Kvorum and its peers in one run, in turns: three replicas each, each in"
          + " a process of its own, the log fsynced. A system that cannot run here is skipped, with"
          + " a line that says why. Prints a table of medians and ratios, and what an operation"
          + " costs the leader and a follower; leaves compare.json, report.html and the replicas'"
          + " logs in a folder."
    })
public final class CompareCommand extends BenchCommand implements Callable<Integer> {

  private static final int REPLICAS = 3;
  private static final double MAX_DELAY_MILLIS = 100;
  private static final String HEAP = "-Xmx1g";

  /** Keeps the compiler threads alive: a thread that has ended no longer reports its time. */
  private static final String LASTING_COMPILERS = "-XX:-UseDynamicNumberOfCompilerThreads";

  /** Warnings only, to stderr. */
  private static final String LOG_SETTINGS =
      "-Dlogback.configurationFile=io/kvorum/bench/peer/logback.xml";

  @Mixin private LoadOptions options = new LoadOptions();

  @Option(
      names = "--systems",
      split = ",",
      paramLabel = "NAME",
      description =
          "Which ones, of: ${COMPLETION-CANDIDATES}. Ratios are those of the first one. Default:"
              + " all of them.")
  private List<PeerSystem> wanted = List.of(PeerSystem.values());

  @Option(
      names = "--memory",
      paramLabel = "MIB",
      defaultValue = "0",
      description =
          "Memory budget of each replica of Kvorum, and of raw RocksDB. Default: what they derive"
              + " from the machine.")
  private int mebibytes;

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
      names = "--out",
      paramLabel = "DIR",
      description = "Folder for the results. Default: bench-out/compare-<time> here.")
  private @Nullable Path out;

  private final int electionFactor;

  /** The cases that replace the cases of the options; empty for none. */
  private List<LoadCase> fixedCases = List.of();

  /** The command. */
  public CompareCommand() {
    this(1);
  }

  /** For a test in which no request may fail: see {@link Place}. */
  CompareCommand(int electionFactor) {
    this.electionFactor = electionFactor;
  }

  /** With cases that no options can name, such as a closed loop beside fixed rates. */
  static CompareCommand of(List<LoadCase> cases) {
    CompareCommand command = new CompareCommand();
    command.fixedCases = List.copyOf(cases);
    return command;
  }

  @Override
  public Integer call() {
    options.check();
    options.check(mebibytes >= 0, "--memory is " + mebibytes + ", it cannot be below 0");
    Delays delays = delays();
    try (DelayProgram program = new DelayProgram()) {
      Optional<String> unavailable = program.unavailable(delays);
      if (unavailable.isPresent()) {
        throw new BenchmarkFailedException(unavailable.get(), null);
      }
      Path results = resultsFolder();
      Path folder = options.newFolder("compare");
      try {
        report(measure(program, folder, results), results);
        return 0;
      } finally {
        Folders.delete(folder);
      }
    } catch (IOException e) {
      throw new BenchmarkFailedException("the comparison failed: " + e, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new BenchmarkFailedException("interrupted", e);
    }
  }

  /** The delays that the options ask for. */
  Delays delays() {
    Delays defaults = standard ? Delays.STANDARD : Delays.NONE;
    return new Delays(
        delay("--round-trip", roundTripMillis, defaults.roundTripMillis()),
        delay("--fsync", fsyncMillis, defaults.fsyncMillis()));
  }

  private double delay(String option, @Nullable Double given, double otherwise) {
    double millis = given == null ? otherwise : given;
    // Written so that NaN is refused.
    options.check(
        millis >= 0 && millis <= MAX_DELAY_MILLIS,
        option + " is " + millis + ", allowed are 0 to 100");
    return millis;
  }

  private List<LoadCase> cases() {
    return fixedCases.isEmpty() ? options.cases() : fixedCases;
  }

  private CompareReport measure(DelayProgram program, Path folder, Path results)
      throws IOException, InterruptedException {
    Machine machine = Machine.here(FsyncProbe.medianMicros(folder));
    List<String> notes = new ArrayList<>();
    Map<String, RunningSystem> systems = new LinkedHashMap<>();
    try {
      for (PeerSystem system : wanted.stream().distinct().toList()) {
        start(system, program, folder, results, systems, notes);
      }
      if (systems.isEmpty()) {
        throw new BenchmarkFailedException("no system could be started", null);
      }
      BlockDevice device = BlockDevice.of(folder);
      CompareRun run = new CompareRun(systems, cases(), device, notes, err());
      if (options.warmup() > 0) {
        run.warmUp(options.warmup());
      }
      run.measure(options.rounds(), options.seconds());
      return new CompareReport(
          machine,
          REPLICAS,
          options.keys(),
          options.rounds(),
          options.seconds(),
          options.warmup(),
          HEAP,
          delays(),
          spread,
          cases(),
          device.source(),
          run.results(),
          notes);
    } finally {
      systems.values().forEach(RunningSystem::close);
    }
  }

  private void start(
      PeerSystem system,
      DelayProgram program,
      Path folder,
      Path results,
      Map<String, RunningSystem> systems,
      List<String> notes)
      throws IOException, InterruptedException {
    try {
      List<String> jvm =
          new ArrayList<>(
              List.of(HEAP, LASTING_COMPILERS, LOG_SETTINGS, "-cp", PeerClassPath.of(system)));
      // A JVM writes its own warnings to the standard output, which carries the answers.
      jvm.addAll(List.of("-Xlog:disable", "-Xlog:all=warning:stderr"));
      Path own = Files.createDirectory(folder.resolve(system.toString()));
      int replicas = system.isReplicated() ? REPLICAS : 1;
      List<Integer> ports = FreePorts.choose(2 * replicas);
      DelayedHosts hosts = DelayedHosts.create(program, delays(), replicas);
      List<PeerProcess> processes = new ArrayList<>();
      for (int i = 0; i < replicas; i++) {
        String name = "n" + (i + 1);
        PeerStart start =
            new PeerStart(
                system.factory(),
                Files.createDirectory(own.resolve(name)).toString(),
                new Place(
                    i,
                    hosts.addresses(),
                    ports.subList(0, replicas),
                    ports.subList(replicas, 2 * replicas),
                    (long) mebibytes << 20,
                    options.keys(),
                    electionFactor),
                options.threads(),
                options.seed());
        Path log = results.resolve(system + "-" + name + ".log");
        processes.add(PeerProcess.start(start, hosts.commandPrefix(i), jvm, log));
      }
      systems.put(system.toString(), new RunningSystem(system, processes, hosts, spread));
      err().println(system + " is up");
    } catch (LoadFailedException e) {
      String note = system + " is skipped: " + e.getMessage();
      notes.add(note);
      err().println(note);
    }
    err().flush();
  }

  private void report(CompareReport report, Path results) throws IOException {
    Json.write(results.resolve("compare.json"), report);
    Files.writeString(results.resolve("report.html"), new HtmlReport(report).text());
    PrintWriter stdout = spec().commandLine().getOut();
    stdout.println(report.machine());
    stdout.println();
    stdout.print(CompareTable.of(report));
    stdout.println(report.device());
    report.conditions().forEach(stdout::println);
    report.notes().forEach(stdout::println);
    stdout.println("results: " + results + " (report.html, compare.json, logs)");
    stdout.flush();
  }

  private Path resultsFolder() {
    Path path = out;
    if (path == null) {
      String time =
          LocalDateTime.now(ZoneId.systemDefault())
              .format(DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss", Locale.ROOT));
      path = Path.of("bench-out", "compare-" + time);
    }
    try {
      return Files.createDirectories(path).toRealPath();
    } catch (IOException e) {
      throw new ParameterException(
          spec().commandLine(), "--out " + path + " is no folder that can be used: " + e);
    }
  }

  private PrintWriter err() {
    return spec().commandLine().getErr();
  }
}
