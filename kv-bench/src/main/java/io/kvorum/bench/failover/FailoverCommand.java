// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.failover;

import io.kvorum.bench.driver.FsyncProbe;
import io.kvorum.bench.driver.Json;
import io.kvorum.bench.driver.Machine;
import io.kvorum.bench.jmh.BenchCommand;
import io.kvorum.bench.jmh.EarlierRelease;
import io.kvorum.bench.jmh.RunFolders;
import io.kvorum.testkit.process.ProcessCluster;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kv bench failover}: injects every {@link Fault} and reports. */
@Command(
    name = "failover",
    mixinStandardHelpOptions = true,
    description = {
      "Measures the longest time without an acknowledged write when the leader of three replicas, a"
          + " JVM each on loopback with default settings, is killed, hands over, or is paused, and"
          + " when a follower is paused. Then looks for writes that were lost or applied twice."
          + " Then restarts three nodes in turn under load, and measures the longest call and the"
          + " time to the first put. Prints tables, leaves JSON in a folder; exit code 1 if a write"
          + " was lost or applied twice, or a call failed in the rolling restart."
    })
public final class FailoverCommand extends BenchCommand implements Callable<Integer> {

  private static final int REPLICAS = 3;
  private static final String HEAP = "-Xmx1g";
  private static final int MAX_TRIES = 1_000;
  private static final int MAX_RATE = 100_000;

  @Mixin private RunFolders folders = new RunFolders();

  @Option(
      names = "--tries",
      paramLabel = "N",
      description = "How often each fault is made. Default: ${DEFAULT-VALUE}.")
  private int tries = 10;

  @Option(
      names = "--rounds",
      paramLabel = "N",
      description =
          "How often each node is restarted in the rolling restart. Default: ${DEFAULT-VALUE}.")
  private int rounds = 2;

  @Option(
      names = "--rate",
      paramLabel = "N",
      description =
          "Calls a second at each node during the rolling restart. Default: ${DEFAULT-VALUE}.")
  private int rate = 40;

  @Option(names = "--only-restart", description = "Measure only the rolling restart.")
  private boolean onlyRestart;

  @Mixin private EarlierRelease earlier = new EarlierRelease();

  @Override
  public Integer call() throws IOException, InterruptedException {
    check("--tries", tries, 1, MAX_TRIES);
    check("--rounds", rounds, onlyRestart ? 1 : 0, MAX_TRIES);
    check("--rate", rate, 1, MAX_RATE);
    earlier.check(spec());
    try (RunFolders.Places places = folders.prepare()) {
      return report(measure(places.stores()), places.results());
    }
  }

  private FailoverReport measure(Path folder) throws IOException, InterruptedException {
    Machine machine = Machine.here(FsyncProbe.medianMicros(folder));
    List<FaultResult> faults = new ArrayList<>();
    CommitAudit.Verdict writes = new CommitAudit().verdict();
    if (!onlyRestart) {
      try (ProcessCluster cluster = ProcessCluster.start(folder, REPLICAS)) {
        cluster.awaitEveryLog();
        FailoverRun run = new FailoverRun(cluster);
        for (Fault fault : Fault.values()) {
          FaultResult result = run.measure(fault, tries);
          progress(result.row());
          faults.add(result);
        }
        writes = run.verdict();
      }
    }
    List<RestartResult> restarts = new ArrayList<>();
    if (rounds > 0) {
      restarts.add(restart("kvorum", folder, List.of(HEAP)));
      Optional<String> release = earlier.classPath();
      if (release.isPresent()) {
        restarts.add(restart("kvorum-earlier", folder, List.of(HEAP, "-cp", release.get())));
      }
    }
    return new FailoverReport(machine, faults, writes, restarts);
  }

  private RestartResult restart(String system, Path folder, List<String> jvmOptions)
      throws InterruptedException {
    try (RollingRestart run = new RollingRestart(folder.resolve(system), jvmOptions, rate)) {
      RestartResult result = new RestartResult(system, run.measure(rounds));
      progress(result.row());
      return result;
    }
  }

  private void progress(String row) {
    spec().commandLine().getErr().print(row);
    spec().commandLine().getErr().flush();
  }

  private int report(FailoverReport report, Path results) throws IOException {
    PrintWriter out = spec().commandLine().getOut();
    out.println(report.machine());
    CommitAudit.Verdict writes = report.writes();
    if (!report.faults().isEmpty()) {
      out.println();
      out.print(FaultResult.header());
      report.faults().forEach(result -> out.print(result.row()));
      out.println();
      out.println("acknowledged writes: " + writes.acknowledged());
      out.println("lost: " + writes.lost());
      out.println("applied twice: " + writes.twice());
      out.println("committed at another timestamp than was told: " + writes.elsewhere());
    }
    List<RestartResult> restarts = report.rollingRestarts();
    if (!restarts.isEmpty()) {
      out.println();
      out.print(RestartResult.header());
      restarts.forEach(result -> out.print(result.row()));
    }
    Json.write(results.resolve("failover.json"), report);
    out.println();
    out.println("results: " + results + " (failover.json)");
    out.flush();
    return writes.isClean() && (restarts.isEmpty() || restarts.get(0).calls().failed() == 0)
        ? 0
        : 1;
  }
}
