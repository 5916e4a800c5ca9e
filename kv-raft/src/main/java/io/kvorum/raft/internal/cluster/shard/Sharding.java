// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard;

import io.kvorum.api.GroupExistsException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccStore;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.RoutedRange;
import io.kvorum.api.Routes;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.WriteConflictException;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.backup.LogSource;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.client.KvClient;
import io.kvorum.raft.internal.client.OneRange;
import io.kvorum.raft.internal.client.Router;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.client.remote.RemoteGroup;
import io.kvorum.raft.internal.cluster.placement.PlacementCatalog;
import io.kvorum.raft.internal.cluster.shard.commits.TransactionRecovery;
import io.kvorum.raft.internal.cluster.shard.moves.Balancing;
import io.kvorum.raft.internal.cluster.shard.moves.MigrationScheduler;
import io.kvorum.raft.internal.cluster.shard.moves.RangeTasks;
import io.kvorum.raft.internal.cluster.shard.moves.Retirement;
import io.kvorum.raft.internal.cluster.shard.moves.StrayKeys;
import io.kvorum.raft.internal.cluster.shard.routes.Catalog;
import io.kvorum.raft.internal.cluster.shard.routes.GroupForks;
import io.kvorum.raft.internal.cluster.shard.routes.GroupNotes;
import io.kvorum.raft.internal.cluster.shard.routes.RouteCopy;
import io.kvorum.raft.internal.cluster.shard.routes.RouteFormat;
import io.kvorum.raft.internal.cluster.shard.routes.RouteTable;
import io.kvorum.raft.internal.cluster.shard.routes.Shard;
import io.kvorum.raft.internal.group.read.TimestampSource;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.runtime.CallThreads;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.internal.runtime.Worker;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/** The store over several groups, as one node has it. Thread-safe. */
public final class Sharding {

  /** The name of the first group in routes. No additional group can have it. */
  public static final String FIRST = OneRange.FIRST;

  private static final long MOVING_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  private static final long ANSWER_MILLIS = 5_000;
  private static final long ELECTIONS_FOR_AN_ANSWER = 4;

  private final Replica first;
  private final RouteCopy copy;
  private final Catalog catalog;
  private final Function<String, Optional<GroupClient>> replicas;
  private final Shards shards;

  private final CatalogRoutes firstRoutes;
  private final KvClient nodeKv;
  private final RangeTasks tasks;
  private final MigrationScheduler migrations;

  private final Scheduler scheduler;
  private final CallThreads threads;
  private final Duration timeout;
  private volatile boolean started;
  private volatile boolean closed;

  /**
   * @param first this node's replica of its first group, which holds the catalog
   * @param directory of the node, for a copy of the catalog
   * @param opener opens a small store for that copy
   * @param replicas this node's replica of another group; empty if the node has no replica that can
   *     answer, and other nodes are to be asked
   * @param elsewhere the client of a group of other nodes
   * @param numbers the first half of the id of the Raft group with a name
   * @param timeout of each call
   */
  public Sharding(
      Replica first,
      Path directory,
      Function<Path, MvccStore> opener,
      Function<String, Optional<GroupClient>> replicas,
      Function<String, RemoteGroup> elsewhere,
      ToLongFunction<String> numbers,
      Scheduler scheduler,
      CallThreads threads,
      Duration timeout) {
    this.first = first;
    this.copy = new RouteCopy(directory.resolve("routes"), opener);
    this.catalog = new Catalog(first.router().group(), copy, threads.background());
    this.replicas = replicas;
    this.shards =
        new Shards(first.router(), catalog, replicas, elsewhere, numbers, first.watches());
    this.firstRoutes = new CatalogRoutes(shards, first.router(), first.watches(), true);
    this.nodeKv = firstRoutes.router().client(timeout);
    this.tasks = new RangeTasks(first.server().self(), shards, first.handle().links());
    this.migrations = new MigrationScheduler(first.server().self(), shards, tasks);
    this.scheduler = scheduler;
    this.threads = threads;
    this.timeout = timeout;
  }

  /** Has the node answer for the store; before its first group starts. */
  public void register() {
    tasks.register(first.dispatcher());
    var _ = firstRoutes.isSharded(0);
  }

