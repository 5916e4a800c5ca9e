// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyLockedException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvMap;
import io.kvorum.api.LargeValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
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
import io.kvorum.raft.internal.client.GroupWrites.Submitted;
import io.kvorum.raft.internal.health.TimeObservers;
import io.kvorum.raft.internal.read.TimestampSource;
import io.kvorum.raft.internal.runtime.CallThreads;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.internal.txn.StoreId;
import io.kvorum.raft.internal.watch.Watches;
import io.kvorum.raft.observe.Call;
import io.kvorum.store.ArgumentChecks;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The replicated store as one node offers it, with one timeout. */
public final class NodeKv implements ReplicatedKv, LeaseLog.Source {

  private static final byte[] NO_BYTES = {};

  private final GroupReads reads;
  private final GroupWrites writes;
  private final Transactions transactions;
  private final GroupOutcomes outcomes;
  private final StoreLeases leases;
  private final Watches watches;
  private final CallThreads threads;
  private final TimeObservers times;
  private final Duration timeout;
  private final @Nullable Deadline end;

  public NodeKv(
      GroupReads reads,
      GroupWrites writes,
      Transactions transactions,
      GroupOutcomes outcomes,
      StoreLeases leases,
      Watches watches,
      CallThreads threads,
      TimeObservers times,
      Duration timeout) {
    this(reads, writes, transactions, outcomes, leases, watches, threads, times, timeout, null);
  }

  private NodeKv(
      GroupReads reads,
      GroupWrites writes,
      Transactions transactions,
      GroupOutcomes outcomes,
      StoreLeases leases,
      Watches watches,
      CallThreads threads,
      TimeObservers times,
      Duration timeout,
      @Nullable Deadline end) {
    this.reads = reads;
    this.writes = writes;
    this.transactions = transactions;
    this.outcomes = outcomes;
    this.leases = leases;
    this.watches = watches;
    this.threads = threads;
    this.times = times;
    this.timeout = timeout;
    this.end = end;
  }

  /** The same store, which finds the timestamps of its reads in another way. */
  public NodeKv reading(TimestampSource timestamps) {
    return new NodeKv(
        reads.with(timestamps),
        writes,
        transactions,
        outcomes,
        leases,
        watches,
        threads,
        times,
        timeout);
  }

  @Override
  public Commit put(byte[] key, byte[] value) {
    return submit("put", Call.PUT, List.of(new Mutation.Put(key, value, 0))).await();
  }

  @Override
  public Commit delete(byte[] key) {
    return submit("delete", Call.DELETE, List.of(new Mutation.Delete(key))).await();
  }

  @Override
  public Commit deletePrefix(byte[] prefix) {
    return deletePrefix("deletePrefix", prefix).await();
  }

  @Override
  public Commit write(List<Mutation> mutations) {
    return submit("write", Call.WRITE, mutations).await();
  }

  @Override
  public UpdateResult write(List<Mutation> mutations, List<Update> updates) {
    writes.refuseBeside("write");
    UpdateCall call = new UpdateCall(mutations, updates);
    if (!call.suits(writes)) {
      return inTransaction(mutations, updates);
    }
    Submitted submitted = submit(call);
    Supplier<NodeKv> rest = () -> until(submitted.deadline());
    try {
      return call.result(submitted.await(), rest);
    } catch (KeyLockedException e) { // a transaction waits until the key is free
      return rest.get().inTransaction(mutations, updates);
    }
  }

  private UpdateResult inTransaction(List<Mutation> mutations, List<Update> updates) {
    return ReplicatedKv.super.write(mutations, updates);
  }

  @Override
  public Commit putStream(byte[] key, InputStream value, long expireAt) {
    writes.refuseBeside("putStream");
    return stream(Mutation.put(key, NO_BYTES, expireAt), value);
  }

  @Override
  public Commit putStream(byte[] key, InputStream value, Duration timeToLive) {
    writes.refuseBeside("putStream");
    return stream(Mutation.put(key, NO_BYTES, timeToLive), value);
  }

  private Commit stream(Mutation put, InputStream value) {
    return times.time(Call.STREAM, () -> writes.stream((Mutation.Put) put, value, timeout));
  }

