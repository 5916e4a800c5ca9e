// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeReference;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.Update;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.range.KeyCount;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.api.internal.text.KeyText;
import io.kvorum.fsm.interpret.AssumedWrites;
import io.kvorum.fsm.interpret.InterpreterLimits;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.fsm.wire.LargeCopy;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.group.turns.RunKeys;
import io.kvorum.raft.internal.group.turns.TailView;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.store.ArgumentChecks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A transaction while its body runs. It reads a store at a timestamp that can be read.
 *
 * <p>Invariants: (1) everything that the body has learned about a key, its absence included, is
 * covered by {@link #readKeys}, {@link #storeKeys} or {@link #readRanges}, unless the body wrote
 * the key itself; (2) the limits of the state machine on keys and bytes hold after every call, and
 * {@link #fitReads} sees to the rest; (3) a call is carried out, or it throws, and a call of
 * another thread while the body runs is reported by {@link #checkUnspoilt}, too; (4) no key is in
 * both {@link #writes} and {@link #deferred}; (5) the body sees the snapshot with all {@link
 * #pending} writes on top.
 */
public final class OpenTransaction extends TransactionAttempt implements RunKeys {

  private static final byte[] NOTHING = {};

  /** The entries of one step of a count that must scan. */
  private static final int SCANNED_KEYS = 60;

  private final StoreReader store;
  private final SnapshotCache snapshot;
  private final KnownCounts counts;
  private final ArgumentChecks checks;
  private final long readTs;
  private final long begun;
  private final Predicate<KeyRange> isOfGroup;
  private final Ticker ticker;

  /** Changes of its keys, and of those of {@link #deferred}, hold its monitor. */
  private final NavigableMap<byte[], Mutation> writes = new TreeMap<>(Arrays::compareUnsigned);

  private final EmptiedRanges emptied = new EmptiedRanges(writes);

  /** The own writes that are copies of large values. */
  private final NavigableMap<byte[], Copy> copies = new TreeMap<>(Arrays::compareUnsigned);

  private final ReplacedWrites<Mutation> replaced = new ReplacedWrites<>(writes);
  private final ReplacedWrites<Copy> replacedCopies = new ReplacedWrites<>(copies);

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

  /** The keys of {@link StoreReads}. They take no room from the calls of the transaction. */
  private final Set<byte[]> storeKeys = new ConcurrentSkipListSet<>(Arrays::compareUnsigned);

  private final ReadRanges readRanges = new ReadRanges();
  private TailView pending = TailView.EMPTY;
  private byte @Nullable [] unassumable;

  /** The pending writes that the body has read one by one, or replaced. */
  private final NavigableMap<byte[], Mutation> assumed = new TreeMap<>(Arrays::compareUnsigned);

  private long bytes;
  private boolean hasExposedTimestamp;
  private boolean hasStoreScans;

  /** The whole ranges of scans that run or have thrown. An exception tells of the snapshot, too. */
  private final List<KeyRange> unfinishedScans = new ArrayList<>();

  /** A large value, and the key that has it in the snapshot. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Copy(LargeReference value, byte[] origin) {
    long length() {
      return value.length();
    }
  }

  /**
   * @param readTs a timestamp at or below which nothing commits any more
   */
  public OpenTransaction(StoreReader store, ArgumentChecks checks, long readTs, Ticker ticker) {
    this(store, checks, readTs, new ThreadConfinement(), range -> true, ticker);
  }

  /** Creates a part of a transaction over several groups, whose body runs in the given thread. */
  OpenTransaction(
      StoreReader store,
      ArgumentChecks checks,
      long readTs,
      ThreadConfinement thread,
      Predicate<KeyRange> isOfGroup,
      Ticker ticker) {
    super(thread);
    this.store = store;
    this.snapshot = new SnapshotCache(store, readTs);
    this.counts = new KnownCounts(snapshot);
    this.checks = checks;
    this.readTs = readTs;
    this.isOfGroup = isOfGroup;
    this.ticker = ticker;
    this.begun = ticker.nanos();
  }

  @Override
  OpenTransaction partFor(byte[] key) {
    return this;
  }

  @Override
  Map<KeyRange, OpenTransaction> partsFor(KeyRange range) {
    return Map.of(range, this);
  }

  /** As {@link #readTimestamp}, without telling the body. */
  public long snapshotTs() {
    return readTs;
  }

  @Override
  void expect(List<byte[]> keys) {
    snapshot.expect(keys);
  }

  /** Lays pending writes over the snapshot. Call this before the body runs. */
  void runOn(TailView writesBefore) {
    pending = writesBefore;
  }

  @Override
  List<byte[]> keysForNextRun() {
    return snapshot.isWorthPrefetching() ? List.copyOf(readKeys) : List.of();
  }

  @Override
  void release() {
    var _ = assumePending();
    snapshot.clear();
  }

  SnapshotCache cache() {
    return snapshot;
  }

  boolean hasRead(byte[] key) {
    return readKeys.contains(key) || storeKeys.contains(key);
  }

  boolean hasPending(byte[] key) {
    return pending.has(key);
  }

  /** For any thread, as {@link #firstWritten} and the note of a key's store read are. */
  boolean hasWritten(byte[] key) {
    synchronized (writes) {
      return writes.containsKey(key) || deferred.containsKey(key);
    }
  }

  /** The first key of a range with an own write, and the first with an update, as far as any. */
  List<byte[]> firstWritten(KeyRange range, boolean reverse) {
    synchronized (writes) {
      return Stream.of(writes, deferred)
          .map(own -> Ranges.within(own, range))
          .filter(own -> !own.isEmpty())
          .map(own -> reverse ? own.lastKey() : own.firstKey())
          .toList();
    }
  }

  void noteStoreRead(byte[] key) {
    if (key.length > 0) {
      storeKeys.add(key.clone());
    }
  }

  void noteStoreRead(ReadRanges.Range range) {
    hasStoreScans = true;
    readRanges.add(range);
  }

  @Override
  public List<KeyRange> scans() {
    return readRanges.scans();
  }

  /** Whether the reads may be more than one request can name. */
  public boolean hasManyReads() {
    return hasTooManyKeys() || readRanges.size() > InterpreterLimits.READ_RANGES;
  }

  private boolean hasTooManyKeys() {
    return (long) writes.size() + readKeys.size() + deferredCount + storeKeys.size()
        > InterpreterLimits.TRANSACTION_KEYS;
  }

  /** Widens the reads until they fit a request with this many ranges. May read the store. */
  public void fitReads(int ranges, Deadline deadline) {
    if (hasTooManyKeys()) {
      storeKeys.stream()
          .map(KeyRange::only)
          .forEach(key -> noteStoreRead(new ReadRanges.Range(key, 1, key)));
      storeKeys.clear();
    }
    readRanges.mergeTo(
        ranges, (gap, most) -> isOfGroup.test(gap) ? count(gap, most, deadline) : most + 1);
  }

  private int count(KeyRange range, int most, Deadline deadline) {
    if (deadline.hasPassed()) {
      throw new UnavailableException(
          "the transaction timed out while preparing to commit; nothing was written", null);
    }
    int count = 0;
    try (MvccCursor cursor = store.openCursor(range, readTs, false)) {
      while (count <= most && cursor.next()) {
        count++;
      }
    }
    return count;
  }

  /** Whether the transaction has neither read nor written anything that others could change. */
  public boolean isEmpty() {
    return isReadOnly() && readKeys.isEmpty() && storeKeys.isEmpty() && readRanges.size() == 0;
  }

  @Override
  public boolean isReadOnly() {
    return writes.isEmpty() && deferred.isEmpty();
  }

  @Override
  public boolean hasRead() {
    return hasExposedTimestamp
        || !unfinishedScans.isEmpty()
        || readRanges.size() > 0
        || !readKeys.isEmpty()
        || !storeKeys.isEmpty();
  }

  /**
   * Whether this run only reads, and would read the same at a later timestamp if no commit has
   * written its {@link #readSet}.
   */
  public boolean canAdvanceTo(long ts) {
    return ts >= readTs
        && isReadOnly()
        && !hasExposedTimestamp
        && unfinishedScans.isEmpty()
        && storeKeys.isEmpty()
        && !hasStoreScans
        && ts < snapshot.firstExpiry();
  }

  /** The keys and ranges that the body has read. */
  public List<KeyRange> readSet() {
    List<KeyRange> read = new ArrayList<>(readRanges.keys());
    Stream.concat(readKeys.stream(), storeKeys.stream()).map(KeyRange::only).forEach(read::add);
    read.addAll(unfinishedScans);
    return read;
  }

  /** Whether the body has read a lock, as a guard does. */
  public boolean hasReadLock() {
    return new ReadKeys.Ranges(readSet()).nameLock();
  }

  @Override
  public Set<byte[]> writtenKeys() {
    return writes.keySet();
  }

  /** How long ago the transaction began. */
  public long millisOpen() {
    return TimeUnit.NANOSECONDS.toMillis(ticker.nanos() - begun);
  }

  /** The reads that the state machine is to check, and the writes that it is to apply. */
  public TransactionRequest request() {
    List<byte[]> read = new ArrayList<>(readKeys);
    storeKeys.stream().filter(key -> !readKeys.contains(key)).forEach(read::add);
    return new TransactionRequest(
        readTs,
        List.copyOf(writes.values()),
        read,
        readRanges.keys(),
        copies.entrySet().stream()
            .map(copy -> new LargeCopy(copy.getKey(), copy.getValue().value()))
            .toList(),
        deferred.values().stream().flatMap(List::stream).toList(),
        List.copyOf(assumed.values()));
  }

  /**
   * Adds the pending writes that the body has replaced to the assumed ones, and lets the others go.
   * Call this after its end, once or more often.
   *
   * @return a key on whose pending write the run depends in a way that no request can assume, so
   *     that the run must be dropped; null if there is none
   */
  byte @Nullable [] assumePending() {
    try {
      unassumable = pending.isEmpty() ? unassumable : firstUnassumable();
      return unassumable;
    } finally {
      pending.release();
      pending = TailView.EMPTY;
    }
  }

  private byte @Nullable [] firstUnassumable() {
    // The log checks ranges against the snapshot only.
    for (KeyRange range :
        Stream.concat(readRanges.keys().stream(), unfinishedScans.stream()).toList()) {
      byte[] key = pending.firstIn(range, false);
      if (key != null) {
        return key;
      }
    }
    // The log compares an assumed key by value only, but these reads have not seen that value.
    for (byte[] key : storeKeys) {
      if (pending.has(key)) {
        return key;
      }
    }
    for (byte[] key : writes.keySet()) {
      if (pending.has(key) && readKeys.add(key) && !pending.needsStored(key)) {
        var _ = assume(key);
      }
    }
    long total = 0;
    for (byte[] key : readKeys) {
      Mutation write = assumed.get(key);
      total += write == null ? 0 : TailView.size(write);
      if (write == null
          ? pending.has(key)
          : !AssumedWrites.canBeAssumed(write) || total > TailView.MAX_ASSUMED_BYTES) {
        return key;
      }
    }
    // A timestamp does not show the pending writes, and merged ranges may cover them.
    boolean isUnfit = hasExposedTimestamp || hasManyReads() || assumed.size() > AssumedWrites.MOST;
    return isUnfit && hasAssumed() ? assumed.firstKey() : null;
  }

  @Override
  public boolean hasAssumed() {
    return !assumed.isEmpty();
  }

  /**
   * The writes whose expiry the body has chosen. If a kept expiry is over, the log finds a
   * conflict.
   */
  public List<Mutation> withOwnExpiry() {
    return writes.values().stream().filter(write -> !keptExpiries.contains(write.key())).toList();
  }

  /** The time to live that the body has given to a key; 0 if none. */
  long ownTimeToLiveMillis(byte[] key) {
    return writes.get(key) instanceof Mutation.Put put ? put.timeToLiveMillis() : 0;
  }

  /** The own write of this key has the expiry of a value that the body has read. */
  void keepsExpiry(byte[] key) {
    keptExpiries.add(key.clone());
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
    return get(key, false);
  }

  byte @Nullable [] get(byte[] key, boolean isCovered) {
    thread.check();
    ArgumentChecks.readKey(key);
    resolve(key);
    Mutation write = lastWrite(key);
    Copy copy = copies.get(key);
    if (copy != null) {
      throw new LargeValueException(key, copy.length());
    } else if (write != null) {
      return copy(MergedScan.visible(write, readTs));
    } else if (!isCovered) {
      read(key);
    }
    return snapshot.get(key);
  }

  @Override
  public void prefetch(Supplier<List<byte[]>> keys, List<byte[]> optional) {
    if (store.isRemote()) {
      thread.check();
      snapshot.prefetch(keys.get().stream().filter(this::isReadFromSnapshot).toList(), optional);
    } else if (store.prefetching().isCold()) {
      thread.check();
      snapshot.warm(keys.get());
    }
  }

  @Override
  public void prefetchWithTarget(byte[] key, byte[] targetPrefix, List<byte[]> optional) {
    if (needsRequest(key)) {
      boolean isHere = isOfGroup.test(KeyRange.prefix(targetPrefix));
      snapshot.prefetchWithTarget(key, isHere ? targetPrefix : null, optional);
    }
  }

  @Override
  public boolean needsRequest(byte[] key) {
    thread.check();
    return store.isRemote() && isReadFromSnapshot(key) && !snapshot.has(key);
  }

  private boolean isReadFromSnapshot(byte[] key) {
    return !writes.containsKey(key) && !pending.has(key);
  }

  @Override
  public List<KeyValue> getAll(Collection<byte[]> keys) {
    thread.check();
    Preconditions.notNull(keys, "keys");
    keys.forEach(ArgumentChecks::readKey);
    keys.forEach(this::resolve);
    Set<byte[]> stored = new TreeSet<>(Arrays::compareUnsigned);
    List<byte[]> own = new ArrayList<>();
    keys.forEach(key -> (isReadFromSnapshot(key) ? stored : own).add(key));
    List<byte[]> unread = stored.stream().filter(key -> !readKeys.contains(key)).toList();
    checkRoom(unread.size(), unread.stream().mapToLong(key -> key.length).sum());
    unread.forEach(this::read);
    List<KeyValue> found = new ArrayList<>(super.getAll(own));
    found.addAll(snapshot.getAll(stored));
    return KeyOrder.of(keys, found);
  }

  @Override
  public long expireAt(byte[] key) {
    return expireAt(key, false);
  }

  long expireAt(byte[] key, boolean isCovered) {
    thread.check();
    ArgumentChecks.readKey(key);
    resolve(key);
    Mutation write = lastWrite(key);
    if (write != null) {
      return MergedScan.visible(write, readTs) == null
          ? 0
          : ((Mutation.Put) write).expireAt(readTs);
    } else if (!isCovered) {
      read(key);
    }
    return snapshot.expireAt(key);
  }

  @Override
  public boolean update(Update update) {
    thread.check();
    Preconditions.notNull(update, "update");
    byte[] key = update.key();
    checks.value(update.value());
    if (update.kind().isNumeric() && !knows(key)) {
      checkRoom(1, key.length + Long.BYTES);
      replaced.keep(key);
      synchronized (writes) {
        deferred.computeIfAbsent(key, first -> new ArrayList<>()).add(update);
      }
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
    met.put(key, knows(key) ? current(key) : null);
    updates.forEach(this::update);
    return () -> Objects.requireNonNull(met.get(key));
  }

  private boolean knows(byte[] key) {
    return writes.containsKey(key) || readKeys.contains(key);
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
      var _ = apply(key, updates);
      dropUpdates(key);
    }
  }

  @SuppressWarnings("ReferenceEquality")
  private boolean apply(byte[] key, List<Update> updates) {
    boolean isExpiryKept = !writes.containsKey(key) || keptExpiries.contains(key);
    Mutation before = current(key);
    met.replace(key, null, before);
    Mutation after = before;
    for (Update update : updates) {
      try {
        after = update.applyTo(after);
      } catch (InvalidArgumentException e) {
        throw new InvalidArgumentException(KeyText.inRefusal(String.valueOf(e.getMessage())));
      }
      if (after == null) {
        return false;
      }
    }
    if (after != before) {
      write(after, TailView.size(after));
      if (isExpiryKept) {
        keptExpiries.add(after.key());
      }
    }
    return true;
  }

  /* For Update.applyTo. An own write keeps its time to live, which begins at the commit. */
  private Mutation current(byte[] key) {
    Mutation write = lastWrite(key);
    Copy copy = copies.get(key);
    if (copy != null) {
      throw new LargeValueException(key, copy.length());
    } else if (write != null) {
      return MergedScan.visible(write, readTs) == null ? new Mutation.Delete(key) : write;
    }
    read(key);
    return stored(key);
  }

  private Mutation stored(byte[] key) {
    byte[] value = snapshot.get(key);
    return value == null
        ? new Mutation.Delete(key)
        : new Mutation.Put(key, value, snapshot.expireAt(key));
  }

  /* The own or pending write that a read of this key sees; null: it sees the snapshot. */
  private @Nullable Mutation lastWrite(byte[] key) {
    Mutation own = writes.get(key);
    if (own != null || !pending.has(key)) {
      return own;
    }
    read(key);
    return assume(key);
  }

  private @Nullable Mutation assume(byte[] key) {
    Mutation write = pending.stateOf(key, this::stored);
    if (write != null) {
      assumed.put(write.key(), write);
    }
    return write;
  }

  /* The own and pending writes that a scan of this range sees. */
  private LastWrites lastWrites(KeyRange range, boolean reverse) {
    return lastWrites(Ranges.within(writes, range), range, reverse);
  }

  private LastWrites lastWrites(
      NavigableMap<byte[], Mutation> own, KeyRange range, boolean reverse) {
    Function<byte[], Mutation> fetched =
        key -> {
          if (store.isRemote() && !snapshot.has(key)) { // one request for the updates that follow
            Stream<byte[]> ahead =
                Stream.concat(
                    Stream.of(key), pending.keysIn(Ranges.after(range, key, reverse), reverse));
            snapshot.prefetch(ahead.filter(pending::needsStored).toList(), List.of());
          }
          return stored(key);
        };
    Iterator<byte[]> keys =
        pending.isEmpty() ? Collections.emptyIterator() : pending.keysIn(range, reverse).iterator();
    return new LastWrites(own, keys, key -> pending.stateOf(key, fetched), reverse);
  }

  private void dropUpdates(byte[] key) {
    List<Update> dropped;
    synchronized (writes) {
      dropped = deferred.remove(key);
    }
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
      return super.copy(from, to);
    }
    Copy copy = new Copy(large, originOf(from).clone());
    put(to, NOTHING);
    copies.put(to.clone(), copy);
    return true;
  }

  /** The key under which the snapshot has the large value that this transaction sees at a key. */
  byte[] originOf(byte[] key) {
    Copy copy = copies.get(key);
    return copy == null ? key : copy.origin();
  }

  /**
   * The reference of the large value that this transaction sees under a key; null if there is none.
   */
  private @Nullable LargeReference large(byte[] key) {
    resolve(key);
    if (lastWrite(key) != null) {
      Copy copy = copies.get(key);
      return copy == null ? null : copy.value();
    }
    read(key);
    return store.largeAt(key, readTs);
  }

  @Override
  List<KeyValue> scan(KeyRange range, int limit, boolean reverse) {
    thread.check();
    ArgumentChecks.range(range);
    if (limit <= 0 || range.isEmpty()) {
      return List.of();
    }
    unfinishedScans.add(range);
    List.copyOf(Ranges.within(deferred, range).keySet()).forEach(this::resolve);
    MergedScan merged = new MergedScan(snapshot, readTs, reverse);
    List<KeyValue> found = new ArrayList<>();
    for (KeyRange part = emptied.firstUnknown(range, reverse); part != null; ) {
      ScanProgress progress = new ScanProgress(range, part, reverse);
      found.addAll(merged.scan(part, limit - found.size(), lastWrites(part, reverse), progress));
      progress.passed().forEach(this::remember);
      byte[] bound = Ranges.farBound(part, reverse);
      part =
          bound == null || found.size() == limit
              ? null
              : emptied.firstUnknown(Ranges.beyond(range, bound, reverse), reverse);
    }
    if (merged.hasPassedDeletes()) {
      emptied.scanned(range, reverse, found, found.size() < limit);
    }
    unfinishedScans.remove(range);
    return withCopies(found, copies);
  }

  private static List<KeyValue> withCopies(List<KeyValue> found, Map<byte[], Copy> copies) {
    found.replaceAll(entry -> {
      Copy copy = copies.get(entry.key());
      return copy == null ? entry : KeyValue.large(entry.key(), copy.length());
    });
    return found;
  }

  /** Names the present state of a range, for {@link #scanAt}. */
  int mark(KeyRange range) {
    List.copyOf(Ranges.within(deferred, range).keySet()).forEach(this::resolve);
    var _ = replacedCopies.mark(); // the same number
    return replaced.mark();
  }

  boolean hasWrittenSince(KeyRange range, int mark) {
    return replaced.hasChanged(range, mark);
  }

  /** All entries of a range, without the writes since a mark. */
  List<KeyValue> scanAt(KeyRange range, int mark, boolean reverse) {
    unfinishedScans.add(range);
    ScanProgress progress = new ScanProgress(range, range, reverse);
    LastWrites last = lastWrites(replaced.at(range, mark), range, reverse);
    List<KeyValue> found =
        new MergedScan(snapshot, readTs, reverse).scan(range, Integer.MAX_VALUE, last, progress);
    progress.passed().forEach(this::remember);
    unfinishedScans.remove(range);
    return withCopies(new ArrayList<>(found), replacedCopies.at(range, mark));
  }

  @Override
  public boolean isOfShardedStore() {
    return false;
  }

  /* The store counts its keys, and the last writes correct that. They must not pass the limit. */
  @Override
  public KeyQuery.@Nullable Answer count(KeyCount query) {
    thread.check();
    for (KeyRange range : query.ranges()) {
      List.copyOf(Ranges.within(deferred, range).keySet()).forEach(this::resolve);
    }
    KeyQuery.Answer known = counts.answer(query);
    if (known != null) {
      return known;
    }
    long puts = 0;
    for (KeyRange range : query.ranges()) {
      puts += visible(lastWrites(range, false).rest());
    }
    if (query.limit() <= puts) {
      return query.stepTo(Ranges.farBound(query.range(0), query.reverse()), this::countByScan);
    }
    KeyRange span = Ranges.span(query.ranges());
    unfinishedScans.add(span);
    KeyCount stored = query.atMost(Math.min(query.limit() - puts, InterpreterLimits.RANGE_KEYS));
    KeyQuery.Answer answer = snapshot.count(stored, ticker.lasting(KeyQuery.STEP_MILLIS));
    for (int i = 0; i < answer.counts().length; i++) {
      KeyRange passed = query.passed(i, answer);
      remember(new ReadRanges.Range(passed, (int) answer.counts()[i], query.range(i)));
      List<Mutation> last = lastWrites(passed, false).rest();
      answer.counts()[i] +=
          visible(last) - snapshot.countPresent(last.stream().map(Mutation::key).toList());
    }
    if (pending.firstIn(span, false) == null) {
      counts.keep(query, answer);
    }
    unfinishedScans.remove(span);
    return answer;
  }

  private long visible(List<Mutation> last) {
    return last.stream().mapToInt(this::values).sum();
  }

  /* 1 if the write leaves a value to read, else 0. */
  private int values(@Nullable Mutation write) {
    return write == null || MergedScan.visible(write, readTs) == null ? 0 : 1;
  }

  private KeyQuery.Answer countByScan(KeyCount query) {
    int limit = (int) Math.min(query.limit(), SCANNED_KEYS);
    List<KeyValue> found = scan(query.range(0), limit, query.reverse());
    byte[] stop =
        found.size() < limit ? null : Ranges.behind(found.get(limit - 1).key(), query.reverse());
    return new KeyQuery.Answer(List.of(), new long[] {found.size()}, stop, snapshot.firstExpiry());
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

  private void write(Mutation mutation, long size) {
    Mutation earlier = writes.get(mutation.key());
    long freed = earlier == null ? 0 : TailView.size(earlier);
    checkRoom(earlier == null ? 1 : 0, size - freed);
    replaced.keep(mutation.key());
    replacedCopies.keep(mutation.key());
    synchronized (writes) {
      var _ = writes.put(mutation.key(), mutation);
    }
    if (values(mutation) > 0) {
      emptied.filled(mutation.key());
    }
    counts.wrote(mutation.key(), earlier == null, values(mutation) - values(earlier));
    copies.remove(mutation.key());
    keptExpiries.remove(mutation.key());
    dropUpdates(mutation.key());
    bytes += size - freed;
  }

  private void remember(ReadRanges.Range range) {
    if (!readRanges.contains(range.keys())) {
      long size = Ranges.bytesOf(range.keys());
      checkRoom(0, size);
      readRanges.add(range);
      bytes += size;
    }
  }

  private void checkRoom(int moreKeys, long moreBytes) {
    long keys = (long) writes.size() + readKeys.size() + deferredCount + moreKeys;
    if (keys > InterpreterLimits.TRANSACTION_KEYS) {
      throw new InvalidArgumentException(
          "a transaction can read and write at most "
              + InterpreterLimits.TRANSACTION_KEYS
              + " keys individually; split it, or scan ranges");
    }
    if (bytes + moreBytes > InterpreterLimits.TRANSACTION_BYTES) {
      throw new InvalidArgumentException(
          "the keys and values of a transaction would take "
              + (bytes + moreBytes)
              + " bytes, but the limit is "
              + InterpreterLimits.TRANSACTION_BYTES
              + "; split it");
    }
  }

  private static byte @Nullable [] copy(byte @Nullable [] bytes) {
    return bytes == null ? null : bytes.clone();
  }
}
