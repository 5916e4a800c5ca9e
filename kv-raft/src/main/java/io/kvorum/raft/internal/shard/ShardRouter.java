// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.shard;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.RequestId;
import io.kvorum.api.RequestOutcome;
import io.kvorum.api.Routes;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.client.GroupReads;
import io.kvorum.raft.internal.client.MapPrefixes;
import io.kvorum.raft.internal.client.Router;
import io.kvorum.raft.internal.client.SingleGroup;
import io.kvorum.raft.internal.client.StoreLeases;
import io.kvorum.raft.internal.client.Transactions;
import io.kvorum.raft.internal.read.TimestampSource;
import io.kvorum.raft.internal.remote.RemoteGroup;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.internal.watch.Subscriptions;
import io.kvorum.store.ArgumentChecks;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** The router of the sharded store: it follows the catalog. Thread-safe. */
public final class ShardRouter implements Router {

  private static final Duration REFRESH = Duration.ofSeconds(5);

  private final Shards shards;
  private final Rerouting rerouting;
  private final Subscriptions subscriptions;
  private final StoreLeases leases;
  private final MapPrefixes prefixes = new MapPrefixes();
  private final AtomicBoolean refreshing = new AtomicBoolean();

  ShardRouter(SingleGroup first, Shards shards, Subscriptions subscriptions) {
    this.shards = shards;
    this.rerouting = new Rerouting(shards);
    this.subscriptions = subscriptions;
    this.leases =
        first
            .leases()
            .over(
                shards,
                keys ->
                    shards.table().routes().parts(keys).stream().map(Routes.Part::group).toList(),
                group -> shards.get(group).writes());
    leases.whenDetached(this::refresh);
  }

  /**
   * For a process without replicas; reads the catalog.
   *
   * @param first the remote group that holds the catalog
   * @param groups creates the client of a further group; the caller closes these clients
   * @param numbers the first half of the id of the Raft group with a name
   * @throws UnavailableException if no routes are defined
   */
  public static ShardRouter ofClient(
      SingleGroup first,
      Function<String, RemoteGroup> groups,
      ToLongFunction<String> numbers,
      Subscriptions subscriptions,
      Deadline deadline) {
    Catalog catalog = new Catalog(first.group(), null, first.threads().background());
    Object unused = Waiting.until(deadline, catalog.above(0, deadline), UnavailableException::new);
    Shards shards = new Shards(first, catalog, name -> Optional.empty(), groups, numbers);
    Object unusedToo = shards.table();
    return new ShardRouter(first, shards, subscriptions);
  }

  @Override
  public <T extends @Nullable Object> T call(Deadline deadline, Function<Routing, T> call) {
    return rerouting.call(deadline, table -> call.apply(new ByTable(table)));
  }

  @Override
  public <T extends @Nullable Object> CompletableFuture<T> callAsync(
      Deadline deadline, Function<Routing, CompletableFuture<T>> call) {
    return rerouting.callAsync(deadline, table -> call.apply(new ByTable(table)));
  }

  Shards shards() {
    return shards;
  }

  /** Whether this store is that of the first group, too. */
  public boolean hasFirst() {
    return shards.table().hasFirst();
  }

  /**
   * Reads the catalog in the background, if the catalog has a newer version than this process
   * knows.
   */
  public void follow(long version) {
    if (version > shards.catalog().knownVersion()) {
      refresh();
    }
  }

  /* After a failure, the next sign of a change asks again. */
  void refresh() {
    if (refreshing.compareAndSet(false, true)) {
      CompletableFuture<?> unused =
          CompletableFuture.completedFuture(shards.scheduler().deadline(REFRESH))
              .thenCompose(shards.catalog()::newest)
              .whenComplete((table, error) -> refreshing.set(false));
    }
  }

  @Override
  public boolean resends() {
    return true;
  }

  @Override
  public TimestampSource timestamps() {
    return new RangeTimestamps(shards);
  }

  @Override
  public CompletableFuture<RequestOutcome> outcomeOf(RequestId id, Deadline deadline) {
    return shards
        .find(GroupIds.ordinal(id), deadline)
        .thenCompose(
            shard ->
                shard.isEmpty()
                    ? CompletableFuture.completedFuture(new RequestOutcome.Forgotten())
                    : shard.get().access().outcomes().outcomeOf(GroupIds.inGroup(id), deadline));
  }

  @Override
  public Flow.Publisher<CommitEvent> watch(
      KeyRange range, long afterTs, @Nullable Duration progressEvery) {
    return subscriptions.publisher(
        () -> new WatchedShards(shards, range), range, afterTs, progressEvery);
  }

  @Override
  public Transactions transactions() {
    return shards.transactions();
  }

  @Override
  public StoreLeases leases() {
    return leases;
  }

  @Override
  public MapPrefixes prefixes() {
    return prefixes;
  }

  private final class ByTable implements Routing {

    private final RouteTable table;

    ByTable(RouteTable table) {
      this.table = table;
    }

    @Override
    public Shard targetOf(byte[] key) {
      return shards.get(table.routes().groupOf(key));
    }

    /* A write without keys goes to any group, which refuses it. */
    @Override
    public @Nullable Target soleTarget(List<Mutation> mutations) {
      ArgumentChecks.notNull(mutations, "mutations");
      String sole = null;
      boolean areSeveral = false;
      for (Mutation mutation : mutations) {
        ArgumentChecks.notNull(mutation, "mutation");
        ArgumentChecks.notNull(mutation.key(), "key");
        String group = table.routes().groupOf(mutation.key());
        areSeveral |= sole != null && !sole.equals(group);
        sole = group;
      }
      return areSeveral ? null : sole == null ? targetOf(new byte[0]) : shards.get(sole);
    }

    @Override
    public GroupReads readsOf(byte[] key, ReadOptions options) {
      return options instanceof ReadOptions.At at && !table.isUnchangedSince(at.timestamp())
          ? pieces(KeyRange.only(key), options).get(0).reads()
          : targetOf(key).reads();
    }

    @Override
    public List<Piece> pieces(KeyRange range, ReadOptions options) {
      List<RouteTable.Part> parts =
          options instanceof ReadOptions.At at
              ? table.parts(range, at.timestamp())
              : table.parts(range);
      return parts.stream().map(this::piece).toList();
    }

    private Piece piece(RouteTable.Part part) {
      Shard shard = shards.get(part.group());
      return new Piece(part.keys(), shard, part.isFormer() ? shard.past() : shard.reads());
    }

    @Override
    public ToLongFunction<byte[]> snapshotOf(
        List<KeyRange> keys, ReadOptions options, Deadline deadline) {
      Map<String, Long> timestamps =
          Waiting.until(
              deadline,
              shards.snapshots().ofEach(table, KeySet.of(keys), options, deadline),
              UnavailableException::new);
      return key -> Snapshots.of(timestamps, table.routes().groupOf(key));
    }
  }
}
