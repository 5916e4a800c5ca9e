// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.CommitListeners;
import io.kvorum.api.internal.DiskReads;
import io.kvorum.api.internal.ListingReads;
import io.kvorum.api.internal.MapPrefixes;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.call.AsyncCall;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.lock.LeaseLog;
import java.io.InputStream;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A store whose writes are transactions that check a guard first. */
record GuardedKv(ReplicatedKv kv, Guard guard) implements ReplicatedKv, StoreInternals {

  private static final String NO_STREAM =
      "a stream cannot be guarded by a lock; write it under a new key, then store"
          + " that key's name with a guarded put";
  private static final String NO_PREFIX =
      "deletePrefix cannot be guarded by a lock; scan the range and delete its keys"
          + " in a transaction";

  /**
   * A guard checks a transaction once: a second check would judge the transaction's own writes. The
   * guards are held weakly too, since a guard may refer to its transaction.
   */
  private static final Map<Transaction, Set<Guard>> PASSED =
      Collections.synchronizedMap(new WeakHashMap<>());

  /** Makes the commit of a transaction depend on all guards of a store, if it has any. */
  static void checkGuards(ReplicatedKv store, Transaction tx) {
    if (store instanceof GuardedKv guarded) {
      checkGuards(guarded.kv, tx);
      Set<Guard> passed =
          PASSED.computeIfAbsent(tx, first -> Collections.newSetFromMap(new WeakHashMap<>()));
      if (!passed.contains(guarded.guard)) {
        guarded.guard.check(tx);
        passed.add(guarded.guard);
      }
    }
  }

  /** The store below all guards. */
  static ReplicatedKv unguarded(ReplicatedKv store) {
    return store instanceof GuardedKv guarded ? unguarded(guarded.kv) : store;
  }

  /** Refuses a transaction that belongs to another store than the given keys. */
  static void checkOwns(ReplicatedKv store, Transaction transaction, Supplier<String> keys) {
    Preconditions.notNull(transaction, "transaction");
    if (!store.owns(transaction)) {
      throw new InvalidArgumentException(
          "cannot use the keys \""
              + keys.get()
              + "\" in this transaction, because they belong to another store; create the"
              + " transaction and its maps and leases from the same ReplicatedKv");
    }
  }

  @Override
  public <K, V> KvMap<K, V> map(String prefix, Codec<K> keys, Codec<V> values) {
    return kv.map(prefix, keys, values).guardedBy(guard);
  }

  @Override
  @SuppressWarnings("ReferenceEquality")
  public boolean belongTo(ReplicatedKv store) {
    return store == this;
  }

  @Override
  public ReplicatedKv withOneDeadline() {
    return new GuardedKv(StoreInternals.of(kv).withOneDeadline(), guard);
  }

  @Override
  public long besideBody(LongSupplier write) {
    return StoreInternals.of(kv).besideBody(write);
  }

  /* The log would not check the guard. */
  @Override
  public @Nullable LeaseLog leaseLog() {
    return null;
  }

  @Override
  public ListingReads listingReads() {
    return StoreInternals.of(kv).listingReads();
  }

  @Override
  public MapPrefixes mapPrefixes() {
    return StoreInternals.of(kv).mapPrefixes();
  }

  @Override
  public long reads(Way way) {
    return StoreInternals.of(kv).reads(way);
  }

  @Override
  public DiskReads diskReads() {
    return StoreInternals.of(kv).diskReads();
  }

  @Override
  public long delayedByHoldersNanos() {
    return StoreInternals.of(kv).delayedByHoldersNanos();
  }

  @Override
  public Duration callTimeout() {
    return StoreInternals.of(kv).callTimeout();
  }

  @Override
  public Object owner() {
    return StoreInternals.of(kv).owner();
  }

  @Override
  public ClassLoader classLoader() {
    return StoreInternals.of(kv).classLoader();
  }

  @Override
  public StoreInternals target() {
    return StoreInternals.of(kv).target();
  }

  @Override
  public @Nullable CommitListeners commitListeners() {
    return StoreInternals.of(kv).commitListeners();
  }

  @Override
  public boolean isClosedForGood() {
    return StoreInternals.of(kv).isClosedForGood();
  }

  @Override
  public boolean owns(Transaction transaction) {
    return kv.owns(transaction);
  }

  @Override
  public <T extends @Nullable Object> T transact(Function<Transaction, T> body) {
    return kv.transact(guarded(body));
  }

  @Override
  public <T extends @Nullable Object> CompletableFuture<T> transactAsync(
      Function<Transaction, T> body) {
    return kv.transactAsync(guarded(body));
  }

  private <T extends @Nullable Object> Function<Transaction, T> guarded(
      Function<Transaction, T> body) {
    Preconditions.notNull(body, "body");
    return tx -> {
      checkGuards(this, tx);
      return body.apply(tx);
    };
  }

  @Override
  public Commit put(byte[] key, byte[] value) {
    return write(List.of(Mutation.put(key, value)));
  }

