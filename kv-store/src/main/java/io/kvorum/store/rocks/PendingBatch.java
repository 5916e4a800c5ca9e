// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.store.codec.PrefixDelete;
import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.codec.StoreRecords;
import io.kvorum.store.codec.StoreRecords.Timestamps;
import io.kvorum.store.codec.VersionBytes;
import io.kvorum.store.rocks.db.BatchRecords;
import io.kvorum.store.rocks.db.Database;
import io.kvorum.store.rocks.db.RecordIterator;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. A key's versions are collected here and put into the RocksDB batch once, at
 * the end: a key that a group of entries writes ten times costs one 'n' record, and what it replaces
 * shares undo records with what the group replaces elsewhere. The newest version of a key is read from
 * the database when the key is first touched, and since the owner holds the write mutex it stays true
 * until the batch is written. At that moment the key also gets the tombstones that standing prefix
 * deletes owe it, so the rest of the batch need not know of them.
 */

/**
 * A batch of writes while it is built: only its own reads see it. Used by the thread that holds the
 * write mutex.
 */
final class PendingBatch {

  private final Database db;
  private final NewestCache cache;
  private final DeadRanges dead;
  private final LastChanges changes;
  private final Map<HashedKey, PendingVersions> touched = new HashMap<>();
  private final NavigableMap<Long, List<byte[]>> garbage = new TreeMap<>();
  private final List<PrefixDelete> prefixDeletes = new ArrayList<>();
  private final PrefixDeletes earlierDeletes;
  private final PendingRecords records;
  private final long storedCommitTs;
  private final long maxReadBytes;
  private long lastCommitTs;
  private long minRetainedTs;
  private long approximateBytes;

  /** The prefix deletes of earlier batches that still lack tombstones. */
  private List<PrefixDelete> standing;

  private final boolean standingInOrder;
  private boolean finishesStandingDeletes;

  /** {@link #touched} in the order of the keys; null until a range is asked for. */
  private @Nullable NavigableMap<byte[], PendingVersions> sorted;

  /** Whether no prefix delete of this batch is below a commit that came before it. */
  private boolean deletesInOrder = true;

  /** Whether it has a version at or below the store's last commit. */
  private boolean changesThePast;

  /** Whether a replaced value must be read again for its undo record. */
  private boolean hasDroppedValues;

  /** No version that replaces one is above it. */
  private long undoDueTs;

  PendingBatch(
      Database db,
      NewestCache cache,
      PendingRecords records,
      DeadRanges dead,
      LastChanges changes,
      PrefixDeletes earlierDeletes,
      Timestamps timestamps,
      long maxReadBytes) {
    this.maxReadBytes = maxReadBytes;
    this.earlierDeletes = earlierDeletes;
    this.standing = earlierDeletes.standing().deletes();
    this.standingInOrder = earlierDeletes.standing().areInOrder();
    this.db = db;
    this.cache = cache;
    this.dead = dead;
    this.changes = changes;
    this.records = records;
    this.storedCommitTs = timestamps.lastCommitTs();
    this.lastCommitTs = timestamps.lastCommitTs();
    this.minRetainedTs = timestamps.minRetainedTs();
  }

  long lastCommitTs() {
    return lastCommitTs;
  }

  /** About how much memory the batch holds. */
  long approximateBytes() {
    return approximateBytes + records.approximateBytes();
  }

  /** The state records of this batch, over the stored ones. */
  PendingRecords records() {
    return records;
  }

  long minRetainedTs() {
    return minRetainedTs;
  }

  void raiseWatermark(long ts) {
    minRetainedTs = Math.max(minRetainedTs, ts);
  }

  List<PrefixDelete> prefixDeletes() {
    return prefixDeletes;
  }

  boolean areDeletesInOrder() {
    return deletesInOrder;
  }

  /** Whether the deletes of earlier batches have all their tombstones once this one is written. */
  boolean finishesStandingDeletes() {
    return finishesStandingDeletes;
  }

  /** A commit timestamp that this batch makes, whether or not it writes a version. */
  void commitsAt(long commitTs) {
    lastCommitTs = Math.max(lastCommitTs, commitTs);
  }

  /** The newest version of the key; null when it has none. */
  byte @Nullable [] newest(byte[] key) {
    return read(key).newest();
  }

  /** As {@link #newest}, but perhaps only its times. A cached key does not join the batch. */
  byte @Nullable [] newestTimes(byte[] key) {
    HashedKey hashed = new HashedKey(key);
    boolean isAsStored =
        standing.isEmpty() && prefixDeletes.isEmpty() && !touched.containsKey(hashed);
    byte[] cached = isAsStored ? cache.get(hashed, VersionBytes.TIMES_BYTES) : null;
    return cached == null ? newest(key) : cached.length == 0 ? null : cached;
  }

