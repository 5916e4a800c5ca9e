// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.diagnosis;

import io.kvorum.api.DiskError;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.text.CommandText;
import io.kvorum.api.internal.text.KeyText;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.backup.BackupStatus;
import io.kvorum.raft.internal.backup.BackupAge;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.cluster.placement.Layout;
import io.kvorum.raft.internal.cluster.shard.Sharding;
import io.kvorum.raft.internal.net.protocol.NodeProto.FindingsProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.FindingsProto.Finding;
import io.kvorum.raft.internal.net.protocol.NodeProto.SizeProto;
import io.kvorum.raft.internal.node.Replicas;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.node.replica.ReplicaState;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.runtime.Deadline;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Examines this node, and the data of its groups. Thread-safe. */
public final class NodeFindings {

  /** For all groups together. */
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private static final Duration CERTIFICATE_NOTICE = Duration.ofDays(14);
  private static final Duration GROWTH_WINDOW = Duration.ofMinutes(1);
  private static final long GROWTH_BYTES = 1_000_000;
  private static final int GROWTH_SAMPLES = 8;
  private static final double MIN_APPLY_WAIT = 0.3;
  private static final int MIN_LAPSES = 3;
  private static final int MAX_OF_GROUP = 3;
  private static final int MAX_FINDINGS = 100;

  private final NodeContext context;
  private final Replicas replicas;
  private final Sharding sharding;
  private final Supplier<Optional<FindingsProto.Backups>> backups;

  private final SharedRun<FindingsProto> forOthers = new SharedRun<>(() -> find(leader -> false));

  /**
   * @param backups how this node's continuous backups do
   */
  public NodeFindings(
      Replicas replicas,
      Sharding sharding,
      BackupAge ofFirst,
      Supplier<Optional<BackupStatus>> backups) {
    this.context = replicas.first().context();
    this.replicas = replicas;
    this.sharding = sharding;
    this.backups = () -> backups.get().map(status -> BackupFindings.describe(status, ofFirst));
  }

  /** The findings of this node and of the groups that it leads. */
  public FindingsProto forOthers() {
    return forOthers.get();
  }

  /**
   * The findings of this node and of the groups that it leads.
   *
   * @param standsInFor the other leaders whose groups are examined here too, if they have a replica
   *     here
   */
  FindingsProto find(Predicate<String> standsInFor) {
    Deadline deadline = context.scheduler().deadline(TIMEOUT);
    SortedMap<String, Replica> running = running();
    List<Finding> found = new ArrayList<>();
    failedBlobs().ifPresent(found::add);
    slowDisk(running.values()).ifPresent(found::add);
    coldReads(running).ifPresent(found::add);
    certificate().ifPresent(found::add);
    lostReadLease(running).ifPresent(found::add);
    running.forEach((name, replica) -> {
      found.addAll(hotKeys(name, replica));
      if (replica.leader().filter(standsInFor.or(context.id()::equals)).isPresent()) {
        found.addAll(orWhyNot("growth" + where(name), () -> growth(name, replica, deadline)));
        if (!name.equals(Layout.FIRST) && !sharding.knownGroups().contains(name)) {
          found.addAll(locks(replica::kv, where(name), List.of("--group", name), deadline));
        }
      }
    });
    FindingsProto.Builder all = FindingsProto.newBuilder();
    found.stream()
        .sorted(Comparator.comparingInt(Finding::getRank))
        .limit(MAX_FINDINGS)
        .forEach(all::addFindings);
    backups.get().ifPresent(all::setBackups);
    return all.build();
  }

  private SortedMap<String, Replica> running() {
    SortedMap<String, Replica> running = new TreeMap<>(Map.of(Layout.FIRST, replicas.first()));
    replicas
        .additional()
        .forEach((name, own) -> own.running().ifPresent(r -> running.put(name, r)));
    return running;
  }

  /** How a group that this node leads could write faster. That is no problem. */
  Optional<String> advice() {
    return running().entrySet().stream()
        .filter(each -> each.getValue().server().isElected())
        .flatMap(each -> advice(each.getKey(), each.getValue().state()).stream())
        .findFirst();
  }

