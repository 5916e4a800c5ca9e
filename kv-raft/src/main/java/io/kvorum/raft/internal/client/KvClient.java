// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.Commit;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.Guard;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.RequestId;
import io.kvorum.api.RequestOutcome;
import io.kvorum.api.Transaction;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.Update;
import io.kvorum.api.UpdateResult;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.call.AsyncCall;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.raft.internal.client.Routing.Target;
import io.kvorum.raft.internal.client.group.GroupReads;
import io.kvorum.raft.internal.client.group.GroupReads.Scan;
import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.client.txn.CarriedBodies;
import io.kvorum.raft.internal.client.txn.KeyOrder;
import io.kvorum.raft.internal.client.txn.StoreReads;
import io.kvorum.raft.internal.group.AuditEvent;
import io.kvorum.raft.internal.group.health.TimeObservers;
import io.kvorum.raft.internal.net.protocol.WrongShardException;
import io.kvorum.raft.internal.runtime.CallThreads;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.observe.Call;
import io.kvorum.store.ArgumentChecks;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The replicated store with one timeout: checks each call, times it, and sends it to the groups
 * that hold its keys. A call for one group of many costs what it costs in a store of one group.
 */
public final class KvClient implements ReplicatedKv {

  private static final byte[] NO_BYTES = {};

  private final Router router;
  private final Transactions transactions;
  private final CallThreads threads;
  private final TimeObservers times;
  private final Duration timeout;
  private final @Nullable Deadline end; // of the call whose steps this client makes

  KvClient(
      Router router,
      CallThreads threads,
      TimeObservers times,
      Duration timeout,
      @Nullable Deadline end) {
    this.router = router;
    this.transactions = router.transactions();
    this.threads = threads;
    this.times = times;
    this.timeout = timeout;
    this.end = end;
  }

  /* Every call begins here, before it changes any shared state. */
  Deadline deadline() {
    StackReserve.check();
    Deadline ofCall = end;
    return ofCall == null ? threads.scheduler().deadline(timeout) : ofCall;
  }

  /* For the steps of a call that is timed as a whole. */
  KvClient within(Deadline deadline) {
    return new KvClient(router, threads, new TimeObservers(deadline.ticker()), timeout, deadline);
  }

  @Override
  public ReplicatedKv withOneDeadline() {
    return new KvClient(router, threads, times, timeout, deadline());
  }

  /* Times a call until its end, and then hands it to the threads for code of users. */
  private <T extends @Nullable Object> CompletableFuture<T> async(
      Call call, Supplier<CompletableFuture<T>> work) {
    return threads.handOver(
        times.timeAsync(call, work, task -> threads.users(deadline()).execute(task)),
        CarriedBodies.ofThisThread());
  }

  static <T> T await(CompletableFuture<T> answer, Deadline deadline) {
    return Waiting.until(deadline, answer, UnavailableException::new);
  }

  // ---- writes --------------------------------------------------------------------------------

  @Override
  public Commit put(byte[] key, byte[] value) {
    return commit(Call.PUT, List.of(new Mutation.Put(key, value, 0)));
  }

  @Override
  public Commit delete(byte[] key) {
    return commit(Call.DELETE, List.of(new Mutation.Delete(key)));
  }

  @Override
  public Commit write(List<Mutation> mutations) {
    return commit(Call.WRITE, mutations);
  }

  @Override
  public CompletableFuture<Commit> putAsync(byte[] key, byte[] value) {
    return commitAsync(Call.PUT, List.of(new Mutation.Put(key, value, 0)));
  }

  @Override
  public CompletableFuture<Commit> deleteAsync(byte[] key) {
    return commitAsync(Call.DELETE, List.of(new Mutation.Delete(key)));
  }

  @Override
  public CompletableFuture<Commit> writeAsync(List<Mutation> mutations) {
    return commitAsync(Call.WRITE, mutations);
  }

  private Commit commit(Call call, List<Mutation> mutations) {
    transactions.refuseBeside();
    return times.time(call, () -> commit(mutations, deadline()));
  }

