// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.shard;

import io.kvorum.api.Commit;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyLockedException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.RequestId;
import io.kvorum.api.RequestOutcome;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.client.GroupReads;
import io.kvorum.raft.internal.client.GroupWrites;
import io.kvorum.raft.internal.client.GroupWrites.Submitted;
import io.kvorum.raft.internal.client.MapPrefixes;
import io.kvorum.raft.internal.client.Router;
import io.kvorum.raft.internal.client.SingleGroup;
import io.kvorum.raft.internal.client.SpreadNews;
import io.kvorum.raft.internal.client.StoreLeases;
import io.kvorum.raft.internal.client.Transactions;
import io.kvorum.raft.internal.client.WholeGroupReads;
import io.kvorum.raft.internal.protocol.WrongShardException;
import io.kvorum.raft.internal.read.TimestampSource;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.internal.watch.SpreadingWatch;
import io.kvorum.raft.internal.watch.WatchedGroups;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. The first group gets its routes in its own log, before any key leaves it.
 * So a read of the group alone is right if the group has no routes afterwards, and a write is right
 * if the log accepts the write. Every other call is made again by the router of the sharded store.
 *
 * An asynchronous write can be made again only from a copy of its arrays. A process that is sure to
 * hear of the routes in time spares that copy, because no key leaves in the first seconds.
 */

/**
 * The router of {@code node.kv()} and of a client's {@code kv()}: the first group alone, and the
 * sharded store once that group has routes. Thread-safe.
 */
public final class SpreadingRouter implements Router {

  /** For this time no key leaves the first group after the group has got routes. */
  static final long NOTICE_MILLIS = 3_000;

  private static final Duration BACKGROUND = Duration.ofSeconds(5);

  private final SingleGroup single;
  private final SpreadNews news;
  private final CompletableFuture<?> heard;
  private final Function<Deadline, ShardRouter> load;
  private final GroupReads reads;
  private final Alone alone = new Alone();
  private final Transactions transactions;
  private final StoreLeases leases;
  private final Set<CompletableFuture<Long>> waits = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean looking = new AtomicBoolean();
  private volatile @Nullable ShardRouter sharded;

  /**
   * Creates the router of the first group.
   *
   * @param load gives the router of the sharded store; for a client it waits for the catalog
   */
  public SpreadingRouter(
      SingleGroup single, SpreadNews news, Function<Deadline, ShardRouter> load) {
    this.single = single;
    this.news = news;
    this.heard = news.heard();
    this.load = load;
    this.reads = new WholeGroupReads(single.reads(), news);
    this.transactions = single.transactions().until(new OverAllGroups());
    this.leases = single.leases().over(single.writes(), this::groupsOf, this::writesOf);
    leases.whenDetached(this::look);
    CompletableFuture<Void> unused = heard.thenRun(this::whenHeard);
  }

  private void whenHeard() {
    if (single.group().isLocal()) {
      ShardRouter unused = sharded(single.scheduler().passed());
    }
    waits.forEach(wait -> wait.complete(0L));
  }

  /* Only once the news are heard. */
  private ShardRouter sharded(Deadline deadline) {
    ShardRouter known = sharded;
    if (known == null) {
      known = load.apply(deadline);
      sharded = known;
    }
    return known;
  }

  private CompletableFuture<ShardRouter> shardedAsync(Deadline deadline) {
    ShardRouter known = sharded;
    return known == null
        ? CompletableFuture.supplyAsync(() -> sharded(deadline), single.threads().background())
        : CompletableFuture.completedFuture(known);
  }

  /* Linearizable. */
  private CompletableFuture<Optional<ShardRouter>> find(Deadline deadline) {
    CompletableFuture<?> current =
        heard.isDone() ? heard : single.timestamps().find(ReadOptions.linearizable(), deadline);
    return current.thenCompose(
        ts ->
            news.isSpread(0)
                ? shardedAsync(deadline).thenApply(Optional::of)
                : CompletableFuture.completedFuture(Optional.empty()));
  }

