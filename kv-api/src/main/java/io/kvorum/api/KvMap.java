// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.ListingIndex;
import io.kvorum.api.internal.Owners.Use;
import io.kvorum.api.internal.ReadOnlyKv;
import io.kvorum.api.internal.RetryLoop;
import io.kvorum.api.internal.call.AsyncCall;
import io.kvorum.api.internal.call.DefaultRead;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.listing.KeySelection;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A replicated map with keys and values of your own types. It is a view of all keys of a {@link
 * ReplicatedKv} that begin with a prefix, so it costs nothing to create, holds nothing in memory,
 * and shows the same entries on every replica.
 *
 * <p>Each method is one call of the store, and keeps the promises that {@link ReplicatedKv} makes
 * for writes, reads, deadlines, errors and threads. {@link #putIfAbsent}, {@link #replace} and
 * {@link #remove(Object, Object)} are {@link Update updates}, which are evaluated in the order of
 * the log. They cost one log entry, even if their condition fails. {@link #compute} and {@link
 * #merge} are transactions, whose function may run more than once. To make several calls atomic,
 * use {@link #in}.
 *
 * <p>{@code replace}, {@code compute} and {@code merge} keep the expiry of the value, unless they
 * are given a time to live. {@code put} replaces both the value and its expiry.
 *
 * <p>An edit of a JSON value keeps the stored members that the codec skips, such as the fields of a
 * newer version. Edits are the calls that read a value and write it again; {@code put} is none. An
 * edit throws {@link CodecException} if it changes a list element that has such members, unless
 * they are null.
 *
 * <p>The first write enters the map in the store's register of owners, which takes one more log
 * entry. A call that would touch the keys of another owner throws {@link InvalidArgumentException};
 * see {@link ReplicatedKv#map}.
 *
 * <p>A value is never null. If bytes in the store cannot be decoded, the call ends with {@link
 * CodecException}, which names the key. In a listing, only the {@link KvEntry} in question throws
 * it.
 *
 * <p>Two values match if they have the same encoding, so their class needs no {@code equals}. They
 * also match if they are equal both by {@code equals} and in all fields, such as records with a set
 * in another order. A function may modify the values that it gets.
 *
 * <p>An asynchronous call encodes its keys and values before it returns, so you may change them
 * afterwards. Its function gets copies that the codecs have decoded, but see {@link #mergeAsync}.
 *
 * <pre>{@code
 * KvMap<String, Long> visits = kv.map("counts/", Codec.utf8(), Codec.int64());
 * visits.merge("/home", 1L, Long::sum); // reads, computes and writes in one step
 * Long home = visits.get("/home");
 * List<String> pages = visits.stream().map(Map.Entry::getKey).toList(); // in order
 * }</pre>
 */
public final class KvMap<K, V> {

  private final ReplicatedKv kv;
  private final MapFormat<K, V> format;

  KvMap(ReplicatedKv kv, MapFormat<K, V> format) {
    this.kv = kv;
    this.format = format;
  }

  /**
   * Returns a view of this map whose writes commit only if the guard still holds at the commit, see
   * {@link ReplicatedKv#guardedBy}. {@link #clear} cannot be guarded.
   */
  public KvMap<K, V> guardedBy(Guard guard) {
    return new KvMap<>(kv.guardedBy(guard), format);
  }

  /**
   * Returns a view of this map whose reads all have these options, such as those of a {@link
   * KvSnapshot}. A view of one timestamp refuses other options. Writes, transactions, mirrors and
   * feeds of the view throw {@link UnsupportedOperationException}.
   *
   * @since 0.11
   */
  public KvMap<K, V> with(ReadOptions options) {
    return new KvMap<>(new ReadOnlyKv(kv, options), format);
  }

  /**
   * Opens a copy of this map in memory that follows the store. Returns when the copy is complete; a
   * million entries take seconds.
   *
   * @param limit the maximum number of entries in the copy
   * @throws UnavailableException if the copy is not complete in time
   * @throws OverloadedException if there are more entries than the limit, or the replica has no
   *     room for another watch
   */
  public KvMirror<K, V> mirror(int limit, Duration timeout) {
    Preconditions.notNull(timeout, "timeout");
    ReadOnlyKv.refuse(kv);
    KvMirror<K, V> mirror = new KvMirror<>(this, limit);
    try {
      mirror.await(0, timeout);
      format.ownership().check(kv, Use.LIST); // only now, since the store may have been starting
      return mirror;
    } catch (RuntimeException e) {
      mirror.close();
      throw e;
    }
  }

  /**
   * Starts to pass the changes of this map to a handler, in commit order, from the handler's stored
   * position. The feed survives failures of the handler and outages of the store, and runs until it
   * or the store is closed. It takes one thread and one watch.
   *
   * <p>A feed keeps the next expiries of its map in memory: up to 16 MiB, or about 80,000 short
   * keys. It finds them with one scan at the handler's position when it starts, and scans again
   * whenever all of them have passed. So a map with millions of expiring entries costs a scan for
   * every 80,000 expiries.
   */
  public BackgroundTask feed(FeedHandler<K, V> handler) {
    Preconditions.notNull(handler, "handler");
    ReadOnlyKv.refuse(kv);
    MapFeed<K, V> feed = new MapFeed<>(kv(), format, handler);
    return RetryLoop.start(
        "kvorum-feed-" + prefix(),
        kv(),
        loop -> {
          format.ownership().check(kv, Use.LIST);
          feed.run(loop);
        });
  }

  /** The entry in its encoded form, to be written. Leases call this, see {@code MapEntryBytes}. */
  KeyValue bytes(K key, V value) {
    byte[] stored = format.key(key);
    Supplier<byte[]> encoded = format.copyOnceAdmitted(value);
    format.ownership().check(kv, Use.WRITE);
    return new KeyValue(stored, encoded.get());
  }

  /** All guards of this map combined into one guard; null if it has none. Leases call this, too. */
  @Nullable Guard guard() {
    return kv.guards().isEmpty() ? null : tx -> GuardedKv.checkGuards(kv, tx);
  }

  /** Returns the prefix of all its keys in the store. */
  public String prefix() {
    return Codec.utf8().decode(format.prefix());
  }

  /** The store, for reading. */
  ReplicatedKv kv() {
    return GuardedKv.unguarded(kv);
  }

  /** The store, for one call that the register of owners has admitted. */
  ReplicatedKv admitted(Use use) {
    return format.ownership().admit(kv, use);
  }

  private ReplicatedKv reading(ReadOptions options) {
    return format.ownership().admit(kv, Use.GET, Preconditions.notNull(options, "options"));
  }

  private <T extends @Nullable Object> CompletableFuture<T> admittedAsync(
      Use use, Function<ReplicatedKv, CompletableFuture<T>> call) {
    return format.ownership().admitAsync(kv, use, call);
  }

  MapFormat<K, V> format() {
    return format;
  }

  /**
   * Returns a view of this map inside a transaction, which may use other maps too. A {@link
   * #guardedBy guard} of the map is checked in that transaction, at the map's first write.
   *
   * @throws InvalidArgumentException if the transaction belongs to another store, see {@link
   *     ReplicatedKv#owns}
   */
  public TransactionMap<K, V> in(Transaction transaction) {
    GuardedKv.checkOwns(kv, transaction, this::prefix);
    return new TransactionMap<>(kv, format, transaction, /* mayRepeatFunctions= */ false);
  }

  /** Returns the newest value, linearizable, or null if there is none. */
  public @Nullable V get(K key) {
    return get(key, DefaultRead.OPTIONS);
  }

  /** Returns the value that a read with these options sees, or null if there is none. */
  public @Nullable V get(K key, ReadOptions options) {
    byte[] stored = format.key(key);
    byte[] found = reading(options).get(stored, options);
    return found == null ? null : LastRead.decode(format, stored, found);
  }

  /** Returns the newest value, linearizable; {@code otherwise} when there is none. */
  public V getOrDefault(K key, V otherwise) {
    V found = get(key);
    return found == null ? otherwise : found;
  }

  /** Returns whether the key has a value. */
  public boolean containsKey(K key) {
    byte[] stored = format.key(key);
    return admitted(Use.GET).exists(stored);
  }

  /**
   * Returns the values of these keys, all from one state, in the order of the keys; absent keys are
   * left out.
   */
  public Map<K, V> getAll(Collection<? extends K> keys) {
    return format.getAll(keys, stored -> admitted(Use.GET).getAll(stored));
  }

  /** As {@link #getAll(Collection)}, from the state that a read with these options sees. */
  public Map<K, V> getAll(Collection<? extends K> keys, ReadOptions options) {
    return format.getAll(keys, stored -> reading(options).getAll(stored, options));
  }

  /**
   * Returns the newest entry of the key with its version, linearizable, or null if there is none.
   */
  public @Nullable KvEntry<K, V> getEntry(K key) {
    return format.getEntry(key, stored -> admitted(Use.GET).getAll(stored));
  }

  /** Returns all entries, as a listing to narrow down and read. */
  public KvListing<KvEntry<K, V>> entries() {
    return stored(format.range()).map(format::toEntry);
  }

  /**
   * Returns all keys, as a listing to narrow down and read. It decodes no value. A key that cannot
   * be decoded throws {@link CodecException}; {@link #entries} can list past it.
   */
  public KvListing<K> keys() {
    return entries().map(KvEntry::getKey);
  }

  /**
   * For tables: the entries in the order of a secondary index.
   *
   * @hidden
   */
  public KvListing<KvEntry<K, V>> entriesBy(ListingIndex index) {
    Preconditions.notNull(index, "index");
    return KvListing.of(kv, format.ownership(), KeySelection.of(format.keys(), index))
        .map(format::toEntry);
  }

  private KvListing<KeyValue> stored(KeyRange range) {
    return KvListing.of(kv, format, range);
  }

  /** Writes a value. */
  public Commit put(K key, V value) {
    byte[] stored = format.key(key);
    Supplier<byte[]> encoded = format.valueOnceAdmitted(value);
    return admitted(Use.WRITE).put(stored, encoded.get());
  }

  /** Writes a value that expires {@code timeToLive} after its commit. */
  public Commit put(K key, V value, Duration timeToLive) {
    byte[] stored = format.key(key);
    Supplier<byte[]> encoded = format.valueOnceAdmitted(value);
    return admitted(Use.WRITE).put(stored, encoded.get(), timeToLive);
  }

  /**
   * Writes all these values as one commit: all or none, visible together. If {@code entries} is
   * empty, nothing is written: the result has the newest timestamp and {@link LogPosition#NONE}.
   */
  public Commit putAll(Map<? extends K, ? extends V> entries) {
    Preconditions.notNull(entries, "entries");
    ReadOnlyKv.refuse(kv);
    if (entries.isEmpty()) {
      long newest = kv.readTimestamp(format.range(), ReadOptions.linearizable());
      return new Commit(newest, LogPosition.NONE);
    }
    ReplicatedKv store = admitted(Use.WRITE);
    List<Mutation> mutations = new ArrayList<>(entries.size());
    entries.forEach(
        (key, value) -> mutations.add(new Mutation.Put(format.key(key), format.value(value), 0)));
    return store.write(mutations);
  }

  /** Writes a value if the key has none; returns the existing value, or null. */
  public @Nullable V putIfAbsent(K key, V value) {
    return putIfAbsent(inserting(key, value), map -> map.putIfAbsent(key, value));
  }

  /**
   * As {@link #putIfAbsent(Object, Object)}; the new value expires {@code timeToLive} after its
   * commit.
   */
  public @Nullable V putIfAbsent(K key, V value, Duration timeToLive) {
    Supplier<Update> put = inserting(key, value);
    return putIfAbsent(
        () -> put.get().withTimeToLive(timeToLive), map -> map.putIfAbsent(key, value, timeToLive));
  }

  private Supplier<Update> inserting(K key, V value) {
    byte[] stored = format.key(key);
    Supplier<byte[]> encoded = format.copyOnceAdmitted(value);
    return () -> Update.putIfAbsent(stored, encoded.get());
  }

  private @Nullable V putIfAbsent(
      Supplier<Update> inserting, Function<TransactionMap<K, V>, @Nullable V> body) {
    return orByReading(
        call -> {
          ReplicatedKv store = call.admitted(Use.WRITE);
          Update put = inserting.get();
          return present(put, store.update(put));
        },
        body);
  }

  private @Nullable V present(Update put, UpdateResult result) {
    return format.toValueOrNull(put.key(), result.found());
  }

  /**
   * Writes a value if the key has the expected value; returns false otherwise.
   *
   * <p>A stored value in another format matches if the codec decodes it and then encodes it as it
   * does {@code expected}. A change in fields that the codec skips, or in the order of a set or
   * map, fails the comparison only if {@code expected} is the object that this thread's last {@link
   * #get} returned. {@link #replaceIfVersion} notices every change.
   */
  public boolean replace(K key, V expected, V value) {
    return compare(
        Use.WRITE,
        replacing(key, expected, value),
        expected,
        map -> map.replace(key, expected, value));
  }

  /**
   * As {@link #replace(Object, Object, Object)}; the new value expires {@code timeToLive} after its
   * commit.
   */
  public boolean replace(K key, V expected, V value, Duration timeToLive) {
    Supplier<Update> replacing = replacing(key, expected, value);
    return compare(
        Use.WRITE,
        () -> replacing.get().withTimeToLive(timeToLive),
        expected,
        map -> map.replace(key, expected, value, timeToLive));
  }

  private Supplier<Update> replacing(K key, V expected, V value) {
    Preconditions.notNull(expected, "expected");
    byte[] stored = format.key(key);
    Supplier<byte[]> before = format.copyOnceAdmitted(expected);
    Supplier<byte[]> after = format.copyOnceAdmitted(value);
    return () -> Update.compareAndSet(stored, before.get(), after.get());
  }

  /*
   * The log compares bytes. If the bytes differ but stand for the same value, a transaction
   * compares the values.
   */
  private boolean compare(
      Use use,
      Supplier<Update> change,
      V expected,
      Function<TransactionMap<K, V>, Boolean> byValue) {
    Function<KvMap<K, V>, Boolean> inTheLog =
        call -> {
          ReplicatedKv store = call.admitted(use);
          Update update = change.get();
          UpdateResult result = store.update(update);
          return result.isApplied()
              || (format.comparison().expecting(update.key(), expected).test(result.found())
                  && call.transact(byValue));
        };
    return orByReading(inTheLog, byValue);
  }

  /* While writes are refused, a read still finds out that a condition does not hold. */
  private <T extends @Nullable Object> T orByReading(
      Function<KvMap<K, V>, T> inTheLog, Function<TransactionMap<K, V>, T> body) {
    KvMap<K, V> call = withOneDeadline();
    try {
      return inTheLog.apply(call);
    } catch (DiskFullException | OverloadedException e) {
      return call.transact(body);
    }
  }

  private KvMap<K, V> withOneDeadline() {
    return new KvMap<>(kv.withOneDeadline(), format);
  }

  /** Removes the value, if there is one. */
  public Commit remove(K key) {
    return removeStored(format.key(key));
  }

  /**
   * Removes the entry if it has the expected value; returns false if it has another value, or none.
   * Compares as {@link #replace(Object, Object, Object)} does.
   */
  public boolean remove(K key, V expected) {
    Preconditions.notNull(expected, "expected");
    Update delete = Update.compareAndDelete(format.key(key), format.value(expected));
    return compare(Use.LIST, () -> delete, expected, map -> map.remove(key, expected));
  }

  /**
   * Writes a value if the entry has this {@linkplain KvEntry#version version}, and keeps the
   * expiry. Returns false if the entry has another version or is absent.
   */
  public boolean replaceIfVersion(K key, String version, V value) {
    return transact(map -> map.replaceIfVersion(key, version, value));
  }

  /**
   * Removes the entry if it has this {@linkplain KvEntry#version version}; returns false otherwise.
   */
  public boolean removeIfVersion(K key, String version) {
    return transact(map -> map.removeIfVersion(key, version));
  }

  /** Removes an entry that still has the bytes that were read, whatever became of its objects. */
  boolean removeIfUnchanged(KvEntry<K, V> entry) {
    Update delete = Update.compareAndDelete(entry.stored().key(), entry.stored().value());
    return orByReading(
        call -> call.admitted(Use.LIST).update(delete).isApplied(), map -> map.update(delete));
  }

  Commit removeStored(byte[] key) {
    return admitted(Use.LIST).delete(key);
  }

  /**
   * Removes all entries, as one commit if they are in one group. If the prefix could be the
   * beginning of a table's name, such as "user", the call first reads all keys.
   *
   * @throws InvalidArgumentException if another map, a table, a queue, a counter, a sequence or a
   *     prefix of Kvorum lies within the prefix. A map from text to {@link Codec#int64} resets its
   *     counters instead. {@link KvListing#removeAll} of a whole map without a filter is refused
   *     likewise
   */
  public Commit clear() {
    ReadOnlyKv.refuse(kv);
    format.ownership().checkRemovable(kv);
    format.ownership().check(kv, Use.LIST);
    return kv.deletePrefix(format.prefix());
  }

  /**
   * Rewrites all values in the codec's current format, for example before you drop an old decoder
   * or encryption key. Expiries and concurrent writes are kept. Fields that the codec skips are
   * lost.
   *
   * <p>The call makes many small commits, each with its own timeout. If it fails, call it again.
   * First make sure that no process still writes the old format.
   *
   * @return the number of values whose bytes have changed
   * @throws CodecException for the first value that cannot be decoded, after all others are done
   * @throws LargeValueException likewise, for a large value
   * @since 0.6
   */
  public long rewriteAll() {
    ReadOnlyKv.refuse(kv);
    format.ownership().check(kv, Use.WRITE);
    return new MapRewrite<>(kv, format).run();
  }

  /** See {@link TransactionMap#compute}. The function may run more than once. */
  public @Nullable V compute(
      K key, BiFunction<? super K, ? super @Nullable V, ? extends @Nullable V> function) {
    Preconditions.notNull(function, "function");
    byte[] stored = format.key(key); // once for all runs
    return transact(map -> map.change(stored, found -> function.apply(key, found)));
  }

  /**
   * As {@link #compute(Object, BiFunction)}; the new value expires {@code timeToLive} after its
   * commit.
   */
  public @Nullable V compute(
      K key,
      BiFunction<? super K, ? super @Nullable V, ? extends @Nullable V> function,
      Duration timeToLive) {
    Preconditions.notNull(function, "function");
    byte[] stored = format.key(key); // once for all runs
    return transact(map -> map.change(stored, found -> function.apply(key, found), timeToLive));
  }

  /**
   * See {@link TransactionMap#merge}. The function may run more than once. It receives the given
   * value without any rounding by the codec, even if the value is mutable. The exception is a
   * function that modifies the value, which a trial call with a copy detects.
   */
  public @Nullable V merge(
      K key, V value, BiFunction<? super V, ? super V, ? extends @Nullable V> function) {
    return transact(map -> map.merge(key, value, function));
  }

  /**
   * As {@link #merge(Object, Object, BiFunction)}; the new value expires {@code timeToLive} after
   * its commit.
   */
  public @Nullable V merge(
      K key,
      V value,
      BiFunction<? super V, ? super V, ? extends @Nullable V> function,
      Duration timeToLive) {
    return transact(map -> map.merge(key, value, function, timeToLive));
  }

  /** Returns the time at which the value expires; empty if there is none, or it never expires. */
  public Optional<Instant> expiryOf(K key) {
    byte[] stored = format.key(key);
    return admitted(Use.GET).expiryOf(stored);
  }

  /**
   * Makes the value expire {@code timeToLive} from now, which may be sooner or later than before;
   * returns false if the key has no value.
   */
  public boolean expireAfter(K key, Duration timeToLive) {
    Update update = Update.expireAfter(format.key(key), timeToLive);
    return admitted(Use.LIST).update(update).isApplied();
  }

  /**
   * This map as a {@link ConcurrentMap}, for code that expects one. Its calls go to the store, and
   * may end with the store's exceptions. A null key or value is a NullPointerException.
   *
   * <p>Each call on one key is atomic, and a function may run more than once. {@code put} and
   * {@code remove} return the earlier value, so they are transactions and cost more than those of
   * {@code KvMap}. {@code size} is a {@link KvListing#count}. An iterator reads one state, as
   * {@link #stream()} does.
   *
   * <p>Its methods compare values as this map does, except for {@code equals} and {@code hashCode}.
   * {@code forEach}, {@code replaceAll} and the bulk removals of values and entries process all
   * readable entries, and then throw for the first unreadable one.
   */
  public ConcurrentMap<K, V> asMap() {
    return new ConcurrentKvMap<>(this);
  }

  /**
   * Returns all entries in the order of their keys, see {@link KvListing#stream} and {@link
   * KvEntry}.
   */
  public Stream<Map.Entry<K, V>> stream() {
    return stored(format.range()).stream().map(format::toEntry);
  }

  /** Returns the number of entries, with the cost and the timeout of {@link KvListing#count}. */
  public long size() {
    return entries().count();
  }

  /** See {@link #get(Object)}. */
  public CompletableFuture<@Nullable V> getAsync(K key) {
    byte[] stored = format.key(key);
    return AsyncCall.<byte @Nullable [], @Nullable V>extendWithCodec(
        admittedAsync(Use.GET, store -> store.getAsync(stored)),
        call -> call.thenApply(value -> format.toValueOrNull(stored, value)));
  }

  /** See {@link #put(Object, Object)}. */
  public CompletableFuture<Commit> putAsync(K key, V value) {
    byte[] stored = format.key(key);
    Supplier<byte[]> encoded = format.copyOnceAdmitted(value);
    return admittedAsync(Use.WRITE, store -> store.putAsync(stored, encoded.get()));
  }

  /** See {@link #put(Object, Object, Duration)}. */
  public CompletableFuture<Commit> putAsync(K key, V value, Duration timeToLive) {
    byte[] stored = format.key(key);
    Supplier<byte[]> encoded = format.copyOnceAdmitted(value);
    return admittedAsync(Use.WRITE, store -> store.putAsync(stored, encoded.get(), timeToLive));
  }

  /** See {@link #putIfAbsent(Object, Object)}. */
  public CompletableFuture<@Nullable V> putIfAbsentAsync(K key, V value) {
    Supplier<Update> put = inserting(key, value);
    return AsyncCall.<UpdateResult, @Nullable V>extendWithCodec(
        admittedAsync(Use.WRITE, store -> store.updateAsync(put.get())),
        call -> call.thenApply(result -> present(put.get(), result)));
  }

  /** See {@link #replace(Object, Object, Object)}. */
  public CompletableFuture<Boolean> replaceAsync(K key, V expected, V value) {
    Supplier<Update> update = replacing(key, expected, value);
    byte[] stored = update.get().key();
    Predicate<byte @Nullable []> isExpected = format.comparison().expecting(stored, expected);
    KvMap<K, V> call = withOneDeadline();
    return AsyncCall.extendWithCodec(
        call.admittedAsync(Use.WRITE, store -> store.updateAsync(update.get())),
        first ->
            first.thenCompose(result ->
                isExpected.test(result.found())
                    ? AsyncCall.answerOf(
                        call.transactAsync(
                            map -> map.replaceIf(stored, isExpected, update.get().value())))
                    : CompletableFuture.completedFuture(result.isApplied())));
  }

  /** See {@link #remove(Object)}. */
  public CompletableFuture<Commit> removeAsync(K key) {
    byte[] stored = format.key(key);
    return admittedAsync(Use.LIST, store -> store.deleteAsync(stored));
  }

  /** See {@link #compute}. A bad argument fails the future. */
  public CompletableFuture<@Nullable V> computeAsync(
      K key, BiFunction<? super K, ? super @Nullable V, ? extends @Nullable V> function) {
    byte[] stored;
    try {
      stored = format.key(key);
      Preconditions.notNull(function, "function");
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
    return transactAsync(
        map -> map.change(stored, found -> function.apply(format.copyOf(key, stored), found)));
  }

  /**
   * See {@link #merge}. A bad argument fails the future. The function gets the given value itself
   * if that is a number, text, enum constant, UUID or time, or a record of those. Otherwise it gets
   * a copy that the codec has made.
   */
  public CompletableFuture<@Nullable V> mergeAsync(
      K key, V value, BiFunction<? super V, ? super V, ? extends @Nullable V> function) {
    byte[] stored;
    Supplier<byte[]> encoded;
    try {
      stored = format.key(key);
      encoded = format.copyOnceAdmitted(value);
      Preconditions.notNull(function, "function");
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
    return transactAsync(map -> {
      format.ownership().check(kv, Use.WRITE);
      V copy = format.toValue(stored, encoded.get().clone());
      V operand = Contents.isImmutable(value) ? value : copy;
      return map.change(stored, found -> found == null ? copy : function.apply(found, operand));
    });
  }

  <T extends @Nullable Object> T transact(Function<TransactionMap<K, V>, T> body) {
    return kv.transact(
        tx -> body.apply(new TransactionMap<>(kv, format, tx, /* mayRepeatFunctions= */ true)));
  }

  private <T extends @Nullable Object> CompletableFuture<T> transactAsync(
      Function<TransactionMap<K, V>, T> body) {
    return kv.transactAsync(tx -> body.apply(in(tx)));
  }
}
