// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard;

import io.kvorum.api.ReadOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.internal.client.Router;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.client.group.GroupReads;
import io.kvorum.raft.internal.client.remote.RemoteGroup;
import io.kvorum.raft.internal.cluster.shard.commits.LockResolver;
import io.kvorum.raft.internal.cluster.shard.commits.OpenCommits;
import io.kvorum.raft.internal.cluster.shard.commits.TransactionRecovery;
import io.kvorum.raft.internal.cluster.shard.reads.GlobalTimestamps;
import io.kvorum.raft.internal.cluster.shard.reads.ShardTimestamps;
import io.kvorum.raft.internal.cluster.shard.reads.Snapshots;
import io.kvorum.raft.internal.cluster.shard.reads.TimestampPush;
import io.kvorum.raft.internal.cluster.shard.reads.WaitingWatches;
import io.kvorum.raft.internal.cluster.shard.routes.Catalog;
import io.kvorum.raft.internal.cluster.shard.routes.OwnedRanges;
import io.kvorum.raft.internal.cluster.shard.routes.RouteTable;
import io.kvorum.raft.internal.cluster.shard.routes.Shard;
import io.kvorum.raft.internal.cluster.shard.routes.ShardDirectory;
import io.kvorum.raft.internal.group.health.Counts;
import io.kvorum.raft.internal.group.read.TimestampSource;
import io.kvorum.raft.internal.group.watch.Subscriptions;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.runtime.CallThreads;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** The groups that hold the keys together, as this node reaches them. Thread-safe. */
final class Shards implements ShardDirectory, AutoCloseable {

  /** A group that takes longer to report its newest timestamp may be lost. */
  private static final long SILENT_MILLIS = 250;

  private final Router first;
  private final Catalog catalog;
  private final Function<String, Optional<GroupClient>> replicas;
  private final Function<String, RemoteGroup> elsewhere;
  private final ToLongFunction<String> numbers;
  private final LockResolver lockResolver;
  private final OpenCommits openCommits = new OpenCommits();
  private final WaitingWatches watches = new WaitingWatches();
  private final TransactionRecovery recovery;
  private final Scheduler scheduler;
  private final Counts counts;
  private final CallThreads threads;
  private final DistributedBackend backend;
  private final CatalogRoutes routes;
  private final Map<String, Shard> known = new ConcurrentHashMap<>();

  /* The mutex opens each group once. A ConcurrentHashMap must not compute for as long as a dial. */
  private final Map<String, RemoteGroup> far = new ConcurrentSkipListMap<>();
  private final Object opening = new Object();
  private final TimestampSource globalTimestamps;
  private final Snapshots snapshots;
  private final TimestampPush pushes;
  private volatile boolean closed;

  /**
   * @param first the group that holds the catalog
   * @param replicas this node's replica of a group; empty if the node has no working replica
   * @param elsewhere the client of a group of other nodes
   * @param numbers the number by which the id of a transaction names a group
   */
  Shards(
      Router first,
      Catalog catalog,
      Function<String, Optional<GroupClient>> replicas,
      Function<String, RemoteGroup> elsewhere,
      ToLongFunction<String> numbers,
      Subscriptions subscriptions) {
    this.catalog = catalog;
    this.first = first;
    this.replicas =
        name -> name.equals(Sharding.FIRST) ? Optional.of(first.group()) : replicas.apply(name);
    this.elsewhere = elsewhere;
    this.numbers =
        name -> name.equals(Sharding.FIRST) ? first.group().number() : numbers.applyAsLong(name);
    this.scheduler = first.scheduler();
    this.counts = first.observation().counts();
    this.threads = first.threads();
    this.pushes = new TimestampPush(first.group().isLocal());
    this.lockResolver =
        new LockResolver(this::byNumber, this::all, catalog::newest, threads.background());
    this.recovery =
        new TransactionRecovery(this::byNumber, this::isRetired, lockResolver, first.scheduler());
    this.backend = new DistributedBackend(this);
    this.routes = new CatalogRoutes(this, first, subscriptions, false);
    this.globalTimestamps =
        new GlobalTimestamps(
            this::all, this::count, lockResolver, first.group().lifecycle(), scheduler);
    this.snapshots =
        new Snapshots(
            this,
            pushes,
            first.group() instanceof RemoteGroup nodes
                ? nodes.reads(ReadProto.Scope.ALL_SHARDS, (options, deadline) -> {}).timestamps()
                : null);
    scheduler.every(WaitingWatches.CHECK_NANOS, this::checkWatches);
  }