  /* For leases, which never wait. They repeat their step, and thereby this check if the check
   * fails. */
  private void look() {
    ShardRouter known = sharded;
    if (known != null) {
      known.refresh();
    } else if (looking.compareAndSet(false, true)) {
      CompletableFuture<?> unused =
          CompletableFuture.completedFuture(single.scheduler().deadline(BACKGROUND))
              .thenCompose(this::find)
              .whenComplete((found, error) -> looking.set(false));
    }
  }

  /* Only transactions over several groups lock keys. */
  private static boolean isSignOfRoutes(Throwable error) {
    return WrongShardException.isReasonOf(error)
        || CompletionCause.of(error) instanceof KeyLockedException;
  }

  @Override
  public <T extends @Nullable Object> T call(Deadline deadline, Function<Routing, T> call) {
    if (heard.isDone()) {
      return sharded(deadline).call(deadline, call);
    }
    try {
      return call.apply(alone);
    } catch (UnavailableException | KeyLockedException e) {
      if (!isSignOfRoutes(e)) {
        throw e;
      }
      return Waiting.until(deadline, find(deadline), UnavailableException::new)
          .orElseThrow(() -> e)
          .call(deadline, call);
    }
  }

  @Override
  public <T extends @Nullable Object> CompletableFuture<T> callAsync(
      Deadline deadline, Function<Routing, CompletableFuture<T>> call) {
    return either(deadline, () -> call.apply(alone), router -> router.callAsync(deadline, call));
  }

  private <T extends @Nullable Object> CompletableFuture<T> either(
      Deadline deadline,
      Supplier<CompletableFuture<T>> ofFirst,
      Function<ShardRouter, CompletableFuture<T>> ofAll) {
    ShardRouter known = sharded;
    if (known != null) {
      return ofAll.apply(known);
    } else if (heard.isDone()) {
      return shardedAsync(deadline).thenCompose(ofAll);
    }
    return ofFirst
        .get()
        .exceptionallyCompose(
            error ->
                isSignOfRoutes(error)
                    ? find(deadline)
                        .thenCompose(
                            found ->
                                found
                                    .map(ofAll)
                                    .orElseGet(() -> CompletableFuture.failedFuture(error)))
                    : CompletableFuture.failedFuture(error));
  }

  @Override
  public boolean resends() {
    return true;
  }

  @Override
  public Router ofAsyncWrite() {
    return !heard.isDone() && news.isCurrent() && !heard.isDone() ? single : this;
  }

  @Override
  public TimestampSource timestamps() {
    single.group().serving().check();
    return new TimestampSource() {
      @Override
      public CompletableFuture<Long> find(ReadOptions options, Deadline deadline) {
        return find(KeyRange.all(), options, deadline);
      }

      @Override
      public CompletableFuture<Long> find(KeyRange keys, ReadOptions options, Deadline deadline) {
        return either(
            deadline,
            () -> reads.timestamps().find(options, deadline),
            router -> router.timestamps().find(keys, options, deadline));
      }
    };
  }

  /* An id that names no group belongs to a write to the first group alone. */
  @Override
  public CompletableFuture<RequestOutcome> outcomeOf(RequestId id, Deadline deadline) {
    return GroupIds.ordinal(id) < 0
        ? single.outcomeOf(id, deadline)
        : find(deadline)
            .thenCompose(
                found ->
                    found.<Router>map(router -> router).orElse(single).outcomeOf(id, deadline));
  }

  @Override
  public Flow.Publisher<CommitEvent> watch(
      KeyRange range, long afterTs, @Nullable Duration progressEvery) {
    return subscriber -> {
      ShardRouter known = sharded;
      Objects.requireNonNull(subscriber, "subscriber");
      if (known != null) {
        known.watch(range, afterTs, progressEvery).subscribe(subscriber);
      } else {
        single
            .watch(range, afterTs, progressEvery)
            .subscribe(new SpreadingWatch(subscriber, range, new OfWatches()));
      }
    };
  }