  Commit commit(List<Mutation> mutations, Deadline deadline) {
    PlainWrite write = new PlainWrite(mutations);
    return router.call(
        deadline,
        routing -> {
          Target target = routing.soleTarget(mutations);
          return target == null
              ? transactions.transact(tx -> writeAll(tx, mutations), deadline).commit()
              : submit(target, write, deadline).await();
        });
  }

  private CompletableFuture<Commit> commitAsync(Call call, List<Mutation> given) {
    transactions.refuseBeside();
    return async(
        call,
        () -> {
          PlainWrite write = new PlainWrite(given);
          Deadline deadline = deadline();
          return router.callAsync(
              deadline,
              routing -> {
                Target target = routing.soleTarget(write.mutations());
                if (target != null) {
                  return submit(target, write, deadline).commit();
                }
                List<Mutation> copies = write.copies();
                return transactions
                    .transactAsync(tx -> writeAll(tx, copies), deadline)
                    .thenApply(Written::commit);
              });
        });
  }

  private static GroupWrites.Submitted submit(Target target, PlainWrite write, Deadline deadline) {
    return target.submit(until -> write.submit(target.writes(), until), false, deadline);
  }

  /* The body of a transaction that only writes. Its result is complete when the transaction is. */
  private static Written writeAll(Transaction tx, List<Mutation> mutations) {
    for (Mutation mutation : mutations) {
      if (!(mutation instanceof Mutation.Put put)) {
        tx.delete(mutation.key());
      } else if (put.timeToLiveMillis() != 0) {
        tx.put(put.key(), put.value(), Duration.ofMillis(put.timeToLiveMillis()));
      } else {
        tx.put(put.key(), put.value(), put.expireAt());
      }
    }
    Written written = new Written(new CompletableFuture<>());
    tx.onCommit(written.outcome()::complete);
    return written;
  }

  private record Written(CompletableFuture<Commit> outcome) {
    Commit commit() {
      return Blocking.join(outcome);
    }
  }

  // ---- updates -------------------------------------------------------------------------------

  @Override
  public UpdateResult write(List<Mutation> mutations, List<Update> updates) {
    transactions.refuseBeside();
    return times.time(Call.WRITE, () -> update(new UpdateCall(mutations, updates), deadline()));
  }

  private UpdateResult update(UpdateCall call, Deadline deadline) {
    return router.call(
        deadline,
        routing -> {
          Target target = call.target(routing);
          return target == null || !renewsLittle(call, deadline)
              ? within(deadline).inTransaction(call)
              : call.result(submit(target, call, deadline).await(), target.reads(), deadline);
        });
  }

  @Override
  public CompletableFuture<UpdateResult> writeAsync(
      List<Mutation> mutations, List<Update> updates) {
    transactions.refuseBeside();
    return async(
        Call.WRITE,
        () -> updateAsync(new UpdateCall(GroupWrites.copies(mutations), updates), deadline()));
  }

  private boolean renewsLittle(UpdateCall call, Deadline deadline) {
    List<byte[]> keys = call.renewedKeys();
    return keys.isEmpty()
        || UpdateCall.areShort(within(deadline).getAll(keys, ReadOptions.linearizable()));
  }

  private CompletableFuture<UpdateResult> updateAsync(UpdateCall call, Deadline deadline) {
    return call.renewedKeys().isEmpty()
        ? updateAsync(call, true, deadline)
        : CompletableFuture.supplyAsync(() -> renewsLittle(call, deadline), threads.background())
            .thenCompose(isShort -> updateAsync(call, isShort, deadline));
  }

  private CompletableFuture<UpdateResult> updateAsync(
      UpdateCall call, boolean suitsLog, Deadline deadline) {
    return router.callAsync(
        deadline,
        routing -> {
          Target target = call.target(routing);
          return target == null || !suitsLog
              ? within(deadline).inTransactionAsync(call)
              : submit(target, call, deadline)
                  .commit()
                  .thenCompose(decided -> call.resultAsync(decided, target.reads(), deadline));
        });
  }