  /** The version that decides a read at {@code ts}; null when there is none. */
  byte @Nullable [] versionAt(byte[] key, long ts) {
    return read(key).at(ts);
  }

  /* One transaction may have read more long values than the heap holds. */
  private PendingVersions read(byte[] key) {
    long before = approximateBytes;
    int held = touched.size();
    PendingVersions versions = load(key);
    if (before >= maxReadBytes && touched.size() > held && !versions.isWritten()) {
      touched.remove(new HashedKey(key));
      if (sorted != null) {
        sorted.remove(key);
      }
      approximateBytes = before;
    }
    return versions;
  }

  private PendingVersions load(byte[] key) {
    HashedKey hashed = new HashedKey(key);
    PendingVersions versions = touched.get(hashed);
    if (versions != null) {
      return versions;
    }
    byte[] cached = cache.get(hashed);
    if (cached == null) {
      return admit(hashed, db.get(StoreKeys.newest(key)));
    }
    return admit(hashed, cached.length == 0 ? null : cached);
  }

  /** Takes in what the database holds as the newest version of a key that is not known yet. */
  void admit(byte[] key, byte[] newest) {
    admit(new HashedKey(key), newest);
  }

  private PendingVersions admit(HashedKey callersKey, byte @Nullable [] newest) {
    HashedKey key = callersKey.copy();
    PendingVersions versions = new PendingVersions(db, key.bytes(), newest);
    touched.put(key, versions);
    approximateBytes += key.bytes().length + (newest == null ? 0 : newest.length);
    if (sorted != null) {
      sorted.put(key.bytes(), versions);
    }
    // A version above a delete that was in order came later, and its batch has applied the delete.
    long appliedBelow = standingInOrder && newest != null ? VersionBytes.commitTs(newest) : 0;
    for (PrefixDelete delete : standing) {
      if (delete.commitTs() >= appliedBelow) {
        apply(delete, versions);
      }
    }
    versions.wasOwed();
    for (PrefixDelete delete : prefixDeletes) {
      apply(delete, versions);
    }
    return versions;
  }

  /* A batch may ask for many ranges, so none of them may cost a walk over all of its keys. */
  private Collection<PendingVersions> touchedIn(KeyRange range) {
    NavigableMap<byte[], PendingVersions> all = sorted;
    if (all == null) {
      all = new TreeMap<>(Arrays::compareUnsigned);
      for (PendingVersions versions : touched.values()) {
        all.put(versions.key(), versions);
      }
      sorted = all;
    }
    return Ranges.within(all, range).values();
  }

  /**
   * Adds one version. Its place is decided by timestamps alone: above the newest it becomes the
   * newest, at an existing timestamp it replaces, below it is an older one.
   */
  void write(byte[] key, byte[] version) {
    // A delete would hide a version at or below it, though the delete came first.
    if (Overlay.hides(standing, key, version, Long.MAX_VALUE)) {
      earlierDeletes.finishExcept(held -> touched.containsKey(new HashedKey(held)));
      standing = List.of();
      finishesStandingDeletes = true;
    }
    if (Overlay.hides(prefixDeletes, key, version, Long.MAX_VALUE)) {
      settlePrefixDeletes();
    }
    write(load(key), version);
  }

  /**
   * Takes the tombstones of the prefix deletes into the batch itself. Their memory is not bounded,
   * but only a batch that goes back in time needs this: a replica's timestamps always rise.
   */
  private void settlePrefixDeletes() {
    for (PrefixDelete delete : prefixDeletes) {
      byte[] from = StoreKeys.newestFrom(delete.prefix());
      byte[] to = StoreKeys.newestTo(KeyRange.prefix(delete.prefix()).end());
      try (RecordIterator newest = db.records(from, to)) {
        for (boolean more = newest.first(); more; more = newest.next()) {
          load(StoreKeys.userKeyOfNewest(newest.key())); // applies all deletes, in their order
        }
      }
    }
    prefixDeletes.clear();
  }