  /**
   * Begins to finish the transactions that other nodes leave behind, and to carry out pending
   * moves.
   */
  public void start() {
    repeat(this::sweep); // apart: a poll waits for each group that is lost
    repeat(this::poll);
    started = true;
  }

  /** The log of the first group has replaced the catalog. Does not block. */
  public void catalogChanged() {
    if (started && !closed) {
      threads.background().execute(this::follow);
    }
  }

  /** The store of {@code node.kv()}: the first group, or all groups once that group has routes. */
  public KvClient nodeKv() {
    return nodeKv;
  }

  /** Whether the first group has routes. */
  public boolean isSharded() {
    return firstRoutes.isSharded(0);
  }

  /** Adds the routing facts for clients to a result of the first group. */
  public CompletableFuture<ResultProto> mark(ResultProto result) {
    return firstRoutes.mark(result);
  }

  /* A catalog that comes with a checkpoint raises no event; the next poll finds it. */
  private void follow() {
    var _ = firstRoutes.isSharded(0);
    if (catalog.load().filter(table -> !table.wanted().isEmpty()).isPresent()) {
      migrations.dispatch();
    }
  }

  /* The task may wait for other nodes; its next turn then comes later. */
  private void repeat(Runnable task) {
    Worker worker =
        threads.worker(() -> {
          try {
            task.run();
          } catch (IllegalStateException | UnavailableException e) {
            if (!closed) { // else the stores have closed under it
              throw e;
            }
          }
        });
    scheduler.every(TransactionRecovery.EVERY.toNanos(), worker::start);
  }

  private void sweep() {
    if (catalog.knownVersion() != 0) {
      shards.sweep();
    }
  }

  private void poll() {
    var _ = firstRoutes.isSharded(0);
    if (catalog.load().isPresent()) {
      migrations.poll();
    }
  }

  /** Ends the thread that moves ranges; another node goes on with them. */
  public void close() {
    closed = true;
    migrations.close();
    shards.close();
    copy.close();
  }

  /**
   * Finds the timestamps of reads of one group, for nodes and clients that have no replica of it.
   *
   * @throws UnavailableException if this node has no replica that can answer: if it asked other
   *     nodes for the timestamps, nodes could ask each other in a circle
   */
  public TimestampSource timestampsOf(String group, ReadProto.Scope scope) {
    if (!group.equals(FIRST) && replicas.apply(group).isEmpty()) {
      throw new UnavailableException(
          "replica " + first.server().self() + " of group " + group + " is not ready yet", null);
    }
    Shard shard = shards.get(group);
    return (scope == ReadProto.Scope.SHARD ? shard.reads() : shard.past()).timestamps();
  }

  /** Finds moments of the groups that hold a range, for clients. */
  public TimestampSource timestampsOfAll() {
    return shards.router();
  }

  /**
   * Whether a majority of a group's replicas answers, wherever they are. Waits long enough for an
   * election.
   */
  public boolean isAnswered(String group) {
    long elections = ELECTIONS_FOR_AN_ANSWER * first.server().electionMaxMillis();
    Deadline deadline = scheduler.deadline(Duration.ofMillis(Math.max(ANSWER_MILLIS, elections)));
    try {
      var _ = shards.get(group).access().timestamps().awaitNewest(deadline);
      return true;
    } catch (UnavailableException e) {
      return false;
    }
  }

  /** Whether a group has routes now. */
  public boolean isRouted(String group) {
    return catalog
        .awaitNewest(scheduler.deadline(timeout))
        .map(table -> table.groups().contains(group))
        .orElse(false);
  }

  /** The additional groups that have routes, as far as this node knows. Asks no other node. */
  public List<String> knownGroups() {
    return catalog.known().map(RouteTable::additionalGroups).orElse(List.of());
  }

  /**
   * The groups that hold a range, by the routes in a store of the first group; none without routes.
   */
  public static List<String> groupsOf(StoreReader first, KeyRange range) {
    return StateReads.routes(first).stream()
        .flatMap(stored ->
            RouteFormat.decode(stored.version(), stored.content()).routes().parts(range).stream())
        .map(Routes.Part::group)
        .distinct()
        .toList();
  }

  /** The additional groups that hold keys, by the routes in a store of the first group. */
  public static List<String> groupsWithKeys(StoreReader first) {
    return StateReads.routes(first).stream()
        .flatMap(stored ->
            RouteFormat.decode(stored.version(), stored.content()).routes().groups().stream())
        .filter(group -> !group.equals(FIRST))
        .toList();
  }

