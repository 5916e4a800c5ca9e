// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.groups;

import io.kvorum.bench.compare.Spread;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.LoadFailedException;
import io.kvorum.bench.driver.Median;
import io.kvorum.bench.driver.RoundPart;
import io.kvorum.bench.driver.SharedRound;
import io.kvorum.bench.driver.Workload;
import io.kvorum.bench.peer.kvorum.KvorumTenants;
import io.kvorum.bench.peer.kvorum.KvorumTenants.Reach;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * What several groups on nodes of their own gain over one group. All nodes share this machine, so a
 * rate would show only its cores. The figure is the processor time of the busiest node for each
 * call of the whole cluster, which limits the rate once each node has a host.
 *
 * @param inFlight calls under way at each node
 */
record ShardingGain(int inFlight, List<Row> rows, List<Idle> idle) {

  private static final int KEYS = 20_000; // of a tenant, so that conflicts are rare

  /* The threads of a parallel collector spin while they wait for a core. */
  private static final String[] JVM = {"-XX:+UseSerialGC", "-Xmn32m"};

  private record Load(String name, Workload workload, Reach reach) {}

  private static final List<Load> LOADS =
      List.of(
          new Load("puts", Workload.PUT, Reach.OWN),
          new Load("transactions within a tenant", Workload.COMPARE_AND_SET, Reach.OWN),
          new Load("a tenth across tenants", Workload.COMPARE_AND_SET, Reach.TENTH_ACROSS),
          new Load("within a tenant, from any node", Workload.COMPARE_AND_SET, Reach.ANY));

  /**
   * One load on one cluster. The times are medians, for each call.
   *
   * @param gain the busiest node's time with one group, divided by that of this cluster in the same
   *     round
   */
  record Row(
      String load, int groups, double busiestMicros, double allMicros, Spread gain, long errors) {
    @Override
    public String toString() {
      return String.format(
          Locale.ROOT,
          "%s, on %d nodes: %,.1f us at the busiest, %,.1f us at all; gain %s; failed calls: %d",
          load,
          groups * KvorumTenants.REPLICAS,
          busiestMicros,
          allMicros,
          gain,
          errors);
    }
  }

  /** The share of a core that the nodes of a cluster take without calls. */
  record Idle(int nodes, double busiestPercent, double meanPercent) {
    @Override
    public String toString() {
      return String.format(
          Locale.ROOT,
          "%d idle nodes: %.1f %% of a core at the busiest, %.1f %% on average",
          nodes,
          busiestPercent,
          meanPercent);
    }
  }

  private record Round(double busiestMicros, double allMicros, long errors) {}

  /**
   * @param groups of each sharded cluster
   * @param logs receives the output of the processes
   * @param progress is told each result at once, because a run takes minutes
   */
  static ShardingGain measure(
      List<Integer> groups,
      int inFlight,
      Schedule schedule,
      Path folder,
      Path logs,
      Consumer<Object> progress)
      throws IOException, InterruptedException {
    List<NodeProcesses> clusters = new ArrayList<>();
    try {
      for (int count : Stream.concat(Stream.of(1), groups.stream()).distinct().toList()) {
        NodeProcesses cluster = new NodeProcesses();
        clusters.add(cluster);
        cluster.start(KvorumTenants.class, count * KvorumTenants.REPLICAS, KEYS, folder, logs, JVM);
      }
      for (NodeProcesses cluster : clusters) {
        cluster.awaitReady();
        var _ = run(cluster, LOADS.get(0), 1, 0.001); // moves the tenants
      }
      List<Row> rows = new ArrayList<>();
      for (Load load : LOADS) {
        List<Row> compared = compare(clusters, load, inFlight, schedule);
        compared.forEach(progress);
        rows.addAll(compared);
      }
      List<Idle> idle = idle(clusters, schedule);
      idle.forEach(progress);
      return new ShardingGain(inFlight, rows, idle);
    } finally {
      clusters.forEach(NodeProcesses::close);
    }
  }

  private static List<Row> compare(
      List<NodeProcesses> clusters, Load load, int inFlight, Schedule schedule)
      throws IOException, InterruptedException {
    if (schedule.warmup() > 0) {
      for (NodeProcesses cluster : clusters) {
        var _ = run(cluster, load, inFlight, schedule.warmup());
      }
    }
    Round[][] rounds = new Round[clusters.size()][schedule.rounds()];
    for (int round = 0; round < schedule.rounds(); round++) {
      for (int i = 0; i < clusters.size(); i++) {
        rounds[i][round] = run(clusters.get(i), load, inFlight, schedule.seconds());
      }
    }
    return IntStream.range(0, clusters.size())
        .mapToObj(i -> row(load, groupsOf(clusters.get(i)), rounds[i], rounds[0]))
        .toList();
  }

  /* A round lasts so long for each group, so that a node does the same work in each cluster. */
  private static Round run(NodeProcesses cluster, Load load, int inFlight, double seconds)
      throws IOException, InterruptedException {
    NodeProcesses.Used before = cluster.used();
    SharedRound round =
        cluster.run(
            LoadCase.closed(load.workload(), inFlight * cluster.size()),
            seconds * groupsOf(cluster),
            load.reach().name());
    NodeProcesses.Used used = cluster.used().since(before);
    long calls = round.parts().stream().mapToLong(RoundPart::succeeded).sum();
    if (calls == 0) {
      throw new LoadFailedException("no call has succeeded: " + round.sum().firstError(), null);
    }
    return new Round(used.busiest() / calls, used.all() / calls, round.sum().errors());
  }

  private static int groupsOf(NodeProcesses cluster) {
    return cluster.size() / KvorumTenants.REPLICAS;
  }

  private static Row row(Load load, int groups, Round[] rounds, Round[] ofOne) {
    return new Row(
        load.name(),
        groups,
        Median.of(Stream.of(rounds).mapToDouble(Round::busiestMicros).toArray()),
        Median.of(Stream.of(rounds).mapToDouble(Round::allMicros).toArray()),
        Spread.of(
            IntStream.range(0, rounds.length)
                .mapToDouble(i -> ofOne[i].busiestMicros() / rounds[i].busiestMicros())
                .toArray()),
        Stream.of(rounds).mapToLong(Round::errors).sum());
  }

  private static List<Idle> idle(List<NodeProcesses> clusters, Schedule schedule)
      throws IOException, InterruptedException {
    long micros = (long) (2e6 * schedule.rounds() * schedule.seconds());
    List<NodeProcesses.Used> before = new ArrayList<>();
    for (NodeProcesses cluster : clusters) {
      before.add(cluster.used());
    }
    TimeUnit.MICROSECONDS.sleep(micros);
    List<Idle> idle = new ArrayList<>();
    for (NodeProcesses cluster : clusters) {
      NodeProcesses.Used used = cluster.used().since(before.get(idle.size()));
      idle.add(
          new Idle(
              cluster.size(),
              100 * used.busiest() / micros,
              100 * used.all() / micros / cluster.size()));
    }
    return idle;
  }
}