  private Optional<String> advice(String group, ReplicaState leader) {
    try {
      return SyncModeAdvice.of(
          context.id() + where(group),
          leader.store().syncMode(),
          leader.observation().entries().all(),
          leader.observation().fsyncs().median());
    } catch (KvException | IllegalStateException stopped) {
      return Optional.empty(); // its store has closed or failed meanwhile
    }
  }

  /** The stuck locks of the stores that every node can read, wherever their keys are. */
  List<Finding> sharedLocks() {
    Deadline deadline = context.scheduler().deadline(TIMEOUT);
    List<Finding> found = new ArrayList<>(locks(sharding::nodeKv, "", List.of(), deadline));
    if (!sharding.isSharded() && !sharding.knownGroups().isEmpty()) {
      found.addAll(locks(sharding::kv, " in the sharded store", List.of("--sharded"), deadline));
    }
    return found;
  }

  private List<Finding> locks(
      Supplier<ReplicatedKv> kv, String where, List<String> store, Deadline deadline) {
    long now = replicas.first().state().clock().millis();
    return orWhyNot("locks" + where, () -> StuckLocks.find(kv.get(), where, store, now, deadline));
  }

  /* A replica may close, or get a copy of its store, while it is read. */
  private List<Finding> orWhyNot(String what, Supplier<List<Finding>> examination) {
    try {
      return examination.get();
    } catch (KvException | IllegalStateException e) {
      return List.of(
          Topic.NOT_EXAMINED.finding(
              "%s could not examine the %s: %s. Ask again.",
              context.id(), what, DiskError.reason(e)));
    }
  }

  private static String where(String group) {
    return group.equals(Layout.FIRST) ? "" : " in group " + group;
  }

  private Optional<Finding> failedBlobs() {
    return context
        .blobs()
        .store()
        .failure()
        .map(why ->
            Topic.FAILED_BLOBS.finding(
                "%s cannot store large values: an fsync of their folder has failed: %s. Check"
                    + " the disk, and restart the node.",
                context.id(), DiskError.reason(why)));
  }

  private Optional<Finding> slowDisk(Collection<Replica> running) {
    boolean leads = running.stream().anyMatch(replica -> replica.server().isElected());
    return running.stream()
        .flatMap(replica -> replica.state().observation().fsyncs().slowMedian().stream())
        .max(Comparator.naturalOrder())
        .map(median ->
            Topic.SLOW_DISK.finding(
                "The disk of %s is slow: an fsync takes %s. %s",
                context.id(),
                Amounts.time(median),
                leads
                    ? "It is a leader, so writes wait for it. Check the disk, or restart the"
                        + " node to move the leadership."
                    : "Writes wait for it when another node is away. Check the disk."));
  }

  private Optional<Finding> coldReads(SortedMap<String, Replica> running) {
    return running.entrySet().stream()
        .map(each ->
            Map.entry(
                each.getKey(), each.getValue().kv().internals().diskReads().recentApplyWait()))
        .max(Map.Entry.comparingByValue())
        .filter(most -> most.getValue() >= MIN_APPLY_WAIT)
        .map(most ->
            Topic.COLD_READS.finding(
                "Reads of the disk hold up writes on %s%s: it has waited for them for %s %% of"
                    + " the last 10 s. The keys in use do not fit its caches. After a start,"
                    + " this is expected. Otherwise, give it more memory or a faster disk.",
                context.id(), where(most.getKey()), Math.round(100 * most.getValue())));
  }

  private Optional<Finding> lostReadLease(SortedMap<String, Replica> running) {
    return running.entrySet().stream()
        .map(each -> Map.entry(each.getKey(), each.getValue().leaseLapses()))
        .max(Map.Entry.comparingByValue())
        .filter(most -> most.getValue() >= MIN_LAPSES)
        .map(most ->
            Topic.READ_LEASE.finding(
                "%s keeps losing its read lease%s: it has lately held up writes %s times. Its reads ask"
                    + " the leader meanwhile. Check its pauses, disk and network, or turn its local"
                    + " reads off.",
                context.id(), where(most.getKey()), Amounts.count(most.getValue())));
  }

