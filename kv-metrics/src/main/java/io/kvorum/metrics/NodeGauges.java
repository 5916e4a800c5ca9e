// SPDX-License-Identifier: Apache-2.0
package io.kvorum.metrics;

import io.kvorum.api.internal.ReadCounts;
import io.kvorum.raft.ClusterStatus;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.observe.NodeStatistics;
import io.micrometer.core.instrument.Tags;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/** Registers the meters whose values can be read from a replica at any time. */
final class NodeGauges {

  private static final String BYTES = "bytes";

  private final Readings readings;

  NodeGauges(Readings readings) {
    this.readings = readings;
  }

  void bindTo(Meters meters) {
    health(meters);
    group(meters);
    calls(meters);
    memory(meters);
    disk(meters);
    backups(meters);
    placement(meters);
    if (readings.newest().certificateEnd().isPresent()) {
      meters.seconds(
          "kvorum.certificate.remaining",
          "Time until the certificate of this replica ends",
          readings.number(
              s -> s.certificateEnd().map(NodeGauges::secondsUntil).orElse(Double.NaN)));
    }
  }

  private void backups(Meters meters) {
    meters.seconds(
        "kvorum.backup.age",
        "Age of the newest state that the backups of this replica restore",
        readings.backupAge());
    meters.gauge(
        "kvorum.backup.keeper",
        "Whether this node writes the backups",
        readings.backups(status -> Optional.of(status.isKeeper() ? 1 : 0)));
    meters.gauge(
        "kvorum.backup.failing",
        "Whether keeping commits, a full backup or pruning fails on this node",
        readings.backups(status -> Optional.of(status.problem().isPresent() ? 1 : 0)));
    meters.seconds(
        "kvorum.backup.full.age",
        "Age of the newest full backup, on the keeper",
        readings.backups(status -> status.fullBackupAge().map(Duration::toSeconds)));
    meters.seconds(
        "kvorum.backup.full.interval",
        "Time between two full backups, as it was set",
        readings.backups(status -> Optional.of(status.fullBackupInterval().toSeconds())));
  }

  private static void lockWaiters(Meters meters, Supplier<Number> count) {
    meters.gauge("kvorum.locks.waiting", "Calls that wait for a lock or permit", count);
  }

  private static double secondsUntil(Instant end) {
    return Duration.between(Instant.now(), end).toSeconds();
  }

  private void health(Meters meters) {
    meters.gauge("kvorum.live", "Whether the process can go on", readings.answer(Measured::live));
    ready(meters, readings.answer(Measured::ready));
  }

  /** Registers the meters that a client has, too. */
  static void bindTo(Meters meters, KvorumClient client) {
    ready(meters, () -> client.ready().isYes() ? 1 : 0);
    counts(meters, client, KvorumClient::transactions, KvorumClient::lostLeases);
    lockWaiters(meters, client::lockWaiters);
  }

  private static void ready(Meters meters, Supplier<Number> answer) {
    meters.gauge("kvorum.ready", "Whether calls can be expected to succeed", answer);
  }

  private static <T> void counts(
      Meters meters,
      T counted,
      Function<T, NodeStatistics.Transactions> transactions,
      Function<T, Map<String, Long>> lostLeases) {
    meters.counter(
        "kvorum.transactions.conflicts",
        "Runs of transactions that lost to another write",
        counted,
        each -> transactions.apply(each).conflicts());
    meters.counter(
        "kvorum.transactions.retries",
        "Runs of transactions that followed a conflict",
        counted,
        each -> transactions.apply(each).retries());
    for (String reason : lostLeases.apply(counted).keySet()) {
      meters.counter(
          "kvorum.leases.lost",
          "Leases that have expired or lost locks",
          Tags.of("reason", reason),
          counted,
          each -> lostLeases.apply(each).getOrDefault(reason, 0L));
    }
  }

  private void group(Meters meters) {
    number(meters, "kvorum.leader", "Whether this replica leads", s -> s.raft().isLeader() ? 1 : 0);
    meters.counter(
        "kvorum.leader.changes",
        "How often this replica has found a leader",
        readings,
        r -> r.newest().raft().leaderChanges());
    meters.counter(
        "kvorum.elections",
        "Votes of the group, failed ones included",
        readings,
        r -> r.newest().raft().elections());
    new MemberGauges(readings, meters).register();
  }

