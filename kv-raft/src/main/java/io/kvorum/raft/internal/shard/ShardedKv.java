// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.shard;

import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvException;
import io.kvorum.api.KvMap;
import io.kvorum.api.LargeValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.RequestId;
import io.kvorum.api.RequestOutcome;
import io.kvorum.api.ScanPage;
import io.kvorum.api.ScanToken;
import io.kvorum.api.Transaction;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.Update;
import io.kvorum.api.UpdateResult;
import io.kvorum.api.internal.LeaseLog;
import io.kvorum.raft.internal.client.GroupReads;
import io.kvorum.raft.internal.client.GroupWrites;
import io.kvorum.raft.internal.client.GroupWrites.Submitted;
import io.kvorum.raft.internal.client.NodeKv;
import io.kvorum.raft.internal.client.Transactions;
import io.kvorum.raft.internal.client.UpdateCall;
import io.kvorum.raft.internal.client.WrongShardException;
import io.kvorum.raft.internal.runtime.CallThreads;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.internal.txn.RunningBody;
import io.kvorum.raft.internal.watch.Watches;
import io.kvorum.store.ArgumentChecks;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * All groups as one store: each call goes to the groups that hold its keys. A call for one group
 * costs what it costs there.
 */
public final class ShardedKv implements ReplicatedKv, LeaseLog.Source {

  private static final byte[] FIRST_KEY = {0};

  private final Shards shards;
  private final LeaseLog leases;
  private final Rerouting rerouting;
  private final Transactions transactions;
  private final CallThreads threads;
  private final Watches watches;
  private final Duration timeout;
  private final @Nullable Deadline end;

  /**
   * @param watches serve the subscribers of watches over several groups
   */
  ShardedKv(Shards shards, LeaseLog leases, Watches watches, Duration timeout) {
    this(shards, leases, watches, timeout, null);
  }

  private ShardedKv(
      Shards shards, LeaseLog leases, Watches watches, Duration timeout, @Nullable Deadline end) {
    this.shards = shards;
    this.leases = leases;
    this.rerouting = new Rerouting(shards);
    this.transactions = shards.transactions();
    this.threads = shards.threads();
    this.watches = watches;
    this.timeout = timeout;
    this.end = end;
  }

  private Deadline deadline() {
    Deadline ofCall = end;
    return ofCall == null ? Deadline.after(timeout) : ofCall;
  }

  /* The same store for the parts of one call. */
  private ShardedKv until(Deadline deadline) {
    return new ShardedKv(shards, leases, watches, timeout, deadline);
  }

  /* The group that can answer for some keys. */
  private ReplicatedKv in(RouteTable.Part part, Deadline deadline) {
    Shard shard = shards.get(part.group());
    return (part.isFormer() ? shard.past() : shard.kv()).until(deadline);
  }

  private ReplicatedKv of(RouteTable table, byte[] key, ReadOptions options, Deadline deadline) {
    return options instanceof ReadOptions.At at && !table.isUnchangedSince(at.timestamp())
        ? in(parts(table, KeyRange.only(key), options).get(0), deadline)
        : shards.get(table.routes().groupOf(key)).kv().until(deadline);
  }

  private static List<RouteTable.Part> parts(
      RouteTable table, KeyRange range, ReadOptions options) {
    return options instanceof ReadOptions.At at
        ? table.parts(range, at.timestamp())
        : table.parts(range);
  }

  // ---- writes --------------------------------------------------------------------------------

  @Override
  public Commit put(byte[] key, byte[] value) {
    return commit("put", List.of(new Mutation.Put(key, value, 0)));
  }

  @Override
  public Commit delete(byte[] key) {
    return commit("delete", List.of(new Mutation.Delete(key)));
  }

  @Override
  public Commit write(List<Mutation> mutations) {
    return commit("write", mutations);
  }

  private Commit commit(String call, List<Mutation> mutations) {
    RunningBody.refuseWrite(shards, call);
    return commit(mutations, deadline());
  }