  private void write(PendingVersions versions, byte[] version) {
    long ts = VersionBytes.commitTs(version);
    commitsAt(ts);
    changesThePast |= ts <= storedCommitTs;
    approximateBytes += version.length;
    if (versions.isLate(ts)) {
      collectAt(ts, versions.key()); // it may have an older one
      collectAt(versions.nextTs(ts), versions.key()); // which has an older one now
    }
    versions.add(version);
    hasDroppedValues |= approximateBytes >= maxReadBytes && versions.dropReplacedValue();
    byte[] newest = versions.newest();
    if (newest != null && versions.hasReplaced()) {
      undoDueTs = Math.max(undoDueTs, VersionBytes.commitTs(newest));
    }
    if (VersionBytes.isTombstone(version)) {
      collectAt(ts, versions.key());
    } else if (VersionBytes.expireAt(version) != 0) {
      collectAt(Math.max(ts, VersionBytes.expireAt(version)), versions.key());
    }
  }

  /** F3: notes that a collector has to look at the key once the watermark reaches {@code ts}. */
  @SuppressWarnings("ReferenceEquality")
  private void collectAt(long ts, byte[] key) {
    List<byte[]> keys = garbage.computeIfAbsent(ts, t -> new ArrayList<>());
    if (keys.isEmpty() || keys.get(keys.size() - 1) != key) {
      keys.add(key);
    }
  }

  /**
   * Deletes what the prefix covers: the keys of this batch now, all others when they are loaded.
   */
  void deletePrefix(PrefixDelete delete) {
    deletesInOrder &= delete.commitTs() >= lastCommitTs;
    commitsAt(delete.commitTs());
    for (PendingVersions versions : touchedIn(KeyRange.prefix(delete.prefix()))) {
      apply(delete, versions);
    }
    prefixDeletes.add(delete);
  }

  /**
   * Says that the keys of a delete of this batch are dead, so that no walk steps over them while
   * they lack tombstones. To be called right after the batch was written.
   */
  void declareDead(PrefixDelete delete) {
    if (!deletesInOrder) {
      return; // versions above the delete survive it
    }
    List<KeyRange> spared = new ArrayList<>();
    if (delete.excludePrefix() != null) {
      spared.add(KeyRange.prefix(delete.excludePrefix()));
    }
    for (PendingVersions versions : touchedIn(KeyRange.prefix(delete.prefix()))) {
      byte[] newest = versions.newest();
      boolean isLater = newest != null && VersionBytes.commitTs(newest) > delete.commitTs();
      if (isLater && delete.covers(versions.key())) {
        spared.add(KeyRange.of(versions.key(), DeadRanges.after(versions.key())));
      }
    }
    dead.cleared(delete.prefix(), spared, delete.commitTs());
  }

  private void apply(PrefixDelete delete, PendingVersions versions) {
    if (versions.isDeletedBy(delete)) {
      write(versions, VersionBytes.tombstone(delete.commitTs()));
    }
  }

  /** Whether memory alone proves that a key has neither changed nor expired in a span. */
  boolean isKnownUnchanged(byte[] key, long ts, long until) {
    HashedKey hashed = new HashedKey(key);
    PendingVersions versions = touched.get(hashed);
    return (versions == null || !versions.isWritten())
        && !mayDelete(standing, key, ts)
        && !mayDelete(prefixDeletes, key, ts)
        && changes.isUnchanged(hashed, ts, until);
  }

  private static boolean mayDelete(List<PrefixDelete> deletes, byte[] key, long afterTs) {
    for (PrefixDelete delete : deletes) {
      if (delete.commitTs() > afterTs && delete.covers(key)) {
        return true;
      }
    }
    return false;
  }

  /** The same for all keys of a range. */
  boolean isKnownUnchanged(KeyRange range, long ts, long until) {
    return !finishesStandingDeletes
        && Stream.concat(standing.stream(), prefixDeletes.stream())
            .allMatch(delete -> delete.commitTs() <= ts || !meets(delete, range))
        && changes.isUnchanged(range, ts, until, lastCommitTs)
        && touchedIn(range).stream().noneMatch(PendingVersions::newestIsNew);
  }

  private static boolean meets(PrefixDelete delete, KeyRange range) {
    return !KeyRange.prefix(delete.prefix()).intersection(range).isEmpty();
  }

  /**
   * The beginning of a range, as far as the stored records alone decide a {@link RangeCheck} at
   * {@code ts}. It ends before the first key that this batch or a prefix delete may change.
   */
  KeyRange storedPart(KeyRange range, long ts) {
    if (ts > storedCommitTs || finishesStandingDeletes) {
      return KeyRange.of(new byte[0], new byte[0]);
    }
    KeyRange part = range;
    for (List<PrefixDelete> deletes : List.of(standing, prefixDeletes)) {
      for (PrefixDelete delete : deletes) {
        if (meets(delete, range)) {
          part = part.intersection(KeyRange.of(null, delete.prefix()));
        }
      }
    }
    for (PendingVersions versions : touchedIn(range)) {
      if (versions.newestIsNew()) {
        return part.intersection(KeyRange.of(null, versions.key()));
      }
    }
    return part;
  }