  private static GroupWrites.Submitted submit(Target target, UpdateCall call, Deadline deadline) {
    return target.submit(until -> call.submit(target.writes(), until), true, deadline);
  }

  private UpdateResult inTransaction(UpdateCall call) {
    return ReplicatedKv.super.write(call.mutations(), call.updates());
  }

  private CompletableFuture<UpdateResult> inTransactionAsync(UpdateCall call) {
    return AsyncCall.answerOf(ReplicatedKv.super.writeAsync(call.mutations(), call.updates()));
  }

  // ---- prefixes ------------------------------------------------------------------------------

  @Override
  public Commit deletePrefix(byte[] prefix) {
    transactions.refuseBeside();
    return times.time(
        Call.DELETE_PREFIX, () -> new PrefixDeleteCall(this, router, prefix, deadline()).run());
  }

  @Override
  public CompletableFuture<Commit> deletePrefixAsync(byte[] prefix) {
    transactions.refuseBeside();
    return async(
        Call.DELETE_PREFIX,
        () -> new PrefixDeleteCall(this, router, prefix, deadline()).start(threads.background()));
  }

  /** See {@code GroupClient.audit}; waits for it. */
  public void audit(AuditEvent event) {
    Blocking.join(router.group().audit(event));
  }

  // ---- streams, transactions, outcomes -------------------------------------------------------

  @Override
  public Commit putStream(byte[] key, InputStream value, long expireAt) {
    return stream(Mutation.put(key, NO_BYTES, expireAt), value, null);
  }

  @Override
  public Commit putStream(byte[] key, InputStream value, Duration timeToLive) {
    return stream(Mutation.put(key, NO_BYTES, timeToLive), value, null);
  }

  /**
   * As {@link #putStream(byte[], InputStream, long)}, unless another write of the key comes first.
   *
   * @param put the key and its expiry; its value is ignored
   * @param unchangedSince gives a timestamp at which the caller has read the key, or throws. It is
   *     asked when the stream has ended, because a stream may outlast the retention
   * @throws io.kvorum.api.WriteConflictException if the key has a version above that timestamp
   */
  public Commit putStreamIfUnchanged(
      Mutation.Put put, InputStream value, LongSupplier unchangedSince) {
    return stream(put, value, unchangedSince);
  }

  /* The timeout counts for finding the group, and then for each blob. */
  private Commit stream(Mutation put, InputStream value, @Nullable LongSupplier unchangedSince) {
    transactions.refuseBeside();
    return times.time(
        Call.STREAM,
        () -> {
          ArgumentChecks.writeKey(put.key());
          Deadline deadline = deadline();
          Target owner =
              router.read(
                  deadline,
                  routing -> {
                    Target target = routing.targetOf(put.key());
                    target.checkOwns(put.key(), deadline);
                    return target;
                  });
          return streamTo(owner, (Mutation.Put) put, value, unchangedSince);
        });
  }

  /* A stream cannot be read again, so only a value that is still in memory follows its key. */
  private Commit streamTo(
      Target owner, Mutation.Put put, InputStream value, @Nullable LongSupplier unchangedSince) {
    AtomicReference<byte @Nullable []> buffered = new AtomicReference<>();
    try {
      return owner.stream(put, value, unchangedSince, buffered::set, timeout);
    } catch (UnavailableException e) {
      byte[] whole = buffered.get();
      if (!WrongShardException.isReasonOf(e) || router.routes() == router.oneRange()) {
        throw e;
      } else if (whole == null || unchangedSince != null) {
        throw new UnavailableException(
            "the key moved to another group while its value was being uploaded; write it again", e);
      }
      return router.call(
          deadline(),
          routing ->
              routing.targetOf(put.key()).stream(
                  put, new ByteArrayInputStream(whole), null, same -> {}, timeout));
    }
  }

  @Override
  public <T extends @Nullable Object> T transact(Function<Transaction, T> body) {
    transactions.refuseBeside();
    return times.time(Call.TRANSACTION, () -> transactions.transact(body, deadline()));
  }