  @Override
  public <T extends @Nullable Object> T transact(Function<Transaction, T> body) {
    writes.refuseBeside("transact");
    return times.time(Call.TRANSACTION, () -> transactions.transact(body, deadline()));
  }

  @Override
  public RequestOutcome outcomeOf(RequestId id) {
    Deadline deadline = deadline();
    return Waiting.until(deadline, outcomes.outcomeOf(id, deadline), UnavailableException::new);
  }

  @Override
  public byte @Nullable [] get(byte[] key, ReadOptions options) {
    return times.time(Call.GET, () -> reads.get(key, options, deadline()));
  }

  @Override
  public @Nullable LargeValue openStream(byte[] key, ReadOptions options) {
    return times.time(Call.OPEN, () -> reads.openStream(key, options, deadline()));
  }

  @Override
  public List<KeyValue> scan(KeyRange range, int limit, ReadOptions options) {
    return times.time(Call.SCAN, () -> reads.scan(range, limit, false, options, deadline()));
  }

  @Override
  public List<KeyValue> reverseScan(KeyRange range, int limit, ReadOptions options) {
    return times.time(Call.SCAN, () -> reads.scan(range, limit, true, options, deadline()));
  }

  @Override
  public MvccCursor openCursor(KeyRange range, boolean reverse, ReadOptions options) {
    return times.time(Call.OPEN, () -> reads.openCursor(range, reverse, options, deadline()));
  }

  @Override
  public ScanPage scanPage(KeyRange range, boolean reverse, int limit, ReadOptions options) {
    return times.time(Call.SCAN, () -> reads.page(range, reverse, limit, options, deadline()));
  }

  @Override
  public ScanPage scanPage(ScanToken token, int limit) {
    ArgumentChecks.notNull(token, "token");
    return scanPage(token.remaining(), token.reverse(), limit, ReadOptions.at(token.timestamp()));
  }

  @Override
  public Flow.Publisher<CommitEvent> watch(KeyRange range, long afterTs) {
    checkWatch(range, afterTs);
    return watches.publisher(range, afterTs, null);
  }

  @Override
  public Flow.Publisher<CommitEvent> watch(KeyRange range, long afterTs, Duration progressEvery) {
    checkWatch(range, afterTs, progressEvery);
    return watches.publisher(range, afterTs, progressEvery);
  }

  /** Refuses what cannot be watched. */
  public static void checkWatch(KeyRange range, long afterTs) {
    ArgumentChecks.range(range);
    ArgumentChecks.timestamp(afterTs, "afterTs");
  }

  /** The same for a watch that tells its progress. */
  public static void checkWatch(KeyRange range, long afterTs, Duration progressEvery) {
    checkWatch(range, afterTs);
    ArgumentChecks.notNull(progressEvery, "progressEvery");
    if (progressEvery.compareTo(ReplicatedKv.SHORTEST_PROGRESS) < 0
        || progressEvery.compareTo(ReplicatedKv.LONGEST_PROGRESS) > 0) {
      throw new InvalidArgumentException(
          "progressEvery is "
              + progressEvery
              + ", allowed are "
              + ReplicatedKv.SHORTEST_PROGRESS
              + " to "
              + ReplicatedKv.LONGEST_PROGRESS);
    }
  }

  @Override
  public CompletableFuture<Commit> putAsync(byte[] key, byte[] value) {
    return handOver(submit("putAsync", Call.PUT, List.of(new Mutation.Put(key, value, 0))));
  }

  @Override
  public CompletableFuture<Commit> deleteAsync(byte[] key) {
    return handOver(submit("deleteAsync", Call.DELETE, List.of(new Mutation.Delete(key))));
  }

  @Override
  public CompletableFuture<Commit> deletePrefixAsync(byte[] prefix) {
    return handOver(deletePrefix("deletePrefixAsync", prefix));
  }

  @Override
  public CompletableFuture<Commit> writeAsync(List<Mutation> mutations) {
    return handOver(submit("writeAsync", Call.WRITE, mutations));
  }

