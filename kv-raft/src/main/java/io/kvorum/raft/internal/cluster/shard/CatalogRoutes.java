// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyLockedException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.RequestId;
import io.kvorum.api.RequestOutcome;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.CachedReader;
import io.kvorum.raft.internal.client.OneRange;
import io.kvorum.raft.internal.client.RouteSource;
import io.kvorum.raft.internal.client.Router;
import io.kvorum.raft.internal.client.Routing;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.client.remote.RemoteGroup;
import io.kvorum.raft.internal.cluster.shard.reads.WatchedShards;
import io.kvorum.raft.internal.cluster.shard.routes.Catalog;
import io.kvorum.raft.internal.cluster.shard.routes.GroupIds;
import io.kvorum.raft.internal.cluster.shard.routes.NewerRoutes;
import io.kvorum.raft.internal.cluster.shard.routes.OwnedRanges;
import io.kvorum.raft.internal.cluster.shard.routes.RouteTable;
import io.kvorum.raft.internal.group.watch.ShardingWatch;
import io.kvorum.raft.internal.group.watch.Subscriptions;
import io.kvorum.raft.internal.group.watch.WatchedGroups;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The routes of a store as its catalog has them, for a node or a client. The store of the first
 * group is one range until that group is told its ranges: the catalog is there by then, and no key
 * has left. A node finds that moment in its own replica, and tells its clients with each result.
 * Thread-safe.
 */
public final class CatalogRoutes implements RouteSource, ShardingWatch.Routes {

  private static final Duration BACKGROUND = Duration.ofSeconds(5);

  private final Shards shards;
  private final Catalog catalog;
  private final GroupClient first;
  private final OneRange unsharded;
  private final Subscriptions subscriptions;
  private final Router router;

  /** Completes when this process has heard that the catalog counts. */
  private final CompletableFuture<Boolean> heard;

  private final Set<CompletableFuture<Long>> idleWatches = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean refreshing = new AtomicBoolean();
  private volatile long unshardedUpTo = -1;

  /**
   * @param first the router of the first group alone
   * @param isOfFirst whether these are the routes of the first group's store; if not, the catalog
   *     counts from the start
   */
  CatalogRoutes(Shards shards, Router first, Subscriptions subscriptions, boolean isOfFirst) {
    this.shards = shards;
    this.catalog = shards.catalog();
    this.first = first.group();
    this.unsharded = first.oneRange();
    this.subscriptions = subscriptions;
    this.router = first.following(this, isOfFirst);
    this.heard =
        !isOfFirst
            ? CompletableFuture.completedFuture(true)
            : first.group() instanceof RemoteGroup remote
                ? remote.routes().sharded()
                : new CompletableFuture<>();
    CompletableFuture<Void> _ = heard.thenRun(() -> idleWatches.forEach(wait -> wait.complete(0L)));
  }

  /**
   * The routes of the first group's store, for a process without replicas. Sends no request.
   *
   * @param groups creates the client of an additional group; the caller closes these clients
   * @param numbers the first half of the id of the Raft group with a name
   */
  public static CatalogRoutes ofClient(
      Router first,
      Function<String, RemoteGroup> groups,
      ToLongFunction<String> numbers,
      Subscriptions subscriptions) {
    Catalog catalog = new Catalog(first.group(), null, first.threads().background());
    Shards shards =
        new Shards(first, catalog, name -> Optional.empty(), groups, numbers, subscriptions);
    return new CatalogRoutes(shards, first, subscriptions, true);
  }

  /** Refuses further commits over several groups, and waits a second at most for the open ones. */
  public void finishCommits() {
    var _ = Waiting.untilDone(shards.openCommits().close(), 1, shards.scheduler());
  }

  /** The router that follows these routes. */
  public Router router() {
    return router;
  }

  /**
   * The router of the groups that have routes. It is {@link #router} if the first group is among
   * them.
   *
   * @throws UnavailableException if no routes are defined
   */
  public Router ofAllGroups(Deadline deadline) {
    return awaitTable(deadline).hasFirst() ? router : shards.router();
  }

  private RouteTable awaitTable(Deadline deadline) {
    if (catalog.knownVersion() == 0) {
      Object _ = Waiting.until(deadline, catalog.above(0, deadline), UnavailableException::new);
    }
    return shards.table();
  }

  // ---- the version in use --------------------------------------------------------------------

  @Override
  public Routing current() {
    return followsCatalog() ? new TableRouting(shards, shards.table()) : unsharded;
  }

  /* A client hears of the routes before it has read them. */
  private boolean followsCatalog() {
    return heard.isDone() && (catalog.knownVersion() != 0 || first.isLocal());
  }

  @Override
  public boolean isOutdated(Routing used) {
    return used == unsharded && heard.isDone();
  }

  @Override
  public boolean isOutdatedAfterRead(Routing used) {
    return used == unsharded && isSharded(0);
  }

  @Override
  public CompletableFuture<Boolean> findOutdatedAfterRead(Routing used) {
    return used == unsharded ? findSharded(0) : CompletableFuture.completedFuture(false);
  }

  @Override
  public boolean isSharded(long seenTs) {
    return isSharded(seenTs, first.store());
  }

  private CompletableFuture<Boolean> findSharded(long seenTs) {
    return CachedReader.read(
        first.store(), shards.threads().readers(), store -> isSharded(seenTs, store));
  }