  @Override
  public <T extends @Nullable Object> CompletableFuture<T> transactAsync(
      Function<Transaction, T> body) {
    transactions.refuseBeside();
    return async(Call.TRANSACTION, () -> transactions.transactAsync(body, deadline()));
  }

  @Override
  public RequestOutcome outcomeOf(RequestId id) {
    Preconditions.notNull(id, "id");
    Deadline deadline = deadline();
    return await(router.routes().outcomeOf(id, deadline), deadline);
  }

  @Override
  public CompletableFuture<RequestOutcome> outcomeOfAsync(RequestId id) {
    Preconditions.notNull(id, "id");
    return threads.handOver(router.routes().outcomeOf(id, deadline()));
  }

  // ---- reads of keys -------------------------------------------------------------------------

  @Override
  public byte @Nullable [] get(byte[] key, ReadOptions asked) {
    return times.time(
        Call.GET,
        () -> {
          Deadline deadline = check(key, asked);
          ReadOptions options = StoreReads.ofKey(router.storeId(), key, asked);
          return router.read(
              options,
              deadline,
              routing -> routing.readsOf(key, options).get(key, options, deadline));
        });
  }

  @Override
  public CompletableFuture<byte @Nullable []> getAsync(byte[] given, ReadOptions asked) {
    return async(
        Call.GET,
        () -> {
          Deadline deadline = check(given, asked);
          byte[] key = given.clone();
          ReadOptions options = StoreReads.ofKey(router.storeId(), key, asked);
          return router.readAsync(
              options,
              deadline,
              routing -> routing.readsOf(key, options).getAsync(key, options, deadline));
        });
  }

  @Override
  public @Nullable LargeValue openStream(byte[] key, ReadOptions asked) {
    return times.time(
        Call.OPEN,
        () -> {
          Deadline deadline = check(key, asked);
          ReadOptions options = StoreReads.ofKey(router.storeId(), key, asked);
          return router.read(
              options,
              deadline,
              routing -> routing.readsOf(key, options).openStream(key, options, deadline));
        });
  }

  @Override
  public List<KeyValue> getAll(Collection<byte[]> given, ReadOptions options) {
    Preconditions.notNull(given, "keys");
    Preconditions.notNull(options, "options");
    given.forEach(ArgumentChecks::readKey);
    if (given.isEmpty()) {
      return List.of();
    }
    List<byte[]> keys = List.copyOf(given);
    Deadline deadline = deadline();
    return times.time(Call.GET, () -> getAll(keys, options, deadline));
  }

  /* A body may read each group at a timestamp of its own. */
  List<KeyValue> getAll(List<byte[]> keys, ReadOptions asked, Deadline deadline) {
    Map<ReadOptions, List<byte[]>> reads = StoreReads.ofKeys(router.storeId(), keys, asked);
    List<KeyValue> found = new ArrayList<>();
    reads.forEach((options, own) ->
        found.addAll(
            router.read(options, deadline, routing -> getAll(routing, own, options, deadline))));
    return reads.size() == 1 ? found : KeyOrder.of(keys, found);
  }

  private static List<KeyValue> getAll(
      Routing routing, List<byte[]> keys, ReadOptions options, Deadline deadline) {
    Map<GroupReads, List<byte[]>> groups = new LinkedHashMap<>();
    keys.forEach(key ->
        groups.computeIfAbsent(routing.readsOf(key, options), first -> new ArrayList<>()).add(key));
    if (groups.size() == 1) {
      return groups.keySet().iterator().next().getAll(keys, options, deadline);
    }
    ToLongFunction<byte[]> moment =
        options instanceof ReadOptions.At at
            ? key -> at.timestamp()
            : routing.snapshotOf(keys.stream().map(KeyRange::only).toList(), options, deadline);
    List<KeyValue> found = new ArrayList<>();
    groups.forEach((reads, own) ->
        found.addAll(reads.getAll(own, ReadOptions.at(moment.applyAsLong(own.get(0))), deadline)));
    return KeyOrder.of(keys, found);
  }