  private Commit commit(List<Mutation> mutations, Deadline deadline) {
    return rerouting.call(
        deadline,
        table -> {
          if (isOfOneGroup(table, mutations)) {
            return submit(table, mutations, deadline).await();
          }
          Commit[] committed = new Commit[1];
          int unused =
              transactions.transact(writing(mutations, commit -> committed[0] = commit), deadline);
          return committed[0];
        });
  }

  @Override
  public CompletableFuture<Commit> putAsync(byte[] key, byte[] value) {
    return commitAsync("putAsync", List.of(new Mutation.Put(key, value, 0)));
  }

  @Override
  public CompletableFuture<Commit> deleteAsync(byte[] key) {
    return commitAsync("deleteAsync", List.of(new Mutation.Delete(key)));
  }

  @Override
  public CompletableFuture<Commit> writeAsync(List<Mutation> mutations) {
    return commitAsync("writeAsync", mutations);
  }

  private CompletableFuture<Commit> commitAsync(String call, List<Mutation> given) {
    RunningBody.refuseWrite(shards, call);
    List<Mutation> mutations = GroupWrites.copies(given);
    Deadline deadline = deadline();
    return threads.handOver(
        rerouting.callAsync(
            deadline,
            table -> {
              if (isOfOneGroup(table, mutations)) {
                return submit(table, mutations, deadline).commit();
              }
              CompletableFuture<Commit> committed = new CompletableFuture<>();
              return transactions
                  .transactAsync(writing(mutations, committed::complete), deadline)
                  .thenCompose(size -> committed);
            }));
  }

  @Override
  public UpdateResult write(List<Mutation> mutations, List<Update> updates) {
    RunningBody.refuseWrite(shards, "write");
    UpdateCall call = new UpdateCall(mutations, updates);
    Deadline deadline = deadline();
    return rerouting.call(
        deadline,
        table -> {
          Shard shard = applying(table, mutations, call);
          return shard == null
              ? until(deadline).inTransaction(mutations, call.updates())
              : call.result(
                  submit(shard, call, deadline).await(), () -> shard.kv().until(deadline));
        });
  }

  @Override
  public CompletableFuture<UpdateResult> writeAsync(List<Mutation> given, List<Update> updates) {
    RunningBody.refuseWrite(shards, "writeAsync");
    List<Mutation> mutations = GroupWrites.copies(given);
    UpdateCall call = new UpdateCall(mutations, updates);
    Deadline deadline = deadline();
    return threads.handOver(
        rerouting.callAsync(
            deadline,
            table -> {
              Shard shard = applying(table, mutations, call);
              return shard == null
                  ? until(deadline).inTransactionAsync(mutations, call.updates())
                  : submit(shard, call, deadline)
                      .commit()
                      .thenCompose(
                          decided -> call.resultAsync(decided, () -> shard.kv().until(deadline)));
            }));
  }

  /* The one group whose log can apply the whole write; null if it must be a transaction. */
  private @Nullable Shard applying(RouteTable table, List<Mutation> mutations, UpdateCall call) {
    List<Mutation> keys = new ArrayList<>(mutations);
    call.updates().forEach(update -> keys.add(new Mutation.Delete(update.key())));
    if (keys.isEmpty() || !isOfOneGroup(table, keys)) {
      return null;
    }
    Shard shard = shards.get(table.routes().groupOf(keys.get(0).key()));
    return call.suits(shard.writes()) ? shard : null;
  }

  private Submitted submit(Shard shard, UpdateCall call, Deadline deadline) {
    return patiently(shard, until -> call.submit(shard.writes(), until), deadline);
  }

  private UpdateResult inTransaction(List<Mutation> mutations, List<Update> updates) {
    return ReplicatedKv.super.write(mutations, updates);
  }

  private CompletableFuture<UpdateResult> inTransactionAsync(
      List<Mutation> mutations, List<Update> updates) {
    return ReplicatedKv.super.writeAsync(mutations, updates);
  }

  @Override
  public <K, V> KvMap<K, V> map(String prefix, Codec<K> keys, Codec<V> values) {
    KvMap<K, V> map = ReplicatedKv.super.map(prefix, keys, values);
    shards.prefixes().add(prefix);
    return map;
  }