  /**
   * Shows the newest version of each key of the range, in order, while the visitor wants more. Keys
   * that were dead at {@code ts} and are as they were may be left out.
   */
  void forEachNewest(KeyRange range, long ts, NewestVisitor visitor) {
    NavigableMap<byte[], byte[]> written = new TreeMap<>(Arrays::compareUnsigned);
    for (PendingVersions versions : touchedIn(range)) {
      byte[] newest = versions.newest();
      if (versions.newestIsNew() && newest != null) {
        written.put(versions.key(), newest);
      }
    }
    DeadRanges.Walk walk = dead.new Walk(range.start() == null ? new byte[0] : range.start(), ts);
    try (NewestRecords stored = walk.over(db, range.end())) {
      boolean more = stored.next();
      while (more) {
        byte[] key = stored.key();
        byte[] committed = Overlay.newest(standing, key, stored.version());
        DeadRanges.Range around = walk.next(key, committed);
        if (around != null) {
          more = stored.leave(around); // what the batch has written there comes then
          continue;
        }
        while (!written.isEmpty() && Arrays.compareUnsigned(written.firstKey(), key) < 0) {
          Map.Entry<byte[], byte[]> before = written.pollFirstEntry();
          if (!visitor.visit(before.getKey(), before.getValue())) {
            return;
          }
        }
        byte[] pending = written.remove(key);
        byte[] newest = pending != null ? pending : Overlay.newest(prefixDeletes, key, committed);
        if (!visitor.visit(key, newest)) {
          return;
        }
        more = stored.next();
      }
    } finally {
      walk.end();
    }
    for (Map.Entry<byte[], byte[]> rest : written.entrySet()) {
      if (!visitor.visit(rest.getKey(), rest.getValue())) {
        return;
      }
    }
  }

  /** Takes the newest version of a key; the key's array must not be changed. */
  interface NewestVisitor {
    boolean visit(byte[] key, byte[] newest);
  }

  /**
   * Adds the records of the batch to a write, but no position, timestamps and prefix deletes.
   *
   * @param ahead writes undo records at once, if they are too many for the memory. They must be
   *     durable no later than the batch
   */
  void writeTo(BatchRecords batch, Consumer<BatchRecords> ahead) {
    if (changesThePast) {
      // Readers would find some of its keys as they were in the cache, others new in the database.
      cache.refuseLoads(true);
      touched.keySet().forEach(cache::forget);
    }
    records.writeTo(batch);
    long sequence = db.latestSequence();
    Map<Long, UndoWriter> writers = new TreeMap<>();
    Function<Long, UndoWriter> begin =
        due ->
            hasDroppedValues
                ? UndoWriter.ahead(ahead, due, sequence)
                : UndoWriter.into(batch, due, sequence);
    UndoWriter own = writers.computeIfAbsent(undoDueTs, begin);
    LongFunction<UndoWriter> undo =
        due -> due == undoDueTs ? own : writers.computeIfAbsent(due, begin);
    List<PendingVersions> inOrder = new ArrayList<>((sorted == null ? touched : sorted).values());
    inOrder.sort((a, b) -> Arrays.compareUnsigned(a.key(), b.key())); // memtables like it
    for (PendingVersions versions : inOrder) {
      byte[] newest = versions.newest();
      if (versions.newestIsNew() && newest != null) {
        if (VersionBytes.isTombstone(newest)) {
          dead.deletes(versions.key(), VersionBytes.commitTs(newest));
        } else {
          dead.writes(versions.key());
        }
      }
      versions.writeTo(batch, undo, undoDueTs, minRetainedTs);
    }
    writers.values().forEach(UndoWriter::finish);
    for (Map.Entry<Long, List<byte[]>> due : garbage.entrySet()) {
      batch.put(StoreKeys.garbage(due.getKey(), sequence), StoreRecords.encodeKeys(due.getValue()));
    }
  }

  /** To be called once the database holds what {@link #writeTo} has added. */
  void wasWritten(RangeCounts counts) {
    counts.written(touched.values(), prefixDeletes, storedCommitTs);
    records.wasWritten();
    touched.forEach((key, versions) -> {
      byte[] newest = versions.newest();
      cache.put(key, newest);
      if (versions.newestIsNew() && newest != null) {
        changes.wrote(key, newest);
      }
    });
    if (changesThePast) {
      cache.refuseLoads(false);
    }
  }
}
