// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.KeyLockedException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.LargeValue;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.time.SkippedTime;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.client.owners.OwnerRegister;
import io.kvorum.raft.internal.client.owners.OwnerSweep;
import io.kvorum.raft.internal.client.txn.StoreId;
import io.kvorum.raft.internal.group.health.Observation;
import io.kvorum.raft.internal.group.health.TimeObservers;
import io.kvorum.raft.internal.group.read.NarrowTimestamp;
import io.kvorum.raft.internal.group.read.TimestampSource;
import io.kvorum.raft.internal.net.protocol.ReadKind;
import io.kvorum.raft.internal.net.protocol.WrongShardException;
import io.kvorum.raft.internal.runtime.CallThreads;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. A call never asks for the routes first. It goes by the version that this
 * process knows, and is made again if that version was too old. A group's log refuses a write of
 * keys that it does not hold, and a group that has routes refuses such a read.
 *
 * A store that is not sharded has one range, and its reads ask the group for no such check. The
 * group gets its routes in its own log, before any key leaves it. So these reads count if the store
 * is still not sharded afterwards.
 */
/** Sends the calls of one store to the groups that hold their keys. Thread-safe. */
public final class Router implements TimestampSource {

  private final String owner;
  private final GroupClient group;
  private final Scheduler scheduler;
  private final CallThreads threads;
  private final Observation observation;
  private final SkippedTime skipped;
  private final OneRange oneRange;
  private final RouteSource routes;
  private final StoreId storeId;
  private final Transactions transactions;
  private final StoreLeases leases;
  private final HeldSnapshots snapshots;
  private final OwnerRegister owners;
  private final Map<OwnerCalls.Asked, CompletableFuture<Void>> admissions =
      new ConcurrentHashMap<>();

  /** For each register that this group keeps, the router that reaches all keys of its store. */
  private final Map<OwnerRegister, Router> stores;

  /**
   * The router of one group alone.
   *
   * @param owner names this process as the owner of leases
   */
  public Router(
      String owner,
      GroupClient group,
      StoreId storeId,
      Scheduler scheduler,
      CallThreads threads,
      Observation observation,
      SkippedTime skipped) {

    this.owner = owner;
    this.group = group;
    this.scheduler = scheduler;
    this.threads = threads;
    this.observation = observation;
    this.skipped = skipped;
    this.oneRange = new OneRange(group, threads, scheduler, observation.counts());
    this.routes = oneRange;
    this.snapshots = new HeldSnapshots(scheduler);
    this.owners = new OwnerRegister(group, true, scheduler);
    this.stores = new ConcurrentHashMap<>(Map.of(owners, this));
    this.storeId = storeId;
    this.transactions = new Transactions(this);
    this.leases = new StoreLeases(this);
  }

  private Router(Router alone, RouteSource routes, StoreId storeId) {
    this.owner = alone.owner;
    this.group = alone.group;
    this.scheduler = alone.scheduler;
    this.threads = alone.threads;
    this.observation = alone.observation;
    this.skipped = alone.skipped;
    this.oneRange = alone.oneRange;
    this.routes = routes;
    this.snapshots = alone.snapshots;
    this.owners =
        storeId == alone.storeId ? alone.owners : new OwnerRegister(group, false, scheduler);
    this.stores = alone.stores;
    this.storeId = storeId;
    this.transactions = new Transactions(this);
    this.leases = new StoreLeases(this);
  }

  /**
   * A router that follows the catalog in this group.
   *
   * @param isSameStore false if only additional groups hold the keys, so that this group stays a
   *     store of its own
   */
  public Router following(RouteSource catalog, boolean isSameStore) {
    Router router = new Router(this, catalog, isSameStore ? storeId : storeId.sharded());
    stores.put(router.owners, router);
    return router;
  }

  /** One {@link OwnerSweep} of each register that this group keeps. Waits for other groups. */
  public void sweepOwners(Duration notice, Duration timeout) {
    TimeObservers untimed = new TimeObservers(scheduler);
    stores.forEach((register, router) ->
        new OwnerSweep(register, new KvClient(router, threads, untimed, timeout, null), scheduler)
            .run(notice));
  }

  public KvClient client(Duration timeout) {
    return new KvClient(this, threads, observation.times(), timeout, null);
  }

  // ---- calls ---------------------------------------------------------------------------------

  /** Makes a call in this thread, and again while a group answers that its keys have moved. */
  <T extends @Nullable Object> T call(Deadline deadline, Function<Routing, T> call) {
    for (int retries = 0; ; retries++) {
      Routing routing = routes.current();
      try {
        return call.apply(routing);
      } catch (UnavailableException | KeyLockedException e) {
        if (!mayBeOfRoutes(e)) {
          throw e;
        }
        Object _ =
            Waiting.until(
                deadline,
                routes.awaitRetry(routing, e, retries, deadline),
                UnavailableException::new);
      }
    }
  }

  /**
   * The asynchronous form of {@link #call}. The first attempt begins before this method returns.
   */
  <T extends @Nullable Object> CompletableFuture<T> callAsync(
      Deadline deadline, Function<Routing, CompletableFuture<T>> call) {
    return callAsync(deadline, call, 0);
  }

  private <T extends @Nullable Object> CompletableFuture<T> callAsync(
      Deadline deadline, Function<Routing, CompletableFuture<T>> call, int retries) {
    Routing routing = routes.current();
    return call.apply(routing)
        .exceptionallyCompose(error ->
            mayBeOfRoutes(error)
                ? routes
                    .awaitRetry(routing, CompletionCause.of(error), retries, deadline)
                    .thenCompose(due -> callAsync(deadline, call, retries + 1))
                : CompletableFuture.failedFuture(error));
  }