  /* The body of a transaction that only writes. */
  private static Function<Transaction, Integer> writing(
      List<Mutation> mutations, Consumer<Commit> listener) {
    return tx -> {
      mutations.forEach(mutation -> write(tx, mutation));
      tx.onCommit(listener);
      return mutations.size();
    };
  }

  private static void write(Transaction tx, Mutation mutation) {
    if (!(mutation instanceof Mutation.Put put)) {
      tx.delete(mutation.key());
    } else if (put.timeToLiveMillis() != 0) {
      tx.put(put.key(), put.value(), Duration.ofMillis(put.timeToLiveMillis()));
    } else {
      tx.put(put.key(), put.value(), put.expireAt());
    }
  }

  private static boolean isOfOneGroup(RouteTable table, List<Mutation> mutations) {
    ArgumentChecks.notNull(mutations, "mutations");
    return mutations.stream()
            .map(
                mutation -> {
                  ArgumentChecks.notNull(mutation, "mutation");
                  ArgumentChecks.notNull(mutation.key(), "key");
                  return table.routes().groupOf(mutation.key());
                })
            .distinct()
            .count()
        <= 1;
  }

  /* All keys are of one group; a bad one is refused there. */
  private Submitted submit(RouteTable table, List<Mutation> mutations, Deadline deadline) {
    byte[] key = mutations.isEmpty() ? new byte[0] : mutations.get(0).key();
    Shard shard = shards.get(table.routes().groupOf(key));
    return patiently(shard, until -> shard.writes().write(mutations, until), deadline);
  }

  private Submitted patiently(Shard shard, Function<Deadline, Submitted> way, Deadline deadline) {
    return GroupIds.ofAll(new LockRetries(way, deadline, shards.scheduler()).submit(), shard);
  }

  /**
   * One commit if one group holds all such keys. If not, the keys are deleted one after the other,
   * in many commits: a group can only tell of a whole prefix that it was deleted. Returns the
   * highest.
   */
  @Override
  public Commit deletePrefix(byte[] prefix) {
    RunningBody.refuseWrite(shards, "deletePrefix");
    ArgumentChecks.prefix(prefix, null);
    Deadline deadline = deadline();
    return rerouting.call(
        deadline,
        table -> {
          List<RouteTable.Part> parts = table.parts(KeyRange.prefix(prefix));
          return parts.size() == 1
              ? deletePrefix(parts.get(0), prefix, deadline).await()
              : deleteEach(prefix, deadline);
        });
  }

  @Override
  public CompletableFuture<Commit> deletePrefixAsync(byte[] given) {
    RunningBody.refuseWrite(shards, "deletePrefixAsync");
    ArgumentChecks.prefix(given, null);
    byte[] prefix = given.clone();
    Deadline deadline = deadline();
    return threads.handOver(
        rerouting.callAsync(
            deadline,
            table -> {
              List<RouteTable.Part> parts = table.parts(KeyRange.prefix(prefix));
              return parts.size() == 1
                  ? deletePrefix(parts.get(0), prefix, deadline).commit()
                  : CompletableFuture.supplyAsync(
                      () -> deleteEach(prefix, deadline), threads.users());
            }));
  }

  private Submitted deletePrefix(RouteTable.Part part, byte[] prefix, Deadline deadline) {
    Shard shard = shards.get(part.group());
    return patiently(shard, until -> shard.writes().deletePrefix(prefix, until), deadline);
  }

  /* The first key always, so that there is a commit to return. */
  private Commit deleteEach(byte[] prefix, Deadline deadline) {
    byte[] first = prefix.length == 0 ? FIRST_KEY : prefix;
    Commit highest = commit(List.of(new Mutation.Delete(first)), deadline);
    try (MvccCursor cursor = until(deadline).openCursor(KeyRange.prefix(prefix))) {
      Batch deletes = new Batch();
      String group = "";
      while (cursor.next()) {
        String next = shards.table().routes().groupOf(cursor.key());
        if (!deletes.isEmpty() && (!next.equals(group) || deletes.isFull())) {
          highest = later(highest, commit(deletes.take(), deadline));
        }
        group = next;
        deletes.add(new Mutation.Delete(cursor.key()));
      }
      return deletes.isEmpty() ? highest : later(highest, commit(deletes.take(), deadline));
    } catch (KvException e) {
      throw new OutcomeUnknownException(
          "some keys with the prefix were deleted, and others were not; delete it again: "
              + e.getMessage(),
          e);
    }
  }