  @Override
  public Transactions transactions() {
    return transactions;
  }

  @Override
  public StoreLeases leases() {
    return leases;
  }

  private List<String> groupsOf(KeyRange keys) {
    ShardRouter known = sharded;
    return known == null
        ? List.of(Sharding.FIRST)
        : known.shards().table().parts(keys).stream().map(RouteTable.Part::group).toList();
  }

  private GroupWrites writesOf(String group) {
    ShardRouter known = sharded;
    return known == null ? single.writes() : known.shards().get(group).writes();
  }

  @Override
  public MapPrefixes prefixes() {
    return single.prefixes();
  }

  /** The first group as the whole store. */
  private final class Alone implements Routing, Target {

    @Override
    public Target targetOf(byte[] key) {
      return this;
    }

    @Override
    public Target soleTarget(List<Mutation> mutations) {
      return this;
    }

    @Override
    public GroupReads readsOf(byte[] key, ReadOptions options) {
      return reads;
    }

    @Override
    public List<Piece> pieces(KeyRange range, ReadOptions options) {
      return List.of(new Piece(range, this, reads));
    }

    @Override
    public ToLongFunction<byte[]> snapshotOf(
        List<KeyRange> keys, ReadOptions options, Deadline deadline) {
      ToLongFunction<byte[]> moment = single.snapshotOf(keys, options, deadline);
      checkWhole();
      return moment;
    }

    private void checkWhole() {
      if (news.isSpread(0)) {
        throw WrongShardException.forCaller();
      }
    }

    @Override
    public GroupWrites writes() {
      return single.writes();
    }

    /* For the value that has failed a condition, which the log has just found in this group. */
    @Override
    public GroupReads reads() {
      return single.reads();
    }

    @Override
    public Submitted submit(
        Function<Deadline, Submitted> way, boolean waitsForLocks, Deadline deadline) {
      return single.submit(way, waitsForLocks, deadline);
    }

    /* A client asks for the level anyway, and so hears of the routes. */
    @Override
    public void checkOwns(byte[] key, Deadline deadline) {
      if (!single.group().isLocal() && !news.isCurrent()) {
        single.writes().askLevel(deadline);
      }
      if (heard.isDone()) {
        throw WrongShardException.forCaller();
      }
    }

    @Override
    public Commit stream(Mutation.Put put, InputStream value, Duration timeout) {
      try {
        return single.stream(put, value, timeout);
      } catch (UnavailableException e) {
        throw Shard.ofStream(e);
      }
    }
  }

  private final class OverAllGroups implements Transactions.Successor {

    @Override
    public @Nullable Transactions known() {
      ShardRouter known = sharded;
      return known == null ? null : known.transactions();
    }

    @Override
    public boolean isSpread() {
      return news.isSpread(0);
    }

    @Override
    public CompletableFuture<Optional<Transactions>> find(Deadline deadline) {
      return SpreadingRouter.this
          .find(deadline)
          .thenApply(found -> found.map(ShardRouter::transactions));
    }
  }

  private final class OfWatches implements SpreadingWatch.Routes {

    @Override
    public boolean isSpread(long seenTs) {
      return news.isSpread(seenTs);
    }

    @Override
    @SuppressWarnings("CollectionUndefinedEquality") // by identity
    public void wakeWhenSpread(CompletableFuture<Long> wait) {
      if (!wait.isDone()) {
        waits.add(wait);
        CompletableFuture<Long> unused = wait.whenComplete((ts, error) -> waits.remove(wait));
        if (heard.isDone()) {
          wait.complete(0L);
        }
      }
    }

    @Override
    public long spreadAt() {
      return shards().table().notes().spreadAt();
    }

    @Override
    public WatchedGroups groups(KeyRange range) {
      return new WatchedShards(shards(), range);
    }

    private Shards shards() {
      return sharded(single.scheduler().deadline(BACKGROUND)).shards();
    }
  }
}