  @Override
  public CompletableFuture<UpdateResult> writeAsync(List<Mutation> given, List<Update> updates) {
    writes.refuseBeside("writeAsync");
    List<Mutation> mutations = GroupWrites.copies(given);
    UpdateCall call = new UpdateCall(mutations, updates);
    if (!call.suits(writes)) {
      return inTransactionAsync(mutations, updates);
    }
    Submitted submitted = submit(call);
    Supplier<NodeKv> rest = () -> until(submitted.deadline());
    return threads.handOver(
        submitted
            .commit()
            .thenCompose(decided -> call.resultAsync(decided, rest))
            .exceptionallyCompose(
                error ->
                    CompletionCause.of(error) instanceof KeyLockedException
                        ? rest.get().inTransactionAsync(mutations, call.updates())
                        : CompletableFuture.failedFuture(error)));
  }

  private CompletableFuture<UpdateResult> inTransactionAsync(
      List<Mutation> mutations, List<Update> updates) {
    return ReplicatedKv.super.writeAsync(mutations, updates);
  }

  private Submitted submit(UpdateCall call) {
    return times.timeUntil(Call.WRITE, () -> call.submit(writes, deadline()), Submitted::commit);
  }

  @Override
  public <K, V> KvMap<K, V> map(String prefix, Codec<K> keys, Codec<V> values) {
    KvMap<K, V> map = ReplicatedKv.super.map(prefix, keys, values);
    writes.prefixes().add(prefix);
    return map;
  }

  @Override
  public <T extends @Nullable Object> CompletableFuture<T> transactAsync(
      Function<Transaction, T> body) {
    writes.refuseBeside("transactAsync");
    return threads.handOver(
        times.timeUntil(
            Call.TRANSACTION,
            () -> transactions.transactAsync(body, deadline()),
            result -> result));
  }

  @Override
  public CompletableFuture<RequestOutcome> outcomeOfAsync(RequestId id) {
    return threads.handOver(outcomes.outcomeOf(id, deadline()));
  }

  @Override
  public CompletableFuture<byte @Nullable []> getAsync(byte[] key, ReadOptions options) {
    return reads.getAsync(key, options, deadline());
  }

  @Override
  public CompletableFuture<List<KeyValue>> scanAsync(
      KeyRange range, int limit, ReadOptions options) {
    return reads.scanAsync(range, limit, false, options, deadline());
  }

  @Override
  public CompletableFuture<List<KeyValue>> reverseScanAsync(
      KeyRange range, int limit, ReadOptions options) {
    return reads.scanAsync(range, limit, true, options, deadline());
  }

  @Override
  public CompletableFuture<ScanPage> scanPageAsync(
      KeyRange range, boolean reverse, int limit, ReadOptions options) {
    return reads.pageAsync(range, reverse, limit, options, deadline());
  }

  @Override
  public CompletableFuture<ScanPage> scanPageAsync(ScanToken token, int limit) {
    ArgumentChecks.notNull(token, "token");
    return reads.pageAsync(
        token.remaining(), token.reverse(), limit, ReadOptions.at(token.timestamp()), deadline());
  }

  @Override
  public StoreLeases leaseLog() {
    return leases;
  }

  @Override
  public Duration timeout() {
    return timeout;
  }

  /** Tells this store from others. */
  public StoreId storeId() {
    return transactions.storeId();
  }

  @Override
  public boolean owns(Transaction transaction) {
    return storeId().owns(transaction);
  }

  @Override
  public ReplicatedKv withTimeout(Duration newTimeout) {
    Deadline.checkTimeout(newTimeout, "timeout");
    return new NodeKv(
        reads, writes, transactions, outcomes, leases, watches, threads, times, newTimeout);
  }

  /** The same store for a part of a call, which ends when the whole call does. */
  public NodeKv until(Deadline deadline) {
    return new NodeKv(
        reads, writes, transactions, outcomes, leases, watches, threads, times, timeout, deadline);
  }

  private Deadline deadline() {
    Deadline ofCall = end;
    return ofCall == null ? Deadline.after(timeout) : ofCall;
  }

  private Submitted submit(String name, Call call, List<Mutation> mutations) {
    writes.refuseBeside(name);
    return times.timeUntil(call, () -> writes.write(mutations, deadline()), Submitted::commit);
  }

  private Submitted deletePrefix(String call, byte[] prefix) {
    writes.refuseBeside(call);
    return times.timeUntil(
        Call.DELETE_PREFIX, () -> writes.deletePrefix(prefix, deadline()), Submitted::commit);
  }

  private CompletableFuture<Commit> handOver(Submitted submitted) {
    return threads.handOver(submitted.commit());
  }
}