  @Override
  public Commit delete(byte[] key) {
    return write(List.of(Mutation.delete(key)));
  }

  @Override
  public Commit write(List<Mutation> mutations) {
    AtomicReference<Commit> commit = new AtomicReference<>();
    return known(transact(written(mutations, commit)));
  }

  @Override
  public CompletableFuture<Commit> putAsync(byte[] key, byte[] value) {
    return writeAsync(List.of(Mutation.put(key, value)));
  }

  @Override
  public CompletableFuture<Commit> deleteAsync(byte[] key) {
    return writeAsync(List.of(Mutation.delete(key)));
  }

  @Override
  public CompletableFuture<Commit> writeAsync(List<Mutation> mutations) {
    Preconditions.notNull(mutations, "mutations");
    List<Mutation> copies = mutations.stream().map(UpdateBody::copy).toList(); // for a later body
    AtomicReference<Commit> commit = new AtomicReference<>();
    return AsyncCall.extend(
        transactAsync(written(copies, commit)), call -> call.thenApply(GuardedKv::known));
  }

  private static Commit known(AtomicReference<Commit> commit) {
    return Objects.requireNonNull(commit.get(), "the write returned no commit");
  }

  private static Function<Transaction, AtomicReference<Commit>> written(
      List<Mutation> mutations, AtomicReference<Commit> commit) {
    Preconditions.notNull(mutations, "mutations");
    if (mutations.isEmpty()) {
      throw new InvalidArgumentException("a write needs at least one mutation");
    }
    return tx -> {
      mutations.forEach(mutation -> UpdateBody.write(tx, mutation));
      tx.onCommit(commit::set);
      return commit;
    };
  }

  @Override
  public Commit deletePrefix(byte[] prefix) {
    throw new UnsupportedOperationException(NO_PREFIX);
  }

  @Override
  public CompletableFuture<Commit> deletePrefixAsync(byte[] prefix) {
    throw new UnsupportedOperationException(NO_PREFIX);
  }

  @Override
  public Commit putStream(byte[] key, InputStream value, long expireAt) {
    throw new UnsupportedOperationException(NO_STREAM);
  }

  @Override
  public Commit putStream(byte[] key, InputStream value, Duration timeToLive) {
    throw new UnsupportedOperationException(NO_STREAM);
  }

  @Override
  public ReplicatedKv withTimeout(Duration timeout) {
    return new GuardedKv(kv.withTimeout(timeout), guard);
  }

  // ---- reads, and what is known of earlier writes ---------------------------------------------

  @Override
  public RequestOutcome outcomeOf(RequestId id) {
    return kv.outcomeOf(id);
  }

  @Override
  public CompletableFuture<RequestOutcome> outcomeOfAsync(RequestId id) {
    return kv.outcomeOfAsync(id);
  }

  @Override
  public byte @Nullable [] get(byte[] key, ReadOptions options) {
    return kv.get(key, options);
  }

  @Override
  public CompletableFuture<byte @Nullable []> getAsync(byte[] key, ReadOptions options) {
    return kv.getAsync(key, options);
  }

  @Override
  public List<KeyValue> getAll(Collection<byte[]> keys, ReadOptions options) {
    return kv.getAll(keys, options);
  }

  @Override
  public long readTimestamp(ReadOptions options) {
    return kv.readTimestamp(options);
  }

  @Override
  public long readTimestamp(KeyRange range, ReadOptions options) {
    return kv.readTimestamp(range, options);
  }

  @Override
  public CompletableFuture<Long> readTimestampAsync(KeyRange range, ReadOptions options) {
    return kv.readTimestampAsync(range, options);
  }

  @Override
  public @Nullable LargeValue openStream(byte[] key, ReadOptions options) {
    return kv.openStream(key, options);
  }

  @Override
  public List<KeyValue> scan(KeyRange range, int limit, ReadOptions options) {
    return kv.scan(range, limit, options);
  }

  @Override
  public CompletableFuture<List<KeyValue>> scanAsync(
      KeyRange range, int limit, ReadOptions options) {
    return kv.scanAsync(range, limit, options);
  }

  @Override
  public List<KeyValue> reverseScan(KeyRange range, int limit, ReadOptions options) {
    return kv.reverseScan(range, limit, options);
  }

  @Override
  public CompletableFuture<List<KeyValue>> reverseScanAsync(
      KeyRange range, int limit, ReadOptions options) {
    return kv.reverseScanAsync(range, limit, options);
  }

  @Override
  public MvccCursor openCursor(KeyRange range, boolean reverse, ReadOptions options) {
    return kv.openCursor(range, reverse, options);
  }

  @Override
  public Flow.Publisher<CommitEvent> watch(KeyRange range, long afterTs) {
    return kv.watch(range, afterTs);
  }

  @Override
  public Flow.Publisher<CommitEvent> watch(KeyRange range, long afterTs, Duration progressEvery) {
    return kv.watch(range, afterTs, progressEvery);
  }
}