  /** Whether the routes in a store of the first group name additional groups. */
  public static boolean hasRoutedGroups(StoreReader first) {
    return StateReads.routes(first)
        .map(stored -> RouteFormat.decode(stored.version(), stored.content()))
        .filter(table -> !table.additionalGroups().isEmpty())
        .isPresent();
  }

  /** The routes as far as this node has applied them. Asks no other node. */
  public Optional<RouteTable> appliedRoutes() {
    return catalog.load();
  }

  /** Whether this node has seen any routes. Reads nothing. */
  public boolean knowsRoutes() {
    return catalog.knownVersion() != 0;
  }

  /** The routes, linearizable; empty while no routes are defined. */
  public Optional<Routes> routes() {
    return catalog.awaitNewest(scheduler.deadline(timeout)).map(RouteTable::routes);
  }

  /**
   * Defines the routes, once for all nodes.
   *
   * @throws GroupExistsException if other routes are defined, or were at first
   * @throws io.kvorum.api.InvalidArgumentException if a group has a key that the routes give to
   *     another group
   */
  public void define(Routes routes) {
    Deadline deadline = scheduler.deadline(timeout);
    boolean isNew = catalog.awaitNewest(deadline).isEmpty();
    if (isNew) {
      routes.groups().forEach(group -> StrayKeys.checkRoutes(shards.get(group), routes, deadline));
    }
    RouteTable table = RouteTable.first(routes);
    if (isNew && routes.groups().contains(FIRST)) {
      table = table.noting(GroupNotes.NONE.sharded(lastOfFirstAlone(deadline)));
    }
    try {
      table = catalog.replace(table, deadline);
    } catch (WriteConflictException e) {
      table = catalog.awaitNewest(deadline).orElseThrow();
      if (!table.first().equals(routes)) {
        throw new GroupExistsException(
            "cannot set the routes: other routes are already defined: " + table.first());
      }
    }
    migrations.holdFirst(table, deadline);
  }

  private long lastOfFirstAlone(Deadline deadline) {
    // The log of an idle group stands still.
    Reply _ =
        Waiting.until(
            deadline, first.urgently(new Request.Clock(0), deadline), UnavailableException::new);
    long ts = first.readTimestamps().awaitNewest(deadline);
    if (shards.get(FIRST).held().stamp() != 0 && catalog.load().isEmpty()) {
      throw new InvalidArgumentException(
          "cannot shard this store: it was restored from a partial backup (a single group of a"
              + " sharded store)");
    }
    return ts;
  }

  /** All groups as one store. */
  public ReplicatedKv kv() {
    Router router = firstRoutes.ofAllGroups(scheduler.deadline(timeout));
    return router == firstRoutes.router() ? nodeKv : router.client(timeout);
  }

  /**
   * See {@link io.kvorum.raft.KvGroups#balance}.
   *
   * @param leaders spreads the leaders first, and returns the problems that remain
   */
  public void balance(Duration maxWait, Function<Deadline, List<String>> leaders) {
    Deadline deadline = scheduler.deadline(maxWait);
    var _ = catalog.awaitNewest(deadline);
    new Balancing(shards, migrations, tasks, deadline).run(leaders.apply(deadline));
  }

  /** See {@link io.kvorum.raft.KvGroups#ranges}. */
  public List<RoutedRange> ranges() {
    Optional<RouteTable> table = catalog.awaitNewest(scheduler.deadline(timeout));
    Map<String, Optional<String>> leaders = new HashMap<>();
    return table.stream()
        .flatMap(known -> known.ranges().stream())
        .map(part ->
            new RoutedRange(
                part.keys(),
                part.group(),
                leaders.computeIfAbsent(part.group(), group -> shards.get(group).leader())))
        .toList();
  }

  /** The checkpoints and the log of a group on other nodes, for one backup. */
  public LogSource remoteLog(String group) {
    return shards.far(group).log();
  }

