// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.Owners.Use;
import io.kvorum.api.internal.TransactionInternals;
import io.kvorum.api.internal.call.Preconditions;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A {@link KvMap} inside a transaction, see {@link KvMap#in}. All its reads and writes go through
 * the transaction, so several maps change together or not at all. Use the map only while the body
 * of the transaction runs, like the {@link Transaction} itself.
 *
 * <pre>{@code
 * kv.transact(tx -> {
 *   TransactionMap<String, Long> balances = accounts.in(tx);
 *   balances.merge("ann", -50L, Long::sum);
 *   balances.merge("bob", 50L, Long::sum);
 *   return null;
 * });
 * }</pre>
 */
public final class TransactionMap<K, V> {

  private final ReplicatedKv kv;
  private final MapFormat<K, V> format;
  private final Transaction transaction;

  /**
   * False in the application's transaction, where a second call would repeat a function's writes.
   */
  private final boolean mayRepeatFunctions;

  TransactionMap(
      ReplicatedKv kv,
      MapFormat<K, V> format,
      Transaction transaction,
      boolean mayRepeatFunctions) {
    this.kv = kv;
    this.format = format;
    this.transaction = transaction;
    this.mayRepeatFunctions = mayRepeatFunctions;
  }

  /** Returns the value, or null if there is none. */
  public @Nullable V get(K key) {
    byte[] stored = format.key(key);
    return format.toValueOrNull(stored, admitted(Use.GET).get(stored));
  }

  /** Returns the entries of those keys that have a value, see {@link Transaction#getAll}. */
  public Map<K, V> getAll(Collection<? extends K> keys) {
    return format.getAll(keys, admitted(Use.GET)::getAll);
  }

  /** Returns the value; {@code otherwise} when there is none. */
  public V getOrDefault(K key, V otherwise) {
    V found = get(key);
    return found == null ? otherwise : found;
  }

  /** Returns whether the key has a value. */
  public boolean containsKey(K key) {
    return admitted(Use.GET).exists(format.key(key));
  }

  /**
   * Returns the first {@code limit} entries from {@code from}, inclusive, to {@code to}, exclusive,
   * in the order of the keys; null means unbounded.
   */
  public List<Map.Entry<K, V>> entries(@Nullable K from, @Nullable K to, int limit) {
    return admitted(Use.LIST).scan(format.range(from, to), limit).stream()
        .<Map.Entry<K, V>>map(format::toEntry)
        .toList();
  }

  /** See {@link KvMap#entries} and {@link KvListing#in}. */
  public KvListing<KvEntry<K, V>> entries() {
    return KvListing.of(kv, format, format.range()).in(transaction).map(format::toEntry);
  }

  /** See {@link KvMap#keys} and {@link KvListing#in}. */
  public KvListing<K> keys() {
    return entries().map(KvEntry::getKey);
  }

  /**
   * Returns the number of entries, see {@link KvListing#count}. Any change of the map is a
   * conflict.
   */
  public long size() {
    return entries().count();
  }

  /** Returns the entry of the key with its version, or null if there is none. */
  public @Nullable KvEntry<K, V> getEntry(K key) {
    return format.getEntry(key, admitted(Use.GET)::getAll);
  }

  /**
   * Returns the time at which the value expires, see {@link Transaction#expireAt}; empty if there
   * is none, or it never expires.
   */
  public Optional<Instant> expiryOf(K key) {
    return MapFormat.expiry(admitted(Use.GET).expireAt(format.key(key)));
  }

  /**
   * Writes a value. If the body has read or listed the key, this is an edit, which keeps the JSON
   * members that the codec skips. To drop them, remove the key first.
   */
  public void put(K key, V value) {
    byte[] stored = format.key(key);
    guarded(Use.WRITE).put(stored, bytesToPut(stored, value));
  }

  /** As {@link #put(Object, Object)}; the value expires {@code timeToLive} after the commit. */
  public void put(K key, V value, Duration timeToLive) {
    byte[] stored = format.key(key);
    guarded(Use.WRITE).put(stored, bytesToPut(stored, value), timeToLive);
  }

  private byte[] bytesToPut(byte[] stored, V value) {
    byte[] encoded = format.value(value);
    TransactionInternals internals = transaction.internals();
    try {
      return format.maySkipMembers(encoded) && internals.mayHaveSeen(stored)
          ? edited(stored, internals.getCovered(stored), encoded)
          : encoded;
    } catch (LargeValueException neverDecoded) {
      return encoded;
    }
  }

  /* The bytes to write in the place of those that were found. */
  private byte[] edited(byte[] stored, byte @Nullable [] found, byte[] encoded) {
    return found != null && format.maySkipMembers(encoded)
        ? new SkippedMembers(format.comparison(), stored).keep(found, encoded.clone())
        : encoded;
  }

  /** Writes a value if the key has none; returns the existing value, or null. */
  public @Nullable V putIfAbsent(K key, V value) {
    Preconditions.notNull(value, "value");
    V found = get(key);
    if (found == null) {
      put(key, value);
    }
    return found;
  }

  /**
   * As {@link #putIfAbsent(Object, Object)}; the new value expires {@code timeToLive} after the
   * commit.
   */
  public @Nullable V putIfAbsent(K key, V value, Duration timeToLive) {
    Preconditions.notNull(value, "value");
    Preconditions.notNull(timeToLive, "timeToLive");
    V found = get(key);
    if (found == null) {
      put(key, value, timeToLive);
    }
    return found;
  }

  /**
   * Writes a value if the key has the expected value, and keeps the expiry; returns false
   * otherwise. Compares as {@link KvMap#replace(Object, Object, Object)} does.
   */
  public boolean replace(K key, V expected, V value) {
    Preconditions.notNull(expected, "expected");
    Preconditions.notNull(value, "value");
    byte[] stored = format.key(key);
    boolean isExpected = hasValue(stored, expected);
    if (isExpected) {
      rewrite(stored, edited(stored, transaction.get(stored), encoded(value)));
    }
    return isExpected;
  }

  /** Writes an encoded value if the stored bytes meet a condition, and keeps the expiry. */
  boolean replaceIf(byte[] stored, Predicate<byte @Nullable []> condition, byte[] value) {
    byte[] found = admitted(Use.GET).get(stored);
    boolean holds = condition.test(found);
    if (holds) {
      rewrite(stored, edited(stored, found, value));
    }
    return holds;
  }

  /**
   * As {@link #replace(Object, Object, Object)}, but the new value expires {@code timeToLive} after
   * the commit.
   */
  public boolean replace(K key, V expected, V value, Duration timeToLive) {
    Preconditions.notNull(expected, "expected");
    Preconditions.notNull(value, "value");
    Preconditions.notNull(timeToLive, "timeToLive");
    byte[] stored = format.key(key);
    boolean isExpected = hasValue(stored, expected);
    if (isExpected) {
      put(key, value, timeToLive);
    }
    return isExpected;
  }

  /** Removes the value, if there is one. */
  public void remove(K key) {
    guarded(Use.LIST).delete(format.key(key));
  }

  /**
   * Removes the entry if it has the expected value; returns false if it has another value, or none.
   */
  public boolean remove(K key, V expected) {
    Preconditions.notNull(expected, "expected");
    byte[] stored = format.key(key);
    boolean isExpected = hasValue(stored, expected);
    if (isExpected) {
      guarded(Use.LIST).delete(stored);
    }
    return isExpected;
  }

  private boolean hasValue(byte[] stored, V expected) {
    return format.comparison().expecting(stored, expected).test(admitted(Use.GET).get(stored));
  }

  /** See {@link KvMap#replaceIfVersion}. */
  public boolean replaceIfVersion(K key, String version, V value) {
    byte[] stored = format.key(key);
    return replaceIf(stored, hasVersion(stored, version), encoded(value));
  }

  /** See {@link KvMap#removeIfVersion}. */
  public boolean removeIfVersion(K key, String version) {
    byte[] stored = format.key(key);
    boolean isCurrent = hasVersion(stored, version).test(transaction.get(stored));
    if (isCurrent) {
      guarded(Use.LIST).delete(stored);
    }
    return isCurrent;
  }

  private static Predicate<byte @Nullable []> hasVersion(byte[] stored, String version) {
    Preconditions.notNull(version, "version");
    return found -> found != null && MapFormat.version(stored, found).equals(version);
  }

  boolean update(Update update) {
    return guarded(Use.LIST).update(update);
  }

  /**
   * Passes the current value, or null if there is none, to the function, and writes the result. If
   * the function returns null, the value is removed. The expiry stays.
   *
   * <p>If the result encodes as the current value does, the stored bytes stay as they are,
   * including fields that the codec skips. {@link KvMap#rewriteAll} converts values to the codec's
   * current format.
   *
   * @return the new value, or null
   */
  public @Nullable V compute(
      K key, BiFunction<? super K, ? super @Nullable V, ? extends @Nullable V> function) {
    Preconditions.notNull(function, "function");
    return change(format.key(key), found -> function.apply(key, found));
  }

  /**
   * As {@link #compute(Object, BiFunction)}, but the new value expires {@code timeToLive} after the
   * commit.
   */
  public @Nullable V compute(
      K key,
      BiFunction<? super K, ? super @Nullable V, ? extends @Nullable V> function,
      Duration timeToLive) {
    Preconditions.notNull(function, "function");
    return change(format.key(key), found -> function.apply(key, found), timeToLive);
  }

  /** As {@link #compute(Object, BiFunction, Duration)}, for an encoded key. */
  @Nullable V change(
      byte[] stored, Function<@Nullable V, ? extends @Nullable V> function, Duration timeToLive) {
    Preconditions.notNull(timeToLive, "timeToLive");
    return change(stored, function, bytes -> guarded(Use.WRITE).put(stored, bytes, timeToLive));
  }

  /** As {@link #compute(Object, BiFunction)}, for an encoded key. */
  @Nullable V change(byte[] stored, Function<@Nullable V, ? extends @Nullable V> function) {
    return change(stored, function, bytes -> rewrite(stored, bytes));
  }

  private @Nullable V change(
      byte[] stored,
      Function<@Nullable V, ? extends @Nullable V> function,
      Consumer<byte[]> write) {
    byte[] found = admitted(Use.GET).get(stored);
    V made = function.apply(found == null ? null : format.toValue(stored, found.clone()));
    if (made != null) {
      byte[] encoded = encoded(made);
      boolean isUnchanged =
          found != null && format.comparison().isUnchanged(stored, found, encoded);
      write.accept(isUnchanged ? found : edited(stored, found, encoded));
    } else if (found != null) {
      guarded(Use.LIST).delete(stored);
    }
    return made;
  }

  /**
   * Writes the given value if the key has none. Otherwise passes the current value and the given
   * value to the function, and writes the result. If the function returns null, the value is
   * removed. The expiry stays.
   *
   * <p>The function is called at most once. It gets the given value itself if that is a number,
   * text, enum constant, UUID or time, or a record of those. Otherwise it gets a copy that the
   * codec has made, and may modify it.
   *
   * @return the new value, or null
   */
  public @Nullable V merge(
      K key, V value, BiFunction<? super V, ? super V, ? extends @Nullable V> function) {
    Preconditions.notNull(value, "value");
    Preconditions.notNull(function, "function");
    return compute(
        key, (same, found) -> found == null ? value : combine(key, found, value, function));
  }

  /**
   * As {@link #merge(Object, Object, BiFunction)}, but the new value expires {@code timeToLive}
   * after the commit.
   */
  public @Nullable V merge(
      K key,
      V value,
      BiFunction<? super V, ? super V, ? extends @Nullable V> function,
      Duration timeToLive) {
    Preconditions.notNull(value, "value");
    Preconditions.notNull(function, "function");
    return compute(
        key,
        (same, found) -> found == null ? value : combine(key, found, value, function),
        timeToLive);
  }

  /**
   * Makes the value expire {@code timeToLive} after the commit; returns false if the key has no
   * value.
   */
  public boolean expireAfter(K key, Duration timeToLive) {
    return guarded(Use.LIST).update(Update.expireAfter(format.key(key), timeToLive));
  }

  /* A function may modify its operand, and the next run of the body needs the original. */
  private @Nullable V combine(
      K key, V found, V operand, BiFunction<? super V, ? super V, ? extends @Nullable V> function) {
    format.ownership().check(kv, Use.WRITE); // so that a copy keeps its scale
    V copy = Contents.isImmutable(operand) ? null : copyOf(key, operand);
    if (copy == null) {
      return function.apply(found, operand);
    }
    if (!mayRepeatFunctions || Contents.match(operand, copy)) {
      return function.apply(found, copy);
    }
    V unmodified = copyOf(key, operand);
    try {
      V result = function.apply(found, copy);
      if (!Contents.match(copy, unmodified)) {
        return result;
      }
    } catch (RuntimeException e) { // such as a division by a factor that was rounded to zero
      if (!Contents.match(copy, unmodified)) {
        throw e;
      }
    }
    return function.apply(Objects.requireNonNull(get(key)), operand);
  }

  private @Nullable V copyOf(K key, V value) {
    try {
      return format.toValue(format.key(key), format.value(value).clone());
    } catch (RuntimeException e) {
      return null; // an operand, such as a negative amount, need not be a value that can be stored
    }
  }

  /* A put that keeps the expiry of a present value. */
  private void rewrite(byte[] stored, byte[] value) {
    byte[] found = transaction.get(stored);
    if (found == null) {
      guarded(Use.WRITE).put(stored, value);
    } else {
      var _ = guarded(Use.WRITE).update(Update.compareAndSet(stored, found, value));
    }
  }

  /* The bytes of a value that is about to be written. */
  private byte[] encoded(V value) {
    format.ownership().check(kv, Use.WRITE);
    return format.value(value);
  }

  /* The transaction, for a write or a removal. */
  private Transaction guarded(Use use) {
    GuardedKv.checkGuards(kv, admitted(use));
    return transaction;
  }

  private Transaction admitted(Use use) {
    format.ownership().check(kv, use);
    return transaction;
  }
}
