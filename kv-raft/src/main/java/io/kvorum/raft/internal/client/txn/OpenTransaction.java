// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeReference;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.StoreReader;
import io.kvorum.api.Transaction;
import io.kvorum.api.Update;
import io.kvorum.api.internal.DeferredUpdates;
import io.kvorum.fsm.interpret.InterpreterLimits;
import io.kvorum.fsm.wire.LargeCopy;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.store.ArgumentChecks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A transaction while its body runs. It reads the local store at a timestamp that can be read.
 *
 * <p>It belongs to the thread that made it, which runs the body, see {@link BodyThread}.
 *
 * <p>Invariants: (1) everything that the body has learned about a key, its absence included, is
 * covered by {@link #readKeys} or {@link #readRanges}, unless the body wrote the key itself; (2)
 * the limits of the state machine hold after every call; (3) a call is carried out, or it throws,
 * and a call of another thread while the body runs is reported by {@link #checkUnspoilt}, too; (4)
 * no key is in both {@link #writes} and {@link #deferred}.
 */
public final class OpenTransaction implements Transaction, DeferredUpdates {

  private static final byte[] NOTHING = {};

  private final StoreReader store;
  private final ArgumentChecks checks;
  private final long readTs;
  private final long begun;
  private final BodyThread thread;
  private final Ticker ticker;

  private final NavigableMap<byte[], Mutation> writes = new TreeMap<>(Arrays::compareUnsigned);

  /** The own writes that are copies of large values. */
  private final NavigableMap<byte[], LargeReference> copies =
      new TreeMap<>(Arrays::compareUnsigned);

  /** Updates of numbers that the log is to apply. The body has not read their results. */
  private final NavigableMap<byte[], List<Update>> deferred =
      new TreeMap<>(Arrays::compareUnsigned);

  private int deferredCount;

  /**
   * For each key of {@link #defer}, the state that its updates met; null while that is not known.
   */
  private final Map<byte[], @Nullable Mutation> met = new TreeMap<>(Arrays::compareUnsigned);

  /** The own writes whose expiry is that of the stored value, which the body has read. */
  private final Set<byte[]> keptExpiries = new TreeSet<>(Arrays::compareUnsigned);

  private final TreeSet<byte[]> readKeys = new TreeSet<>(Arrays::compareUnsigned);
  private final List<KeyRange> readRanges = new ArrayList<>();
  private long bytes;
  private boolean hasExposedTimestamp;
  private boolean hasScanned; // a scan that throws leaves no range
  private @Nullable Consumer<Commit> listener;

  /**
   * @param readTs a timestamp at or below which nothing commits any more
   */
  public OpenTransaction(StoreReader store, ArgumentChecks checks, long readTs, Ticker ticker) {
    this(store, checks, readTs, new BodyThread(), ticker);
  }

  /** Creates a part of a transaction over several groups, whose body runs in the given thread. */
  OpenTransaction(
      StoreReader store, ArgumentChecks checks, long readTs, BodyThread thread, Ticker ticker) {
    this.store = store;
    this.checks = checks;
    this.readTs = readTs;
    this.thread = thread;
    this.ticker = ticker;
    this.begun = ticker.nanos();
  }

  /** The body has returned or thrown: any reference that it kept to this object is useless now. */
  public void end() {
    thread.end();
  }

  /**
   * To be asked after {@link #end}, before anything is committed.
   *
   * @throws IllegalStateException if another thread has called this transaction
   */
  public void checkUnspoilt() {
    thread.checkUnspoilt();
  }

  /** Whether the transaction has neither read nor written anything that others could change. */
  public boolean isEmpty() {
    return isReadOnly() && readKeys.isEmpty() && readRanges.isEmpty();
  }

  /** Whether the transaction has written nothing. */
  public boolean isReadOnly() {
    return writes.isEmpty() && deferred.isEmpty();
  }

  /** See {@link TransactionView#hasRead}. */
  public boolean hasRead() {
    return hasExposedTimestamp || hasScanned || !readKeys.isEmpty();
  }

  /** How long ago the transaction began. */
  public long millisOpen() {
    return TimeUnit.NANOSECONDS.toMillis(ticker.nanos() - begun);
  }

  /** The reads that the state machine is to check, and the writes that it is to apply. */
  public io.kvorum.fsm.wire.TransactionRequest request() {
    return new io.kvorum.fsm.wire.TransactionRequest(
        readTs,
        List.copyOf(writes.values()),
        List.copyOf(readKeys),
        readRanges,
        copies.entrySet().stream()
            .map(copy -> new LargeCopy(copy.getKey(), copy.getValue()))
            .toList(),
        deferred.values().stream().flatMap(List::stream).toList());
  }

  /**
   * The writes whose expiry the body has chosen. If a kept expiry is over, the log finds a
   * conflict.
   */
  public List<Mutation> withOwnExpiry() {
    return writes.values().stream().filter(write -> !keptExpiries.contains(write.key())).toList();
  }

  /** Whether the transaction leaves updates to the log. */
  public boolean hasUpdates() {
    return !deferred.isEmpty();
  }

  /** Turns all updates into reads and writes, for a log that cannot apply them. */
  public void resolveUpdates() {
    List.copyOf(deferred.keySet()).forEach(this::resolve);
  }

  /** Whether {@link #readTimestamp} was called. */
  public boolean hasExposedTimestamp() {
    return hasExposedTimestamp;
  }

  @Override
  public long readTimestamp() {
    hasExposedTimestamp = true;
    return readTs;
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    thread.check();
    ArgumentChecks.readKey(key);
    resolve(key);
    Mutation own = writes.get(key);
    LargeReference copy = copies.get(key);
    if (copy != null) {
      throw new LargeValueException(key, copy.length());
    } else if (own != null) {
      return copy(MergedScan.visible(own, readTs));
    }
    read(key);
    return store.getAt(key, readTs);
  }

  @Override
  public List<KeyValue> getAll(Collection<byte[]> keys) {
    thread.check();
    ArgumentChecks.notNull(keys, "keys");
    keys.forEach(ArgumentChecks::readKey);
    keys.forEach(this::resolve);
    Set<byte[]> stored = new TreeSet<>(Arrays::compareUnsigned);
    List<byte[]> own = new ArrayList<>();
    keys.forEach(key -> (writes.containsKey(key) ? own : stored).add(key));
    List<byte[]> unread = stored.stream().filter(key -> !readKeys.contains(key)).toList();
    checkRoom(unread.size(), unread.stream().mapToLong(key -> key.length).sum());
    unread.forEach(this::read);
    List<KeyValue> found = new ArrayList<>(Transaction.super.getAll(own));
    found.addAll(store.getAllAt(List.copyOf(stored), readTs));
    return KeyOrder.of(keys, found);
  }

  @Override
  public long expireAt(byte[] key) {
    thread.check();
    ArgumentChecks.readKey(key);
    resolve(key);
    Mutation own = writes.get(key);
    if (own != null) {
      return MergedScan.visible(own, readTs) == null ? 0 : ((Mutation.Put) own).expireAt(readTs);
    }
    read(key);
    try (MvccCursor cursor = store.openCursor(KeyRange.only(key), readTs, false)) {
      return cursor.next() ? cursor.expireAt() : 0;
    }
  }

  @Override
  public boolean update(Update update) {
    thread.check();
    ArgumentChecks.notNull(update, "update");
    byte[] key = update.key();
    checks.value(update.value());
    if (update.kind().isNumeric() && !writes.containsKey(key) && !readKeys.contains(key)) {
      checkRoom(1, key.length + Long.BYTES);
      deferred.computeIfAbsent(key, first -> new ArrayList<>()).add(update);
      deferredCount++;
      bytes += key.length + Long.BYTES;
      return true;
    }
    resolve(key);
    return apply(key, List.of(update));
  }

  @Override
  public Supplier<Mutation> defer(List<Update> updates) {
    thread.check();
    byte[] key = updates.get(0).key();
    resolve(key);
    met.put(key, writes.containsKey(key) || readKeys.contains(key) ? current(key) : null);
    updates.forEach(this::update);
    return () -> Objects.requireNonNull(met.get(key));
  }

  /** The keys of {@link #defer} whose updates are left to the log. */
  public List<byte[]> deferredKeys() {
    return met.keySet().stream().filter(key -> met.get(key) == null).toList();
  }

  /** Notes the state that the log has found at one of the {@link #deferredKeys}. */
  public void logFound(Mutation state) {
    met.put(state.key(), state);
  }

  /* The body is about to learn the value of a key, so the log can no longer choose it. */
  private void resolve(byte[] key) {
    List<Update> updates = deferred.get(key);
    if (updates != null) {
      boolean unused = apply(key, updates);
      dropUpdates(key);
    }
  }

  private boolean apply(byte[] key, List<Update> updates) {
    boolean isExpiryKept = !writes.containsKey(key) || keptExpiries.contains(key);
    Mutation before = current(key);
    met.replace(key, null, before);
    Mutation after = before;
    for (Update update : updates) {
      after = update.applyTo(after);
      if (after == null) {
        return false;
      }
    }
    if (after != before) {
      write(after, size(after));
      if (isExpiryKept) {
        keptExpiries.add(after.key());
      }
    }
    return true;
  }

  /* For Update.applyTo. An own write keeps its time to live, which begins at the commit. */
  private Mutation current(byte[] key) {
    Mutation own = writes.get(key);
    LargeReference copy = copies.get(key);
    if (copy != null) {
      throw new LargeValueException(key, copy.length());
    } else if (own != null) {
      return MergedScan.visible(own, readTs) == null ? new Mutation.Delete(key) : own;
    }
    read(key);
    try (MvccCursor cursor = store.openCursor(KeyRange.only(key), readTs, false)) {
      return cursor.next()
          ? new Mutation.Put(key, cursor.value(), cursor.expireAt())
          : new Mutation.Delete(key);
    }
  }

  private void dropUpdates(byte[] key) {
    List<Update> dropped = deferred.remove(key);
    if (dropped != null) {
      deferredCount -= dropped.size();
      bytes -= (long) dropped.size() * (key.length + Long.BYTES);
    }
  }

  private void read(byte[] key) {
    if (key.length > 0 && !readKeys.contains(key)) { // the empty key is never written
      checkRoom(1, key.length);
      readKeys.add(key.clone());
      bytes += key.length;
    }
  }

  @Override
  public boolean copy(byte[] from, byte[] to) {
    thread.check();
    ArgumentChecks.readKey(from);
    ArgumentChecks.writeKey(to);
    LargeReference large = large(from);
    if (large == null) {
      return Transaction.super.copy(from, to);
    }
    put(to, NOTHING);
    copies.put(to.clone(), large);
    return true;
  }

  /**
   * The reference of the large value that this transaction sees under a key; null if there is none.
   */
  private @Nullable LargeReference large(byte[] key) {
    resolve(key);
    if (writes.containsKey(key)) {
      return copies.get(key);
    }
    read(key);
    return store.largeAt(key, readTs);
  }

  @Override
  public List<KeyValue> scan(KeyRange range, int limit) {
    thread.check();
    ArgumentChecks.range(range);
    if (limit <= 0 || range.isEmpty()) {
      return List.of();
    }
    hasScanned = true;
    List.copyOf(within(deferred, range).keySet()).forEach(this::resolve);
    List<KeyValue> found = new MergedScan(store, readTs).scan(range, limit, within(writes, range));
    found.replaceAll(
        entry -> {
          LargeReference copy = copies.get(entry.key());
          return copy == null ? entry : KeyValue.large(entry.key(), copy.length());
        });
    byte[] last = found.size() < limit ? null : found.get(limit - 1).key();
    remember(
        last == null ? range : new KeyRange(range.start(), Arrays.copyOf(last, last.length + 1)));
    return found;
  }

  @Override
  public void put(byte[] key, byte[] value, long expireAt) {
    thread.check();
    ArgumentChecks.writeKey(key);
    checks.value(value);
    ArgumentChecks.timestamp(expireAt, "expireAt");
    write(Mutation.put(key, value, expireAt), key.length + value.length);
  }

  @Override
  public void put(byte[] key, byte[] value, Duration timeToLive) {
    thread.check();
    ArgumentChecks.writeKey(key);
    checks.value(value);
    write(Mutation.put(key, value, timeToLive), key.length + value.length);
  }

  @Override
  public void delete(byte[] key) {
    thread.check();
    ArgumentChecks.writeKey(key);
    write(Mutation.delete(key), key.length);
  }

  @Override
  public void onCommit(Consumer<Commit> wanted) {
    thread.check();
    ArgumentChecks.notNull(wanted, "listener");
    listener = wanted;
  }

  /** Whether the body wants to be told the commit. */
  public boolean hasListener() {
    return listener != null;
  }

  /** Tells the body's listener, if there is one. */
  public void committed(Commit commit) {
    if (listener != null) {
      listener.accept(commit);
    }
  }

  private void write(Mutation mutation, long size) {
    Mutation earlier = writes.get(mutation.key());
    long freed = earlier == null ? 0 : size(earlier);
    checkRoom(earlier == null ? 1 : 0, size - freed);
    Mutation unused = writes.put(mutation.key(), mutation);
    copies.remove(mutation.key());
    keptExpiries.remove(mutation.key());
    dropUpdates(mutation.key());
    bytes += size - freed;
  }

  private static long size(Mutation mutation) {
    return mutation.key().length
        + (mutation instanceof Mutation.Put put ? (long) put.value().length : 0);
  }

  private static <T> NavigableMap<byte[], T> within(NavigableMap<byte[], T> all, KeyRange range) {
    byte[] start = range.start();
    byte[] end = range.end();
    NavigableMap<byte[], T> tail = start == null ? all : all.tailMap(start, true);
    return end == null ? tail : tail.headMap(end, false);
  }

  private void remember(KeyRange range) {
    if (readRanges.contains(range)) {
      return;
    }
    if (readRanges.size() >= InterpreterLimits.READ_RANGES) {
      throw new InvalidArgumentException(
          "a transaction can scan at most "
              + InterpreterLimits.READ_RANGES
              + " ranges; scan fewer and longer ones");
    }
    long size = length(range.start()) + length(range.end());
    checkRoom(0, size);
    readRanges.add(range);
    bytes += size;
  }

  private void checkRoom(int moreKeys, long moreBytes) {
    long keys = (long) writes.size() + readKeys.size() + deferredCount + moreKeys;
    if (keys > InterpreterLimits.TRANSACTION_KEYS) {
      throw new InvalidArgumentException(
          "a transaction can read and write at most "
              + InterpreterLimits.TRANSACTION_KEYS
              + " keys one by one; split it, or scan ranges");
    }
    if (bytes + moreBytes > InterpreterLimits.TRANSACTION_BYTES) {
      throw new InvalidArgumentException(
          "the keys and values of a transaction would take "
              + (bytes + moreBytes)
              + " bytes, allowed are "
              + InterpreterLimits.TRANSACTION_BYTES
              + "; split it");
    }
  }

  private static long length(byte @Nullable [] bound) {
    return bound == null ? 0 : bound.length;
  }

  private static byte @Nullable [] copy(byte @Nullable [] bytes) {
    return bytes == null ? null : bytes.clone();
  }
}