  private static Commit later(Commit one, Commit other) {
    return one.timestamp() >= other.timestamp() ? one : other;
  }

  @Override
  public Commit putStream(byte[] key, InputStream value, long expireAt) {
    return stream(key, kv -> kv.putStream(key, value, expireAt));
  }

  @Override
  public Commit putStream(byte[] key, InputStream value, Duration timeToLive) {
    return stream(key, kv -> kv.putStream(key, value, timeToLive));
  }

  /*
   * The stream can be read once, so the group that gets it must hold the key when it begins. The
   * timeout counts for that, and then for each part.
   */
  private Commit stream(byte[] key, Function<ReplicatedKv, Commit> way) {
    RunningBody.refuseWrite(shards, "putStream");
    ArgumentChecks.writeKey(key);
    Deadline deadline = deadline();
    Shard shard =
        rerouting.call(
            deadline,
            table -> {
              Shard holder = shards.get(table.routes().groupOf(key));
              long unused =
                  wait(
                      deadline,
                      holder
                          .timestamps()
                          .find(KeyRange.only(key), ReadOptions.linearizable(), deadline));
              return holder;
            });
    try {
      return way.apply(shard.kv().withTimeout(timeout));
    } catch (OutcomeUnknownException e) {
      throw GroupIds.ofAll(e, shard);
    } catch (UnavailableException e) {
      throw WrongShardException.isReasonOf(e)
          ? new UnavailableException(
              "the key has moved to another group while the value was sent; send it again", e)
          : e;
    }
  }

  @Override
  public <T extends @Nullable Object> T transact(Function<Transaction, T> body) {
    RunningBody.refuseWrite(shards, "transact");
    return transactions.transact(body, deadline());
  }

  @Override
  public <T extends @Nullable Object> CompletableFuture<T> transactAsync(
      Function<Transaction, T> body) {
    RunningBody.refuseWrite(shards, "transactAsync");
    return threads.handOver(transactions.transactAsync(body, deadline()));
  }

  @Override
  public RequestOutcome outcomeOf(RequestId id) {
    Deadline deadline = deadline();
    return Waiting.until(deadline, shardOf(id, deadline), UnavailableException::new)
        .map(shard -> shard.kv().withTimeout(timeout).outcomeOf(GroupIds.inGroup(id)))
        .orElseGet(RequestOutcome.Forgotten::new);
  }

  @Override
  public CompletableFuture<RequestOutcome> outcomeOfAsync(RequestId id) {
    return shardOf(id, deadline())
        .thenCompose(
            shard ->
                shard.isEmpty()
                    ? CompletableFuture.completedFuture(new RequestOutcome.Forgotten())
                    : shard.get().kv().withTimeout(timeout).outcomeOfAsync(GroupIds.inGroup(id)));
  }

  private CompletableFuture<Optional<Shard>> shardOf(RequestId id, Deadline deadline) {
    ArgumentChecks.notNull(id, "id");
    return shards.find(GroupIds.ordinal(id), deadline);
  }

  // ---- reads ---------------------------------------------------------------------------------

  @Override
  public byte @Nullable [] get(byte[] key, ReadOptions options) {
    ArgumentChecks.readKey(key);
    Deadline deadline = deadline();
    return rerouting.call(deadline, table -> of(table, key, options, deadline).get(key, options));
  }

  @Override
  public CompletableFuture<byte @Nullable []> getAsync(byte[] key, ReadOptions options) {
    ArgumentChecks.readKey(key);
    Deadline deadline = deadline();
    byte[] copy = key.clone();
    return rerouting.callAsync(
        deadline, table -> of(table, copy, options, deadline).getAsync(copy, options));
  }

  @Override
  public @Nullable LargeValue openStream(byte[] key, ReadOptions options) {
    ArgumentChecks.readKey(key);
    Deadline deadline = deadline();
    return rerouting.call(
        deadline, table -> of(table, key, options, deadline).openStream(key, options));
  }