  private Optional<Finding> certificate() {
    Instant soon = context.scheduler().now().plus(CERTIFICATE_NOTICE);
    return context
        .settings()
        .transport()
        .expires()
        .filter(soon::isAfter)
        .map(end ->
            Topic.CERTIFICATE.finding(
                "The certificate of %s ends at %s. Renew it; no restart is needed.",
                context.id(), end));
  }

  private static List<Finding> hotKeys(String group, Replica replica) {
    return replica.hotKeys().hottest().stream()
        .limit(MAX_OF_GROUP)
        .map(hot ->
            Topic.HOT_KEY.finding(
                "The key %s%s is hot: in the last minute it had %s conflicts, and for %s a queue"
                    + " of transactions, which waited up to %s. Shorten these transactions,"
                    + " spread the value over several keys, or use a counter or an update.",
                KeyText.of(hot.key().toByteArray()),
                where(group),
                Amounts.count(hot.conflicts()),
                Amounts.time(Duration.ofNanos(hot.turnNanos())),
                Amounts.time(Duration.ofNanos(hot.longestWaitNanos()))))
        .toList();
  }

  /* The watermark must not reach the beginning of the window while it is read. */
  private List<Finding> growth(String group, Replica replica, Deadline deadline) {
    GroupClient local = replica.router().group();
    long window = Math.min(GROWTH_WINDOW.toMillis(), context.settings().retention().toMillis() / 2);
    long to = local.lastCommitTs();
    long from = Math.max(LogTime.ofMillis(local.millis() - window), local.store().minRetainedTs());
    if (from >= to) {
      return List.of();
    }
    PrefixSizes sizes = new PrefixSizes(local.store(), local::fileBytes, to, deadline);
    return Growth.between(local.store(), from, to, deadline).stream()
        .filter(growth -> growth.bytes() >= GROWTH_BYTES)
        .limit(MAX_OF_GROUP)
        .flatMap(growth -> judge(group, growth, Duration.ofMillis(window), sizes).stream())
        .toList();
  }

  /* Most maps grow. It is a problem if the map doubles in a day, or fills the disk in a week. */
  private Optional<Finding> judge(String group, Growth growth, Duration window, PrefixSizes sizes) {
    byte[] prefix = growth.prefix().toByteArray();
    SizeProto.Builder size = sizes.measure(KeyRange.prefix(prefix), GROWTH_SAMPLES);
    long bytes = Math.min(growth.bytes(), size.getBytes());
    long perDay = bytes * Duration.ofDays(1).dividedBy(window);
    long free = context.reserve().freeBytes();
    if (bytes < GROWTH_BYTES || (perDay < size.getBytes() && perDay < free / 7)) {
      return Optional.empty();
    }
    return Optional.of(
        Topic.GROWTH.finding(
            "%s%s grows fast: by %s %s keys and %s in the last %s, to %s keys and %s. That makes"
                + " %s a day, and %s has %s free. After an import or an undo, this is expected."
                + " Otherwise, check that old entries are deleted or expire,"
                + " and look at all prefixes %s.",
            prefix.length == 0 ? "The store" : "The prefix " + KeyText.of(prefix),
            where(group),
            growth.isPart() ? "at least" : "about",
            Amounts.count(Math.min(growth.keys(), size.getKeys())),
            Amounts.bytes(bytes),
            Amounts.time(window),
            Amounts.count(size.getKeys()),
            Amounts.bytes(size.getBytes()),
            Amounts.bytes(perDay),
            context.id(),
            Amounts.bytes(free),
            sizesCommand(group)));
  }

  private String sizesCommand(String group) {
    if (sharding.knownGroups().contains(group)) {
      return CommandText.of(List.of("sizes", "--sharded"));
    }
    return CommandText.of(
        group.equals(Layout.FIRST) ? List.of("sizes") : List.of("sizes", "--group", group));
  }
}
