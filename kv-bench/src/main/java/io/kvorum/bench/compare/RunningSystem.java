// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static io.kvorum.bench.peer.PeerProcess.usage;

import io.kvorum.bench.delay.DelayedHosts;
import io.kvorum.bench.delay.Held;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.LoadFailedException;
import io.kvorum.bench.driver.RoundPart;
import io.kvorum.bench.driver.RoundResult;
import io.kvorum.bench.driver.SharedRound;
import io.kvorum.bench.driver.TpccDriver;
import io.kvorum.bench.driver.Workload;
import io.kvorum.bench.peer.PeerProcess;
import io.kvorum.bench.peer.Probed;
import io.kvorum.bench.peer.Usage;
import io.kvorum.bench.tpcc.Counts;
import io.kvorum.bench.tpcc.Kind;
import io.kvorum.bench.tpcc.Scale;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.DoubleSummaryStatistics;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The replicas of one system and its client, if any, a process each. Used by one thread. */
final class RunningSystem implements AutoCloseable {

  private static final long LEADER_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long POLL_MILLIS = 20;

  private final PeerSystem system;
  private final List<PeerProcess> processes;
  private final List<PeerProcess> replicas;
  private final DelayedHosts hosts;
  private final Placement placement;
  private final List<PeerProcess> leaderFirst;
  private final List<Probed> probed = new ArrayList<>();
  private final TpccDriver.@Nullable Loaded loaded;

  /**
   * Waits until all replicas are up, loads the keys or rows, and checks the delays.
   *
   * @param processes just started, the client last; ended when this fails
   * @param hosts of the replicas; closed with them
   * @param cases that will be measured
   */
  RunningSystem(
      Placement placement, List<PeerProcess> processes, DelayedHosts hosts, List<LoadCase> cases)
      throws InterruptedException {
    this.system = placement.system();
    this.hosts = hosts;
    this.placement = placement;
    this.processes = List.copyOf(processes);
    this.replicas = this.processes.subList(0, PeerSystem.REPLICAS);
    this.leaderFirst = new ArrayList<>(replicas);
    try {
      for (PeerProcess process : processes) {
        process.awaitReady();
      }
      PeerProcess leader = awaitLeader();
      Held packetsBefore = hosts.packets();
      Held fsyncsBefore = hosts.fsyncs();
      List<Workload> tables =
          cases.stream()
              .filter(this::offers)
              .map(LoadCase::workload)
              .filter(Workload::hasTerminals)
              .toList();
      if (tables.size() < cases.size()) {
        leader.load();
      }
      loaded =
          tables.stream().anyMatch(Workload::isTpcc)
              ? loader(Workload.TPCC).loadTables(Workload.TPCC)
              : null;
      if (tables.stream().anyMatch(Workload::isTatp)) {
        var _ = loader(Workload.TATP).loadTables(Workload.TATP);
      }
      if (tables.stream().anyMatch(Workload::isCold)) {
        var _ = loader(Workload.COLD_GET).loadTables(Workload.COLD_GET);
      }
      if (tables.stream().anyMatch(Workload::isWhole)) {
        fill(LoadCase.closed(Workload.WHOLE_SUM, 1));
      }
      Held packets = hosts.packets().since(packetsBefore);
      Held fsyncs = hosts.fsyncs().since(fsyncsBefore); // before the probes add their own
      for (int i = 0; i < processes.size(); i++) {
        probed.add(processes.get(i).probe(processes.get((i + 1) % processes.size())));
      }
      Optional<String> escape = delays(packets, fsyncs).escape();
      if (escape.isPresent()) {
        throw new LoadFailedException(escape.get(), null);
      }
    } catch (RuntimeException | InterruptedException e) {
      close();
      throw e;
    }
  }

  boolean isAlive() {
    return processes.stream().allMatch(PeerProcess::isAlive);
  }

  boolean offers(LoadCase load) {
    return replicas.get(0).workloads().contains(load.workload())
        && (!load.workload().hasTerminals() || system.runs(load.workload()))
        && (replicas.size() > 1 || !load.workload().isAtFollower())
        && (!system.hasClient() || load.workload().isForAnyReplica());
  }

  /** The delays of this system, with the packets and fsyncs of some rounds. */
  MeasuredDelays delays(Held packets, Held fsyncs) {
    return new MeasuredDelays(hosts.delays(), List.copyOf(probed), packets, fsyncs);
  }

  Map<String, String> settings() {
    Map<String, String> settings = new LinkedHashMap<>(replicas.get(0).settings());
    if (system.hasClient()) {
      settings.putAll(client().settings());
    }
    return settings;
  }

  private PeerProcess client() {
    return processes.get(replicas.size());
  }

  /** The compile time of each process from its start to the end of the latest round. */
  List<Double> compileSeconds() {
    return compileSeconds(processes.stream().map(PeerProcess::latestUsage).toList());
  }

  private static List<Double> compileSeconds(List<Usage> usage) {
    return usage.stream().map(each -> each.compilerMicros() / 1e6).toList();
  }

  /** The compile time of a replica since its start: the mean of all. */
  double replicaCompileSeconds() throws InterruptedException {
    return usage(replicas).stream().mapToLong(Usage::compilerMicros).average().orElseThrow() / 1e6;
  }

  /** Prepares a round, outside of its costs. */
  void fill(LoadCase load) throws InterruptedException {
    if (load.workload().needsFilling()) {
      (load.workload().isWhole() ? loader(load.workload()) : awaitLeader()).fill(load);
    }
  }