  @Override
  public List<KeyValue> getAll(Collection<byte[]> keys, ReadOptions options) {
    ArgumentChecks.notNull(keys, "keys");
    keys.forEach(ArgumentChecks::readKey);
    if (keys.isEmpty()) {
      return List.of();
    }
    Deadline deadline = deadline();
    long ts = rerouting.call(deadline, table -> momentOf(table, keys, options, deadline));
    return until(deadline).getEach(keys, ReadOptions.at(ts));
  }

  private List<KeyValue> getEach(Collection<byte[]> keys, ReadOptions moment) {
    return ReplicatedKv.super.getAll(keys, moment);
  }

  private long momentOf(
      RouteTable table, Collection<byte[]> keys, ReadOptions options, Deadline deadline) {
    List<String> groups = keys.stream().map(key -> table.routes().groupOf(key)).distinct().toList();
    if (groups.size() > 1 || options instanceof ReadOptions.At) {
      return moment(options, deadline);
    }
    Shard shard = shards.get(groups.get(0));
    long ts = wait(deadline, shard.timestamps().find(options, deadline));
    List<KeyRange> each = keys.stream().map(KeyRange::only).toList();
    if (!shard.held().areReadable(each, ts, shard.access().store(deadline))) {
      throw WrongShardException.forCaller();
    }
    return ts;
  }

  @Override
  public long readTimestamp(ReadOptions options) {
    ArgumentChecks.notNull(options, "options");
    return moment(options, deadline());
  }

  private long moment(ReadOptions options, Deadline deadline) {
    return wait(deadline, shards.globalTimestamps().find(options, deadline));
  }

  private static <T> T wait(Deadline deadline, CompletableFuture<T> answer) {
    return Waiting.until(deadline, answer, UnavailableException::new);
  }

  @Override
  public List<KeyValue> scan(KeyRange range, int limit, ReadOptions options) {
    return scan(range, false, limit, options);
  }

  @Override
  public List<KeyValue> reverseScan(KeyRange range, int limit, ReadOptions options) {
    return scan(range, true, limit, options);
  }

  /** A read of several groups at one moment. */
  private interface Spread<T> {
    /**
     * @param parts in the order of the read
     */
    T read(List<RouteTable.Part> parts, long ts, Deadline deadline);
  }

  /* Where one group holds the whole range, it answers alone. */
  private <T> T read(
      KeyRange range,
      boolean reverse,
      ReadOptions options,
      Function<ReplicatedKv, T> alone,
      Spread<T> spread) {
    ArgumentChecks.range(range);
    Deadline deadline = deadline();
    return rerouting.call(
        deadline,
        table -> {
          List<RouteTable.Part> parts = parts(table, range, options);
          if (parts.size() == 1) {
            return alone.apply(in(parts.get(0), deadline));
          }
          long ts = moment(options, deadline);
          List<RouteTable.Part> ordered = new ArrayList<>(table.parts(range, ts));
          if (reverse) {
            Collections.reverse(ordered);
          }
          return spread.read(ordered, ts, deadline);
        });
  }

  /* The same; reads over several groups wait for them, which no reader's thread may do. */
  private <T> CompletableFuture<T> readAsync(
      KeyRange range,
      ReadOptions options,
      Function<ReplicatedKv, CompletableFuture<T>> alone,
      Function<ReplicatedKv, T> spread) {
    ArgumentChecks.range(range);
    Deadline deadline = deadline();
    return rerouting.callAsync(
        deadline,
        table -> {
          List<RouteTable.Part> parts = parts(table, range, options);
          return parts.size() == 1
              ? alone.apply(in(parts.get(0), deadline))
              : threads.handOver(
                  CompletableFuture.supplyAsync(
                      () -> spread.apply(until(deadline)), threads.users()));
        });
  }

  private List<KeyValue> scan(KeyRange range, boolean reverse, int limit, ReadOptions options) {
    return read(
        range,
        reverse,
        options,
        kv -> scan(kv, range, reverse, limit, options),
        (parts, ts, deadline) -> scan(parts, reverse, limit, ts, deadline));
  }