  /* Only transactions over several groups lock keys. */
  private static boolean mayBeOfRoutes(Throwable error) {
    return WrongShardException.isReasonOf(error)
        || CompletionCause.of(error) instanceof KeyLockedException;
  }

  /** A {@link #call} that only reads. It closes a cursor or a stream that it drops. */
  <T extends @Nullable Object> T read(Deadline deadline, Function<Routing, T> read) {
    return call(
        deadline,
        routing -> {
          if (routes.isOutdated(routing)) {
            throw WrongShardException.forCaller();
          }
          try {
            return counted(routing, read.apply(routing));
          } catch (LargeValueException | ReadTimestampCompactedException e) {
            throw counted(routing, e); // of a value that may have moved, too
          }
        });
  }

  /** As {@link #read(Deadline, Function)}, with the options that the application has chosen. */
  <T extends @Nullable Object> T read(
      ReadOptions options, Deadline deadline, Function<Routing, T> read) {
    try {
      return read(deadline, read);
    } catch (ReadTimestampCompactedException e) {
      throw forCaller(options, e);
    }
  }

  /* A caller who has asked for the newest state gets another timestamp with the next try. */
  private static KvException forCaller(ReadOptions options, ReadTimestampCompactedException e) {
    return ReadKind.of(options).isNewest()
        ? new UnavailableException(
            "the replica has moved on by more than the retention during the read; read again", e)
        : e;
  }

  /** The asynchronous form of {@link #read(ReadOptions, Deadline, Function)}. */
  <T extends @Nullable Object> CompletableFuture<T> readAsync(
      ReadOptions options, Deadline deadline, Function<Routing, CompletableFuture<T>> read) {
    return this.<T>callAsync(
            deadline,
            routing ->
                routes.isOutdated(routing)
                    ? CompletableFuture.failedFuture(WrongShardException.forCaller())
                    : countedAsync(routing, read.apply(routing)))
        .exceptionallyCompose(error ->
            CompletableFuture.failedFuture(
                CompletionCause.of(error) instanceof ReadTimestampCompactedException e
                    ? forCaller(options, e)
                    : error));
  }

  private <T extends @Nullable Object> CompletableFuture<T> countedAsync(
      Routing used, CompletableFuture<T> read) {
    return read.handle((found, error) -> error == null || isOfState(CompletionCause.of(error)))
        .thenCompose(showsState ->
            showsState
                ? routes.findOutdatedAfterRead(used)
                : CompletableFuture.completedFuture(false))
        .thenCompose(isOutdated ->
            isOutdated ? CompletableFuture.failedFuture(WrongShardException.forCaller()) : read);
  }

  private static boolean isOfState(Throwable error) {
    return error instanceof LargeValueException || error instanceof ReadTimestampCompactedException;
  }

  private <T extends @Nullable Object> T counted(Routing used, T found) {
    if (!routes.isOutdatedAfterRead(used)) {
      return found;
    } else if (found instanceof MvccCursor cursor) {
      cursor.close();
    } else if (found instanceof LargeValue value) {
      value.close();
    }
    throw WrongShardException.forCaller();
  }

  // ---- timestamps at which the groups of some keys show one state ----------------------------

  @Override
  public CompletableFuture<Long> find(ReadKeys keys, ReadOptions options, Deadline deadline) {
    List<KeyRange> ranges =
        keys instanceof ReadKeys.Range one ? List.of(notEmpty(one.range())) : keys.ranges();
    return options instanceof ReadOptions.At at
        ? CompletableFuture.completedFuture(at.timestamp())
        : readAsync(options, deadline, routing -> routing.timestampOf(ranges, options, deadline));
  }

  private static KeyRange notEmpty(KeyRange range) {
    byte[] start = range.start();
    return range.isEmpty() ? KeyRange.only(start == null ? new byte[0] : start) : range;
  }

  @Override
  public CompletableFuture<NarrowTimestamp> findNarrow(
      ReadKeys keys, ReadOptions options, Deadline deadline) {
    if (!(keys instanceof ReadKeys.Range one)
        || one.range().isEmpty()
        || options instanceof ReadOptions.At) {
      return TimestampSource.super.findNarrow(keys, options, deadline);
    }
    return readAsync(
        options,
        deadline,
        routing -> {
          List<Routing.Piece> pieces = routing.pieces(one.range(), options);
          CompletableFuture<Long> found =
              pieces.size() == 1
                  ? pieces
                      .get(0)
                      .reads()
                      .findNarrow(keys, options, deadline)
                      .thenApply(NarrowTimestamp::value)
                  : routing.timestampOf(keys.ranges(), options, deadline);
          return found.thenApply(
              ts -> NarrowTimestamp.of(ts, () -> find(ReadKeys.all(), options, deadline)));
        });
  }

  // ---- its parts -----------------------------------------------------------------------------

  /** The only group, or the group that holds the catalog. */
  public GroupClient group() {
    return group;
  }

  /** The routes by which that group holds all keys. */
  public OneRange oneRange() {
    return oneRange;
  }

  public Scheduler scheduler() {
    return scheduler;
  }

  public CallThreads threads() {
    return threads;
  }

  public Observation observation() {
    return observation;
  }

  RouteSource routes() {
    return routes;
  }

  String owner() {
    return owner;
  }

  SkippedTime skipped() {
    return skipped;
  }

  /** Also tells this process's view of the store from others, by its identity. */
  StoreId storeId() {
    return storeId;
  }

  Transactions transactions() {
    return transactions;
  }

  StoreLeases leases() {
    return leases;
  }

  HeldSnapshots snapshots() {
    return snapshots;
  }

  OwnerRegister owners() {
    return owners;
  }

  /** Those that are under way for asynchronous calls. */
  Map<OwnerCalls.Asked, CompletableFuture<Void>> admissions() {
    return admissions;
  }
}