  /**
   * A moment that is the same in all groups with routes, and at which the routes matched the ranges
   * that the groups held. It is later than all earlier commits of the other groups.
   *
   * @param unrouted the other additional groups
   * @throws UnavailableException if there is none before the deadline
   */
  public RestorePoint restorePoint(Set<String> unrouted, Deadline deadline) {
    while (true) {
      Optional<RouteTable> before = catalog.awaitNewest(deadline);
      if (before.isEmpty() || !unrouted.isEmpty()) {
        long newest = 0;
        for (String name : unrouted) {
          newest = Math.max(newest, shards.get(name).access().timestamps().awaitNewest(deadline));
        }
        push(before.map(table -> table.groups().iterator().next()).orElse(FIRST), newest, deadline);
      }
      long firstTs = first.readTimestamps().awaitNewest(deadline);
      long ts = before.isEmpty() ? firstTs : shards.globalTimestamps().awaitNewest(deadline);
      unrouted.forEach(name -> push(name, ts, deadline));
      if (catalog
          .awaitNewest(deadline)
          .map(RouteTable::version)
          .equals(before.map(RouteTable::version))) {
        List<String> routed = before.map(RouteTable::additionalGroups).orElse(List.of());
        Set<String> groups = new TreeSet<>(unrouted);
        groups.addAll(routed);
        Set<String> apart = new TreeSet<>(unrouted);
        routed.forEach(apart::remove);
        return new RestorePoint(
            ts,
            before.filter(RouteTable::hasFirst).isPresent() ? ts : firstTs,
            groups,
            apart,
            Set.of());
      }
      scheduler.pause(MOVING_NANOS, "while moving keys");
    }
  }

  /* The log of an idle group also comes up to the present. */
  private void push(String group, long ts, Deadline deadline) {
    Boolean _ =
        Waiting.until(
            deadline,
            shards.pushes().push(shards.get(group).access(), ts, deadline),
            (why, cause) -> new UnavailableException("group " + group + ": " + why, cause));
  }

  /** See {@link io.kvorum.raft.KvGroups#underWay}. */
  public String underWay() {
    return catalog.awaitNewest(scheduler.deadline(timeout)).map(Sharding::underWay).orElse("");
  }

  private static String underWay(RouteTable table) {
    List<String> groups =
        table.wanted().stream()
            .filter(one -> !MigrationScheduler.isThere(table, one.keys(), table.nameOf(one.to())))
            .map(one -> table.nameOf(one.to()))
            .distinct()
            .toList();
    if (groups.isEmpty()) {
      return ""; // a move that is merely still noted is done
    }
    return "keys are moving to "
        + String.join(", ", groups)
        + (table.problem().isEmpty() ? "" : "; the last attempt failed: " + table.problem());
  }

  /** See {@link io.kvorum.raft.KvGroups#retire}. */
  public void retire(String group, Duration maxWait) {
    Deadline deadline = scheduler.deadline(maxWait);

    new Retirement(shards, group, deadline).run();
  }

  /** For groups that are recovered or restored alone. */
  public GroupForks forks() {
    return new GroupForks(catalog, first.state().store(), timeout, scheduler);
  }

  /** Whether a group is retired, as far as this node knows. Asks no other node. */
  public boolean isRetired(String group) {
    return catalog.known().filter(table -> table.isRetired(group)).isPresent();
  }

  /** Refuses the name of a retired group. */
  public void checkNotRetired(String group) {
    if (isRetired(group)) {
      throw Retirement.nameIsTaken(group);
    }
  }

  /** See {@link io.kvorum.raft.KvGroups#split}. */
  public void split(byte[] key) {
    migrations.split(key, scheduler.deadline(timeout));
  }

  /** Moves keys to a group, see {@link io.kvorum.raft.KvGroups#move}. */
  public void move(KeyRange keys, String group, Duration maxWait) {
    migrations.move(keys, group, scheduler.deadline(maxWait));
  }

  /** The catalog of placement, as far as this node knows. Asks no other node. */
  public PlacementCatalog knownPlacement() {
    return catalog.placement();
  }

  /** The catalog of placement, linearizable. */
  public PlacementCatalog placement(Deadline deadline) {
    var _ = catalog.awaitNewest(deadline);
    return catalog.placement();
  }

  /**
   * Replaces the catalog of placement that has this version.
   *
   * @throws WriteConflictException if it has been replaced meanwhile
   */
  public void replacePlacement(PlacementCatalog next, Deadline deadline) {
    catalog.replacePlacement(next, deadline);
  }
}