  private static List<KeyValue> scan(
      ReplicatedKv kv, KeyRange range, boolean reverse, int limit, ReadOptions options) {
    return reverse ? kv.reverseScan(range, limit, options) : kv.scan(range, limit, options);
  }

  private List<KeyValue> scan(
      List<RouteTable.Part> parts, boolean reverse, int limit, long ts, Deadline deadline) {
    List<KeyValue> found = new ArrayList<>();
    for (RouteTable.Part part : parts) {
      if (found.size() < limit) {
        int left = limit - found.size();
        found.addAll(scan(in(part, deadline), part.keys(), reverse, left, ReadOptions.at(ts)));
      }
    }
    return found;
  }

  @Override
  public ScanPage scanPage(KeyRange range, boolean reverse, int limit, ReadOptions options) {
    GroupReads.checkPageLimit(limit);
    return read(
        range,
        reverse,
        options,
        kv -> kv.scanPage(range, reverse, limit, options),
        (parts, ts, deadline) ->
            GroupReads.page(
                scan(parts, reverse, limit + 1, ts, deadline), range, reverse, limit, ts));
  }

  @Override
  public ScanPage scanPage(ScanToken token, int limit) {
    ArgumentChecks.notNull(token, "token");
    return scanPage(token.remaining(), token.reverse(), limit, ReadOptions.at(token.timestamp()));
  }

  @Override
  public MvccCursor openCursor(KeyRange range, boolean reverse, ReadOptions options) {
    return read(
        range,
        reverse,
        options,
        kv -> kv.openCursor(range, reverse, options),
        (parts, ts, deadline) ->
            new ChainedCursor(
                ts,
                parts,
                part -> in(part, deadline).openCursor(part.keys(), reverse, ReadOptions.at(ts))));
  }

  @Override
  public CompletableFuture<List<KeyValue>> scanAsync(
      KeyRange range, int limit, ReadOptions options) {
    return scanAsync(range, false, limit, options);
  }

  @Override
  public CompletableFuture<List<KeyValue>> reverseScanAsync(
      KeyRange range, int limit, ReadOptions options) {
    return scanAsync(range, true, limit, options);
  }

  private CompletableFuture<List<KeyValue>> scanAsync(
      KeyRange range, boolean reverse, int limit, ReadOptions options) {
    return readAsync(
        range,
        options,
        kv ->
            reverse
                ? kv.reverseScanAsync(range, limit, options)
                : kv.scanAsync(range, limit, options),
        kv -> scan(kv, range, reverse, limit, options));
  }

  @Override
  public CompletableFuture<ScanPage> scanPageAsync(
      KeyRange range, boolean reverse, int limit, ReadOptions options) {
    GroupReads.checkPageLimit(limit);
    return readAsync(
        range,
        options,
        kv -> kv.scanPageAsync(range, reverse, limit, options),
        kv -> kv.scanPage(range, reverse, limit, options));
  }

  @Override
  public CompletableFuture<ScanPage> scanPageAsync(ScanToken token, int limit) {
    ArgumentChecks.notNull(token, "token");
    return scanPageAsync(
        token.remaining(), token.reverse(), limit, ReadOptions.at(token.timestamp()));
  }

  // ---- watches -------------------------------------------------------------------------------

  @Override
  public Flow.Publisher<CommitEvent> watch(KeyRange range, long afterTs) {
    NodeKv.checkWatch(range, afterTs);
    return watches.publisher(() -> new WatchedShards(shards, range), range, afterTs, null);
  }

  @Override
  public Flow.Publisher<CommitEvent> watch(KeyRange range, long afterTs, Duration progressEvery) {
    NodeKv.checkWatch(range, afterTs, progressEvery);
    return watches.publisher(() -> new WatchedShards(shards, range), range, afterTs, progressEvery);
  }

  @Override
  public LeaseLog leaseLog() {
    return leases;
  }

  @Override
  public Duration timeout() {
    return timeout;
  }

  @Override
  public boolean owns(Transaction transaction) {
    return transactions.storeId().owns(transaction);
  }

  @Override
  public ReplicatedKv withTimeout(Duration newTimeout) {
    Deadline.checkTimeout(newTimeout, "timeout");
    return new ShardedKv(shards, leases, watches, newTimeout);
  }
}