  private void checkWatches() {
    if (catalog.knownVersion() != 0) {
      watches.check(table(), this::isCurrent);
    }
  }

  private boolean isCurrent(Shard shard) {
    GroupClient used = shard.access();
    return replicas.apply(shard.name()).map(used::equals).orElse(!used.isLocal());
  }

  /** Finishes the transactions that dead nodes have left behind. */
  void sweep() {
    for (String group : table().notes().retired()) {
      known.remove(group);
      Optional.ofNullable(far.remove(group)).ifPresent(RemoteGroup::close);
    }
    Set<Long> silent = new HashSet<>();
    for (String group : table().groups()) {
      replicas.apply(group).ifPresent(own -> sweep(group, own, silent));
    }
  }

  private void sweep(String name, GroupClient group, Set<Long> silent) {
    try {
      recovery.sweep(group, silent);
    } catch (UnavailableException e) { // as when a checkpoint has replaced the store's content
      scheduler.reportStep(e);
    } catch (RuntimeException e) {
      if (replicas.apply(name).isPresent()) { // else it has stopped, and the next leader sweeps
        scheduler.report(e);
      }
    }
  }

  @Override
  public RouteTable table() {
    return catalog
        .known()
        .orElseThrow(() ->
            new UnavailableException("no routes are defined: no group holds the keys yet", null));
  }

  @Override
  public GroupClient first() {
    return first.group();
  }

  @Override
  public Catalog catalog() {
    return catalog;
  }

  private CompletableFuture<Integer> count(Deadline deadline) {
    return catalog.newest(deadline).thenApply(table -> table.orElseThrow().groups().size());
  }

  @Override
  public Shard get(String name) {
    GroupClient access = access(name);
    Shard shard = known.get(name);
    if (shard == null || !shard.access().equals(access)) {
      shard = shard(name, access);
      if (shard.ordinal() >= 0) {
        known.put(name, shard);
      }
    }
    return shard;
  }

  private GroupClient access(String name) {
    Optional<GroupClient> own = replicas.apply(name);
    return own.isPresent() ? own.get() : far(name);
  }

  /** A group as its replicas on other nodes answer. */
  RemoteGroup far(String name) {
    RemoteGroup group = far.get(name);
    if (group == null) {
      synchronized (opening) {
        group = far.computeIfAbsent(name, elsewhere);
      }
    }
    if (closed) { // a node's own replicas close later, and their calls then come here
      group.close();
    }
    return group;
  }

  private Shard shard(String name, GroupClient access) {
    int ordinal = catalog.known().map(table -> table.ordinalOf(name)).orElse(-1);
    OwnedRanges held = new OwnedRanges(access.store());
    return new Shard(
        name, ordinal, access, held, reads(access, held), reads(access, null), scheduler, counts);
  }

  /* With owned ranges, the reads of other keys are refused. */
  private GroupReads reads(GroupClient group, @Nullable OwnedRanges owned) {
    if (group instanceof RemoteGroup remote) {
      return remote.reads(
          owned == null ? ReadProto.Scope.FORMER_SHARD : ReadProto.Scope.SHARD,
          (options, deadline) -> letTimePass(group, options, deadline));
    }
    return group
        .reads()
        .with(
            new ShardTimestamps(
                group,
                owned,
                lockResolver,
                (ts, deadline) -> follow(group, ts, deadline),
                threads.readers()));
  }

  /* The timestamp of a read may come from another group, while this group is idle. */
  private void letTimePass(GroupClient group, ReadOptions options, Deadline deadline) {
    long ts =
        options instanceof ReadOptions.At at
            ? at.timestamp()
            : options instanceof ReadOptions.AtLeast atLeast ? atLeast.commitTs() : 0;
    if (ts > group.lastCommitTs() && ts <= highestCommitTs()) {
      var _ = pushes.push(group, ts, deadline);
    }
  }