  /* A node asks its store at most once for each state that is read. */
  private boolean isSharded(long seenTs, StoreReader store) {
    if (heard.isDone() || !first.isLocal()) {
      return heard.isDone();
    }
    long applied = first.lastCommitTs(); // before the check
    if (Math.max(applied, seenTs) <= unshardedUpTo) {
      return false;
    }
    if (OwnedRanges.stamp(store) != 0
        && catalog.load(store).filter(RouteTable::hasFirst).isPresent()) {
      heard.complete(true);
      return true;
    }
    unshardedUpTo = applied;
    return false;
  }

  /** Adds the news of the routes to a result of the first group, for clients. */
  CompletableFuture<ResultProto> mark(ResultProto result) {
    if (result.getFactsCount() > 0) { // a replica reports even if its store has failed
      return CompletableFuture.completedFuture(
          result.toBuilder()
              .setSpread(heard.isDone())
              .setRoutesVersion(catalog.knownVersion())
              .build());
    }
    return findSharded(result.getTimestamp())
        .thenApply(isSharded -> isSharded ? result.toBuilder().setSpread(true).build() : result);
  }

  // ---- newer versions ------------------------------------------------------------------------

  /* A lock in a store of one range is a sign of routes. Over several groups it is normal. */
  @Override
  public CompletableFuture<?> awaitRetry(
      Routing used, Throwable refusal, int retries, Deadline deadline) {
    boolean isLock = refusal instanceof KeyLockedException;
    if (used instanceof TableRouting routing) {
      return isLock
          ? CompletableFuture.failedFuture(refusal)
          : NewerRoutes.find(shards, routing.table(), retries, deadline, refusal);
    }
    return learnOfSharding(deadline)
        .exceptionallyCompose(error -> CompletableFuture.failedFuture(isLock ? refusal : error))
        .thenCompose(isSharded ->
            isSharded
                ? CompletableFuture.completedFuture(true)
                : CompletableFuture.failedFuture(refusal));
  }

  /* Whether the store is sharded, linearizable. If so, the catalog is known here afterwards. */
  private CompletableFuture<Boolean> learnOfSharding(Deadline deadline) {
    CompletableFuture<?> newest =
        heard.isDone()
            ? heard
            : CompletableFuture.completedFuture(first)
                .thenCompose(group -> group.timestamps().newest(deadline));
    return newest
        .thenCompose(ts -> findSharded(0))
        .thenCompose(isSharded ->
            isSharded
                ? catalog.above(0, deadline).thenApply(Optional::isPresent)
                : CompletableFuture.completedFuture(false));
  }

  /** Reads the catalog in the background, if this process knows an older version than this one. */
  public void follow(long version) {
    if (catalog.knownVersion() != 0 && version > catalog.knownVersion()) {
      refresh(catalog::newest);
    }
  }

  @Override
  public void refresh() {
    refresh(followsCatalog() ? catalog::newest : this::learnOfSharding);
  }

  /* After a failure, the next sign of a change asks again. */
  private void refresh(Function<Deadline, CompletableFuture<?>> question) {
    if (refreshing.compareAndSet(false, true)) {
      CompletableFuture<?> _ =
          CompletableFuture.completedFuture(shards.scheduler().deadline(BACKGROUND))
              .thenCompose(question::apply)
              .whenComplete((answer, error) -> refreshing.set(false));
    }
  }

  // ---- outcomes and watches ------------------------------------------------------------------

  /* An id that names no group belongs to a write to the first group alone. */
  @Override
  public CompletableFuture<RequestOutcome> outcomeOf(RequestId id, Deadline deadline) {
    int ordinal = GroupIds.ordinal(id);
    if (ordinal < 0 && this != shards.routes()) {
      return unsharded.outcomeOf(id, deadline);
    }
    // A client that knows the catalog needs no answer of the first group.
    CompletableFuture<Boolean> known = followsCatalog() ? heard : learnOfSharding(deadline);
    return known.thenCompose(isSharded ->
        !isSharded
            ? unsharded.outcomeOf(id, deadline)
            : shards
                .find(ordinal, deadline)
                .thenCompose(shard ->
                    shard.isEmpty()
                        ? CompletableFuture.completedFuture(new RequestOutcome.Forgotten())
                        : shard
                            .get()
                            .access()
                            .outcomes()
                            .outcomeOf(GroupIds.inGroup(id), deadline)));
  }

  @Override
  public Flow.Publisher<CommitEvent> watch(
      KeyRange range, long afterTs, @Nullable Duration progressEvery) {
    return subscriber -> {
      Objects.requireNonNull(subscriber, "subscriber");
      if (followsCatalog()) {
        subscriptions
            .publisher(() -> groups(range), range, afterTs, progressEvery)
            .subscribe(subscriber);
      } else {
        unsharded
            .watch(range, afterTs, progressEvery)
            .subscribe(new ShardingWatch(subscriber, range, this));
      }
    };
  }

  @Override
  @SuppressWarnings("CollectionUndefinedEquality") // by identity
  public void wakeWhenSharded(CompletableFuture<Long> wait) {
    if (!wait.isDone()) {
      idleWatches.add(wait);
      CompletableFuture<Long> _ = wait.whenComplete((ts, error) -> idleWatches.remove(wait));
      if (heard.isDone()) {
        wait.complete(0L);
      }
    }
  }

  @Override
  public long shardedAt() {
    return awaitTable(shards.scheduler().deadline(BACKGROUND)).notes().shardedAt();
  }

  @Override
  public WatchedGroups groups(KeyRange range) {
    var _ = awaitTable(shards.scheduler().deadline(BACKGROUND));
    return new WatchedShards(shards, shards.pushes(), shards.watches(), range);
  }
}
