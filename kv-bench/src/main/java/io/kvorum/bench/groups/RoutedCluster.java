// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.groups;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.SyncMode;
import io.kvorum.bench.driver.Access;
import io.kvorum.bench.driver.CaseResult;
import io.kvorum.bench.driver.KeySpace;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.LoadDriver;
import io.kvorum.bench.driver.RoundResult;
import io.kvorum.bench.driver.SharedRound;
import io.kvorum.bench.driver.Target;
import io.kvorum.bench.driver.Workload;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Three nodes in this JVM, with a replica of each group. The first two groups have different
 * leaders.
 */
final class RoutedCluster implements AutoCloseable {

  private static final int NODES = 3;
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  /** Enough keys that two callers hardly ever collide. */
  private static final int KEYS = 1_000_000;

  private final LocalCluster cluster;

  /** The call that a caller repeats, each time with another key and value. */
  interface Call {
    void make(ReplicatedKv kv, byte[] key, byte[] value);
  }

  /** A call, and how many threads make it. */
  record Case(Call call, int callers) {}

  /**
   * The median of the rounds of a case.
   *
   * @param entries of the logs of the first two groups, for each call
   */
  record Rate(int callers, double perSecond, long errors, double entries) {}

  private RoutedCluster(LocalCluster cluster) {
    this.cluster = cluster;
  }

  static RoutedCluster start(Path folder, int groups) {
    // Many groups on few cores must not cause elections.
    LocalCluster cluster =
        LocalCluster.start(
            folder,
            NODES,
            node ->
                node.fsmSyncMode(SyncMode.SYNC)
                    .electionTimeout(Duration.ofSeconds(1), Duration.ofSeconds(2)));
    try {
      List<KvNode> nodes = cluster.running();
      Routes routes = Routes.all(name(0));
      for (int i = 0; i < groups; i++) {
        for (KvNode node : nodes) {
          var _ = node.groups().add(name(i), cluster.group());
        }
        routes = i == 0 ? routes : routes.from(name(i).getBytes(US_ASCII), name(i));
      }
      for (KvNode node : nodes) {
        node.groups().all().values().forEach(group -> group.awaitLeader(PATIENCE));
      }
      nodes.get(0).groups().route(routes);
      for (int i = 0; i < 2; i++) {
        nodes.get(0).groups().get(name(i)).transferLeadership(nodes.get(i).id(), PATIENCE);
      }
      return new RoutedCluster(cluster);
    } catch (RuntimeException e) {
      cluster.close();
      throw e;
    }
  }

  private static String name(int group) {
    return String.format(Locale.ROOT, "g%02d", group);
  }

  /** A key of group 0 or 1; each column has keys of its own. */
  static byte[] key(int group, char column, byte[] rest) {
    return ByteBuffer.allocate(4 + rest.length)
        .put((byte) 'g')
        .put((byte) '0')
        .put((byte) ('0' + group))
        .put((byte) column)
        .put(rest)
        .array();
  }

  /** Measures the cases in turns. A lone caller is at the leader of the first group. */
  List<Rate> measure(List<Case> cases, Schedule schedule) throws InterruptedException {
    List<Series> all = cases.stream().map(Series::new).toList();
    for (int round = schedule.warmup() > 0 ? 0 : 1; round <= schedule.rounds(); round++) {
      for (Series series : all) {
        if (round == 0) {
          var _ = series.run(schedule.warmup());
        } else {
          series.count(schedule.seconds());
        }
      }
    }
    return all.stream().map(Series::rate).toList();
  }

  private long entries() {
    KvNode node = cluster.running().get(0);
    return node.groups().get(name(0)).appliedPosition().index()
        + node.groups().get(name(1)).appliedPosition().index();
  }

  @Override
  public void close() {
    cluster.close();
  }

  /** The rounds of one case. */
  private final class Series {

    private final LoadCase load;
    private final List<SharedRound.Replica> replicas = new ArrayList<>();
    private final List<RoundResult> rounds = new ArrayList<>();
    private long entries;

    Series(Case measured) {
      this.load = LoadCase.closed(Workload.PUT, measured.callers());
      for (KvNode node : cluster.running()) {
        Target caller = new Caller(node.groups().sharded(), measured.call());
        long seed = (long) replicas.size() << Integer.SIZE;
        replicas.add(new LoadDriver(caller, new KeySpace(KEYS), measured.callers(), seed)::part);
      }
    }

    RoundResult run(double seconds) throws InterruptedException {
      return SharedRound.run(replicas, load, seconds).sum();
    }

    void count(double seconds) throws InterruptedException {
      long before = entries();
      rounds.add(run(seconds));
      entries += entries() - before;
    }

    Rate rate() {
      CaseResult result = CaseResult.of(load, rounds);
      long calls = rounds.stream().mapToLong(RoundResult::operations).sum();
      return new Rate(
          load.inFlight(),
          result.perSecond(),
          result.errors(),
          (double) entries / Math.max(1, calls));
    }
  }

  /** Makes the call in the driver's thread, instead of each put. */
  private record Caller(ReplicatedKv kv, Call call) implements Target {

    @Override
    public Set<Access> offers() {
      return Set.of(Access.PUT);
    }

    @Override
    public Map<String, String> settings() {
      return Map.of();
    }

    @Override
    public CompletableFuture<?> put(byte[] key, byte[] value) {
      return CompletableFuture.runAsync(() -> call.make(kv, key, value), Runnable::run);
    }

    @Override
    public void close() {}
  }
}