  @Override
  public long readTimestamp(KeyRange range, ReadOptions options) {
    Deadline deadline = check(range, options);
    StoreReads.Scan checked = StoreReads.ofRange(router.storeId(), range, false, options);
    return checked == null
        ? timestampOf(range, options, deadline)
        : checked.continuesAt(timestampOf(range, checked.options(), deadline));
  }

  @Override
  public CompletableFuture<Long> readTimestampAsync(KeyRange range, ReadOptions options) {
    return threads.handOver(
        router.find(ReadKeys.of(range), options, check(range, options)),
        CarriedBodies.ofThisThread());
  }

  long timestampOf(KeyRange range, ReadOptions options, Deadline deadline) {
    return await(router.find(ReadKeys.of(range), options, deadline), deadline);
  }

  private Deadline check(byte[] key, ReadOptions options) {
    ArgumentChecks.readKey(key);
    Preconditions.notNull(options, "options");
    return deadline();
  }

  Deadline check(KeyRange range, ReadOptions options) {
    ArgumentChecks.range(range);
    Preconditions.notNull(options, "options");
    return deadline();
  }

  // ---- reads of ranges -----------------------------------------------------------------------

  @Override
  public List<KeyValue> scan(KeyRange range, int limit, ReadOptions options) {
    return times.time(Call.SCAN, () -> ranges().read(new Scan(range, false, limit), options));
  }

  @Override
  public List<KeyValue> reverseScan(KeyRange range, int limit, ReadOptions options) {
    return times.time(Call.SCAN, () -> ranges().read(new Scan(range, true, limit), options));
  }

  @Override
  public CompletableFuture<List<KeyValue>> scanAsync(
      KeyRange range, int limit, ReadOptions options) {
    return async(Call.SCAN, () -> ranges().readAsync(new Scan(range, false, limit), options));
  }

  @Override
  public CompletableFuture<List<KeyValue>> reverseScanAsync(
      KeyRange range, int limit, ReadOptions options) {
    return async(Call.SCAN, () -> ranges().readAsync(new Scan(range, true, limit), options));
  }

  @Override
  public MvccCursor openCursor(KeyRange range, boolean reverse, ReadOptions options) {
    return times.time(
        Call.OPEN,
        () -> {
          Deadline deadline = check(range, options);
          StoreReads.Scan checked = StoreReads.ofRange(router.storeId(), range, reverse, options);
          return checked == null
              ? ranges().openCursor(range, reverse, options, deadline)
              : checked.following(ranges().openCursor(range, reverse, checked.options(), deadline));
        });
  }

  private RangeCalls ranges() {
    return new RangeCalls(this, router, threads);
  }

  // ---- watches and views ---------------------------------------------------------------------

  @Override
  public Flow.Publisher<CommitEvent> watch(KeyRange range, long afterTs) {
    checkWatch(range, afterTs);
    return router.routes().watch(range, afterTs, null);
  }

  @Override
  public Flow.Publisher<CommitEvent> watch(KeyRange range, long afterTs, Duration progressEvery) {
    checkWatch(range, afterTs);
    Preconditions.notNull(progressEvery, "progressEvery");
    if (progressEvery.compareTo(SHORTEST_PROGRESS) < 0
        || progressEvery.compareTo(LONGEST_PROGRESS) > 0) {
      throw new InvalidArgumentException(
          "progressEvery is "
              + progressEvery
              + ", but must be between "
              + SHORTEST_PROGRESS
              + " and "
              + LONGEST_PROGRESS);
    }
    return router.routes().watch(range, afterTs, progressEvery);
  }

  private static void checkWatch(KeyRange range, long afterTs) {
    ArgumentChecks.range(range);
    ArgumentChecks.timestamp(afterTs, "afterTs");
  }

  @Override
  public StoreInternals internals() {
    return new ClientInternals(this, router, threads, times, timeout);
  }

  @Override
  public List<Guard> guards() {
    return List.of();
  }

  @Override
  public boolean owns(Transaction transaction) {
    return router.storeId().owns(transaction);
  }

  @Override
  public KvClient withTimeout(Duration newTimeout) {
    Deadline.checkTimeout(newTimeout, "timeout");
    return new KvClient(router, threads, times, newTimeout, null);
  }
}