  private void calls(Meters meters) {
    number(meters, "kvorum.writes.in.flight", "Writes not ended yet", s -> s.inFlight().writes());
    number(
        meters,
        "kvorum.writes.in.flight.limit",
        "How many writes may be in flight",
        s -> s.inFlight().maxWrites());
    counts(meters, readings, r -> r.newest().transactions(), Readings::lostLeases);
    lockWaiters(meters, readings.lockWaiters());
    for (ReadCounts.Way way : ReadCounts.Way.values()) {
      meters.counter(
          "kvorum.reads.confirmed",
          "Reads of the newest state, by how they were confirmed",
          Tags.of("way", way.name().toLowerCase(Locale.ROOT)),
          readings,
          r -> r.reads(way));
    }
    meters.counter(
        "kvorum.writes.delayed.seconds",
        "Time for which holders of read leases have held back commits",
        readings,
        Readings::delayedSeconds);
    number(meters, "kvorum.watches", "Open watches", s -> s.watches().open());
    meters.seconds(
        "kvorum.watches.delay",
        "Age of the oldest commit that the slowest watch has not delivered",
        readings.number(s -> s.watches().slowest().toMillis() / 1e3));
    meters.seconds(
        "kvorum.erasure.age",
        "Age of the time before which deleted data is in no file of the group's members",
        readings.number(s -> Math.max(0, -secondsUntil(s.erasedBefore()))));
    meters.seconds(
        "kvorum.snapshot.age",
        "Time since the oldest snapshot of the group was opened",
        readings.number(
            s -> s.oldestSnapshot().map(held -> held.open().toMillis() / 1e3).orElse(0.0)));
  }

  private void memory(Meters meters) {
    area(meters, "store", s -> s.memory().store(), s -> s.memory().maxStore());
    area(meters, "local", s -> s.memory().localStore(), s -> s.memory().maxLocalStore());
    area(meters, "writes", s -> s.inFlight().bytes(), s -> s.inFlight().maxBytes());
  }

  private void area(
      Meters meters,
      String area,
      Function<NodeStatistics, Number> used,
      Function<NodeStatistics, Number> most) {
    Tags tags = Tags.of("area", area);
    bytes(meters, "kvorum.memory.used", "Used parts of the memory budget", tags, used);
    bytes(meters, "kvorum.memory.max", "Parts of the memory budget", tags, most);
  }

  private void disk(Meters meters) {
    String used = "kvorum.disk.used";
    String files = "Files of the replica; checkpoints share many with the store";
    bytes(meters, used, files, Tags.of("kind", "log"), s -> s.disk().log());
    bytes(meters, used, files, Tags.of("kind", "checkpoints"), s -> s.disk().checkpoints());
    bytes(meters, used, files, Tags.of("kind", "store"), s -> s.disk().store());
    bytes(meters, "kvorum.disk.free", "Free space on the disk", Tags.empty(), s -> s.disk().free());
    bytes(
        meters,
        "kvorum.disk.reserve",
        "Free space below which writes are refused",
        Tags.empty(),
        s -> s.disk().reserve());
    meters.counter(
        "kvorum.cache.misses",
        "Lookups and seeks that have missed the block cache",
        readings,
        r -> r.diskReads().cacheMisses());
    meters.counter(
        "kvorum.apply.read.wait.seconds",
        "Time for which applying the log has waited for reads of the disk",
        readings,
        r -> r.diskReads().applyWaitNanos() / 1e9);
  }

  private void number(
      Meters meters, String name, String description, Function<NodeStatistics, Number> value) {
    meters.gauge(name, description, readings.number(value));
  }

  private void bytes(
      Meters meters,
      String name,
      String description,
      Tags tags,
      Function<NodeStatistics, Number> value) {
    meters.gauge(name, description, BYTES, tags, readings.number(value));
  }

  private void placement(Meters meters) {
    count(
        meters,
        "kvorum.cluster.nodes.silent",
        "Nodes that do not answer",
        status -> status.nodes().stream().filter(node -> !node.isUp()).count());
    count(
        meters,
        "kvorum.cluster.nodes.needed",
        "Nodes that cannot be stopped now",
        status -> status.nodes().stream().filter(node -> !status.canStop(node.id())).count());
    count(
        meters,
        "kvorum.cluster.groups.lacking",
        "Groups that lack replicas",
        status -> status.groups().stream().filter(group -> group.lacking() > 0).count());
    count(
        meters,
        "kvorum.cluster.nodes.drained",
        "Nodes that get no replicas",
        status -> status.nodes().stream().filter(ClusterStatus.Node::isDrained).count());
    count(
        meters,
        "kvorum.placement.copies",
        "Copies of groups that are under way",
        status -> status.groups().stream().filter(group -> group.incoming().isPresent()).count());
    count(
        meters,
        "kvorum.placement.paused",
        "Whether the placement loop is paused",
        status -> status.isPaused() ? 1L : 0L);
    for (String kind : readings.steps().keySet()) {
      meters.counter(
          "kvorum.placement.steps",
          "Steps of the placement loop on this node",
          Tags.of("kind", kind),
          readings,
          r -> r.steps().getOrDefault(kind, 0L));
    }
  }

  private void count(
      Meters meters, String name, String description, Function<ClusterStatus, Long> count) {
    meters.gauge(name, description, readings.cluster(count));
  }
}