  /**
   * Runs one round at the replicas that the workload names, and measures the cost to the processes.
   */
  Measured round(LoadCase load, double seconds) throws IOException, InterruptedException {
    PeerProcess leader = awaitLeader();
    List<PeerProcess> followers = new ArrayList<>(replicas);
    followers.remove(leader);
    if (load.workload().isAtFollower()) {
      followers = followers.subList(0, 1); // the others have next to nothing to do
    }

    List<Usage> before = usage(processes);
    // Each process is read twice, one sweep and the round apart. Two sweeps would dilute its share.
    long begin = System.nanoTime();
    double stealBefore = StealMeter.seconds();
    Counts countsBefore = counts();
    Held packetsBefore = hosts.packets();
    Held fsyncsBefore = hosts.fsyncs();
    Held readsBefore = hosts.reads();
    List<SharedRound.Replica> callers = new ArrayList<>();
    callers(load.workload(), leader, followers).forEach(process -> callers.add(process::part));
    SharedRound shared = SharedRound.run(callers, load, seconds);
    RoundResult result = shared.sum();
    Held packets = hosts.packets().since(packetsBefore);
    Held fsyncs = hosts.fsyncs().since(fsyncsBefore);
    Held reads = hosts.reads().since(readsBefore);
    List<Usage> after = usage(processes);
    Disturbance disturbance =
        new Disturbance(
            load,
            (System.nanoTime() - begin) / 1e9,
            WarmUp.most(compileSeconds(before), compileSeconds(after)),
            StealMeter.seconds() - stealBefore);
    Map<Cost, Double> costs = new EnumMap<>(Cost.class);
    for (Cost cost : Cost.values()) {
      List<PeerProcess> payers = cost.isOfLeader() ? List.of(leader) : followers;
      double used = cost.between(of(payers, before), of(payers, after));
      costs.put(cost, used / result.operations());
    }
    if (shared.parts().size() > 1) {
      long fewest =
          shared.parts().stream().mapToLong(part -> part.result().operations()).min().orElseThrow();
      costs.put(Cost.SMALLEST_SHARE, 100.0 * fewest / result.operations());
    }
    DoubleSummaryStatistics micros =
        IntStream.range(0, processes.size())
            .mapToDouble(i -> after.get(i).processorMicros() - before.get(i).processorMicros())
            .summaryStatistics();
    costs.put(Cost.BUSIEST_PROCESSOR, micros.getMax() / result.operations());
    costs.put(Cost.TOTAL_PROCESSOR, micros.getSum() / result.operations());
    long runs = runs(after) - runs(before);
    if (runs > 0) {
      costs.put(
          Cost.RUNS, 100.0 * runs / shared.parts().stream().mapToLong(RoundPart::succeeded).sum());
    }
    if (load.workload().isTpcc()) {
      Counts counts = counts();
      costs.put(Cost.RUNS, 100 * counts.runsPerCommit(countsBefore, Kind.values()));
      costs.put(
          Cost.READ_ONLY_RUNS,
          100 * counts.runsPerCommit(countsBefore, Kind.ORDER_STATUS, Kind.STOCK_LEVEL));
    }
    if (hosts.delays().slowsReads()) {
      costs.put(Cost.SLOW_READS, 100.0 * reads.count() / result.operations());
      costs.put(Cost.READ_DELAY, 1e3 * reads.meanMillis());
    }
    costs.values().removeIf(cost -> !Double.isFinite(cost));
    return new Measured(result, costs, packets, fsyncs, disturbance);
  }

  private static long runs(List<Usage> usage) {
    return usage.stream().mapToLong(Usage::runs).sum();
  }

  private List<PeerProcess> callers(
      Workload workload, PeerProcess leader, List<PeerProcess> followers) {
    return placement.usesClient(workload)
        ? List.of(client())
        : placement.replicas(workload, leader, followers);
  }

  /** Checks the consistency of the terminals' tables. Returns null if none were loaded. */
  @Nullable TpccResult checkTpcc(Scale scale) throws InterruptedException {
    if (loaded == null) {
      return null;
    }
    Counts counts = Counts.NONE;
    List<String> violations;
    try {
      var _ = usage(processes); // a failed round has left older counts
      counts = counts();
      violations = loader(Workload.TPCC).violations(counts);
    } catch (LoadFailedException e) {
      violations = List.of("the tables could not be read: " + e.getMessage());
    }
    return new TpccResult(system.scale(scale), loaded, counts, violations);
  }

  private PeerProcess loader(Workload workload) throws InterruptedException {
    return placement.usesClient(workload) ? client() : awaitLeader();
  }

  private Counts counts() {
    return countsByHost().stream().reduce(Counts.NONE, Counts::plus);
  }

  /** The TPC-C transactions of each process up to the end of the latest round, the client last. */
  List<Counts> countsByHost() {
    return processes.stream().map(PeerProcess::latestCounts).toList();
  }

  /** The result of a round, the cost of one operation, and the delayed packets and fsyncs. */
  record Measured(
      RoundResult result,
      Map<Cost, Double> costs,
      Held packets,
      Held fsyncs,
      Disturbance disturbance) {}

  private List<Usage> of(List<PeerProcess> some, List<Usage> ofAll) {
    return some.stream().map(each -> ofAll.get(processes.indexOf(each))).toList();
  }

  private PeerProcess awaitLeader() throws InterruptedException {
    long end = System.nanoTime() + LEADER_NANOS;
    while (System.nanoTime() - end < 0) {
      for (int i = 0; i < leaderFirst.size(); i++) {
        if (leaderFirst.get(i).leads()) {
          Collections.swap(leaderFirst, 0, i);
          return leaderFirst.get(0);
        }
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
    throw new LoadFailedException("no leader was elected within a minute", null);
  }

  @Override
  public void close() {
    if (processes.size() > replicas.size()) {
      client().close(); // it ends its lease at the replicas
    }
    replicas.parallelStream().forEach(PeerProcess::close);
    hosts.close();
  }
}