  /** A group by its place among the groups; empty if there is none. */
  Optional<Shard> get(int ordinal) {
    List<String> names = table().names();
    return ordinal < 0 || ordinal >= names.size() || table().isRetired(names.get(ordinal))
        ? Optional.empty()
        : Optional.of(get(names.get(ordinal)));
  }

  /**
   * Finds a group by its ordinal. An unknown group may have joined the store since this node last
   * read the catalog.
   */
  CompletableFuture<Optional<Shard>> find(int ordinal, Deadline deadline) {
    Optional<Shard> known = get(ordinal);
    return known.isPresent() || ordinal < 0
        ? CompletableFuture.completedFuture(known)
        : catalog.newest(deadline).thenApplyAsync(newest -> get(ordinal), threads.background());
  }

  @Override
  public List<Shard> all() {
    return table().groups().stream().map(this::get).toList();
  }

  private boolean isRetired(long number) {
    return table().notes().retired().stream().anyMatch(name -> numbers.applyAsLong(name) == number);
  }

  private Optional<GroupClient> byNumber(long number) {
    return table().groups().stream()
        .filter(name -> numbers.applyAsLong(name) == number)
        .findFirst()
        .map(this::access);
  }

  private CompletableFuture<?> follow(GroupClient group, long ts, Deadline deadline) {
    return whenAnyHas(ts, group, deadline).thenCompose(found -> pushes.push(group, ts, deadline));
  }

  /*
   * This node may not have heard of a commit of another group yet, so it asks all groups. A silent
   * group may have that commit. Then it is enough that the timestamp is over by the follower's own
   * clock.
   */
  private CompletableFuture<Long> whenAnyHas(long ts, GroupClient follower, Deadline deadline) {
    CompletableFuture<Long> found = new CompletableFuture<>();
    if (ts <= highestCommitTs()) {
      found.complete(ts);
      return found;
    }
    List<CompletableFuture<Boolean>> answers = new ArrayList<>();
    for (String group : catalog.known().map(RouteTable::groups).orElse(List.of())) {
      answers.add(
          CompletableFuture.completedFuture(group)
              .thenComposeAsync(
                  name -> access(name).timestamps().newest(deadline), threads.background())
              .thenApply(newest -> newest >= ts && found.complete(ts)));
    }
    long over = LogTime.millisOf(ts) + 1 - follower.millis();
    if (over < deadline.remainingMillis()) {
      scheduler.later(
          TimeUnit.MILLISECONDS.toNanos(Math.max(over, SILENT_MILLIS)),
          () -> {
            // A log that is ahead of the clocks passes at half speed, and may not be there yet.
            if (LogTime.millisOf(ts) - follower.millis() <= SILENT_MILLIS
                && answers.stream()
                    .anyMatch(one -> !one.isDone() || one.isCompletedExceptionally())) {
              found.complete(ts);
            }
          });
    }
    return found;
  }

  /** The highest timestamp of any group that this node has heard of. */
  private long highestCommitTs() {
    return known.values().stream().mapToLong(Shard::lastCommitTs).max().orElse(0);
  }

  DistributedBackend backend() {
    return backend;
  }

  /** The routes of these groups, whether or not the first group is among them. */
  CatalogRoutes routes() {
    return routes;
  }

  Router router() {
    return routes.router();
  }

  TimestampPush pushes() {
    return pushes;
  }

  WaitingWatches watches() {
    return watches;
  }

  Snapshots snapshots() {
    return snapshots;
  }

  /** For backups. */
  TimestampSource globalTimestamps() {
    return globalTimestamps;
  }

  OpenCommits openCommits() {
    return openCommits;
  }

  @Override
  public Scheduler scheduler() {
    return scheduler;
  }

  @Override
  public CallThreads threads() {
    return threads;
  }

  @Override
  public void close() {
    closed = true;
    far.values().forEach(RemoteGroup::close);
  }
}
