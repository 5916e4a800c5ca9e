// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LogPosition;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.api.internal.RecordPage;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.store.codec.PrefixDelete;
import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.codec.StoreRecords;
import io.kvorum.store.codec.StoreRecords.Timestamps;
import io.kvorum.store.codec.VersionBytes;
import io.kvorum.store.rocks.db.BatchRecords;
import io.kvorum.store.rocks.db.BlockCache;
import io.kvorum.store.rocks.db.Database;
import io.kvorum.store.rocks.db.Durability;
import io.kvorum.store.rocks.db.FailStop;
import io.kvorum.store.rocks.db.RecordIterator;
import io.kvorum.store.rocks.db.RecordReader;
import io.kvorum.store.rocks.db.WalTail;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * Reads and writes of one generation. Reads may come from any thread that counts as a user, writes
 * from the one thread that holds the write mutex as well.
 */
final class Engine implements AutoCloseable {

  // Immutable after construction.
  private final Database db;
  private final FailStop failStop;
  private final SyncMode mode;
  private final PrefixDeletes prefixDeletes;
  private final Collector collector;
  private final Erased erased;
  private final NewestCache newest;
  private final StateRecords stateRecords;
  private final DeadRanges dead;
  private final LastChanges changes;
  private final RangeCounts counts;
  private final long batchBytes;

  /** Only in nowal mode. */
  private final @Nullable Flusher flusher;

  // Written by the holder of the write mutex.
  private volatile LogPosition applied;
  private volatile Timestamps timestamps;
  private volatile boolean closed;
  private volatile @Nullable PendingBatch underWay; // the database may have it, memory not yet
  private boolean unlogged; // nowal: raft writes that only the memtable has

  /** The position at the last sync of the write-ahead log; written by the syncing thread. */
  private volatile LogPosition synced;

  private Engine(
      Database db,
      FailStop failStop,
      SyncMode mode,
      Path dir,
      StoreOptions options,
      CacheLimits limits) {
    this.db = db;
    this.dead = new DeadRanges(limits.deadRanges());
    this.counts =
        new RangeCounts(
            Math.min(Math.max(db.memory().newest(), RangeCounts.LEAST_BYTES), limits.countBytes()),
            limits.blockKeys());
    this.batchBytes = limits.batchBytes();
    this.failStop = failStop;
    this.mode = mode;
    this.applied = position(db.get(StoreKeys.applied()));
    byte[] times = db.get(StoreKeys.timestamps());
    this.timestamps = times == null ? Timestamps.ZERO : StoreRecords.decodeTimestamps(times);
    this.prefixDeletes = new PrefixDeletes(db, dead, this);
    this.collector = new Collector(db, limits.collectedBytes());
    this.erased = new Erased(this);
    this.newest = new NewestCache(Math.min(db.memory().newest(), limits.newestBytes()));
    this.changes =
        new LastChanges(
            limits.lastChanges(),
            db.memory().newest() / 8,
            timestamps.lastCommitTs(),
            this::expiringKeys);
    this.stateRecords = new StateRecords(db, limits);
    // Opening has moved what the write-ahead log held into table files.
    this.synced = applied;
    this.flusher =
        mode == SyncMode.NOWAL
            ? new Flusher(
                String.valueOf(dir.getFileName()), options.flushSchedule(), failStop, db::flush)
            : null;
  }

  /**
   * Opens a generation or makes it, with a block cache that others use, too; null for its own. A
   * new one is not durable before {@link #makeDurable}.
   */
  static Engine open(
      Path dir,
      StoreOptions options,
      @Nullable BlockCache cache,
      CacheLimits limits,
      Durability durability,
      FailStop failStop,
      boolean create) {
    Database db;
    try {
      if (!create) {
        WalTail.check(dir);
      }
      db = Database.open(dir, options, cache, durability, failStop, create);
    } catch (RocksDBException e) {
      throw FailStop.translate(dir, "opening the store", e);
    }
    try {
      checkFormat(db, dir, create);
      return new Engine(db, failStop, durability.fsmSyncMode(), dir, options, limits);
    } catch (RuntimeException e) {
      db.close();
      throw e;
    }
  }

  private static void checkFormat(Database db, Path dir, boolean create) {
    byte[] format = db.get(StoreKeys.format());
    if (format == null && !create) {
      throw new StoreCorruptException(
          dir + " has no format version: it is not a Kvorum store, or its files are damaged", null);
    } else if (format != null && !StoreRecords.isKnownFormat(format)) {
      throw new StoreCorruptException(
          dir
              + " has format version "
              + format[0]
              + ", but this release supports only versions "
              + StoreRecords.EARLIER_FORMAT_VERSION
              + " and "
              + StoreRecords.FORMAT_VERSION
              + "; open it with the release that wrote it, write a snapshot, and restore the"
              + " snapshot with this release",
          null);
    } else if (format == null || format[0] != StoreRecords.FORMAT_VERSION) {
      try (WriteBatch batch = new WriteBatch()) {
        batch.put(StoreKeys.format(), new byte[] {StoreRecords.FORMAT_VERSION});
        db.writeDirect(batch);
      } catch (RocksDBException e) {
        throw FailStop.translate(dir, "writing the format version", e);
      }
    }
  }

  /** Throws if the engine has failed. */
  void checkWorking() {
    failStop.check();
  }

  /** See CheckpointableStore. */
  void onFailure(Consumer<StoreFailedException> listener) {
    failStop.onFailure(listener);
  }

  /** Stops it because of a failure that something else has met. */
  void fail(RuntimeException cause) {
    var _ =
        failStop.fail(
            cause instanceof StoreFailedException failure
                ? failure
                : new StoreFailedException(
                    "replacing the store's content failed: " + cause, cause));
  }

  // ---- state ---------------------------------------------------------------------------------

  LogPosition applied() {
    return applied;
  }

  /** See CheckpointableStore. */
  LogPosition durable() {
    return switch (mode) {
      case SYNC -> applied;
      case NOSYNC -> synced;
      case NOWAL -> position(db.getFlushed(StoreKeys.applied()));
    };
  }

  private static LogPosition position(byte @Nullable [] record) {
    return record == null ? LogPosition.NONE : StoreRecords.decodePosition(record);
  }

  SyncMode mode() {
    return mode;
  }

  Timestamps timestamps() {
    return timestamps;
  }

  /** A reader that has missed records because a write deleted them finds that write's watermark. */
  long minRetainedTs() {
    PendingBatch batch = underWay;
    return batch != null && batch.records().deletesRanges()
        ? batch.minRetainedTs()
        : timestamps.minRetainedTs();
  }

  Database database() {
    return db;
  }

  PrefixDeletes prefixDeletes() {
    return prefixDeletes;
  }

  RangeCounts counts() {
    return counts;
  }

  /** Lets readers take the write mutex of the store, to learn dead ranges. */
  void writesUnder(WriteMutex mutex) {
    dead.learnsAtOnce(mutex, db, () -> timestamps.lastCommitTs());
  }

  Erased erased() {
    return erased;
  }

  Collector collector() {
    return collector;
  }

  // ---- reads ---------------------------------------------------------------------------------

  /**
   * Refuses all that {@link #minRetainedTs} has shown to be gone. The last commit stays readable
   * until a write shows a later one, because a reader has no other timestamp to choose.
   */
  void checkReadable(long ts) {
    Timestamps shown = timestamps;
    long oldest = ts < shown.lastCommitTs() ? minRetainedTs() : shown.minRetainedTs();
    if (ts < oldest) {
      throw new ReadTimestampCompactedException(ts, oldest);
    }
  }

  /**
   * The version that a read at {@code ts} finds live; null when it finds none.
   *
   * @param fillsCache whether the key is likely to be read again, as when a transaction commits
   */
  byte @Nullable [] liveAt(byte[] key, long ts, boolean fillsCache) {
    return liveAt(db, key, ts, fillsCache);
  }

  /** The same, from the database or from {@link Database#cached}. */
  byte @Nullable [] liveAt(RecordReader from, byte[] key, long ts, boolean fillsCache) {
    checkReadable(ts);
    PrefixDeletes.Standing standing = prefixDeletes.standing();
    List<PrefixDelete> deletes = standing.deletes();
    byte[] version = versionAt(from, key, newestFor(from, key, ts, fillsCache), ts);
    if (!prefixDeletes.haveStood(standing)) {
      from.checkMayWait();
      try (View view = view()) {
        version = versionAt(view, key, stored(view, key), ts);
        deletes = view.prefixDeletes();
      }
    }
    if (version != null && Overlay.hides(deletes, key, version, ts)) {
      version = null;
    }
    checkReadable(ts); // a collector may have passed while we read
    return version != null && VersionBytes.isLiveAt(version, ts) ? version : null;
  }

  /**
   * The newest version for a read, if the cache has it. A write reaches the database, then the
   * cache, then the timestamps: so the cache is complete up to the last commit, and no further.
   */
  private byte @Nullable [] cachedFor(HashedKey key, long ts) {
    return ts <= timestamps.lastCommitTs() ? newest.get(key) : null;
  }

  /** Whether the key's newest version needs no lookup in the database. */
  boolean holdsNewest(byte[] key) {
    return newest.get(new HashedKey(key)) != null;
  }

  private byte[] newestFor(RecordReader from, byte[] key, long ts, boolean fillsCache) {
    HashedKey hashed = new HashedKey(key);
    byte[] cached = cachedFor(hashed, ts);
    if (cached != null && (cached.length == 0 || VersionBytes.commitTs(cached) <= ts)) {
      return cached;
    }
    return fillsCache && cached == null
        ? newest.load(hashed, () -> stored(from, key))
        : stored(from, key);
  }

  private static byte[] stored(RecordReader records, byte[] key) {
    return Objects.requireNonNullElse(records.get(StoreKeys.newest(key)), NewestCache.NO_VERSION);
  }

  /** The version that decides a read, given the newest one. */
  private static byte @Nullable [] versionAt(
      RecordReader records, byte[] key, byte[] newest, long ts) {
    if (newest.length == 0) {
      return null;
    }
    return VersionBytes.commitTs(newest) <= ts
        ? newest
        : new OlderVersions(records, key, newest).at(ts);
  }

  OptionalLong latestCommitTs(byte[] key) {
    PrefixDeletes.Standing standing = prefixDeletes.standing();
    List<PrefixDelete> deletes = standing.deletes();
    byte[] newest = db.get(StoreKeys.newest(key));
    if (!prefixDeletes.haveStood(standing)) {
      try (View view = view()) {
        newest = view.get(StoreKeys.newest(key));
        deletes = view.prefixDeletes();
      }
    }
    return newest == null
        ? OptionalLong.empty()
        : OptionalLong.of(VersionBytes.commitTs(Overlay.newest(deletes, key, newest)));
  }

  /** The value of a state record; null when there is none. */
  byte @Nullable [] record(RecordReader from, byte[] key) {
    PendingBatch batch = underWay;
    return batch != null && batch.records().changes(key)
        ? StateRecords.uncached(from, key)
        : stateRecords.get(from, key);
  }

  /** The first {@code limit} state records of a range, from one moment. */
  List<KeyValue> records(RecordReader from, KeyRange range, int limit) {
    return stateRecords.scan(from, range, limit);
  }

  /** See {@link io.kvorum.api.StoreReader#recentRecords}. */
  RecordPage recentRecords(RecordReader from, KeyRange range, int limit, long maxBytes) {
    return stateRecords.recent(from, range, limit, maxBytes);
  }

  /** When garbage is due next, above a timestamp. */
  OptionalLong nextGarbageTs(long ts) {
    LongStream.Builder next = LongStream.builder();
    for (PrefixDelete delete : prefixDeletes.standing().deletes()) { // first: it may end meanwhile
      if (delete.commitTs() > ts) {
        next.add(delete.commitTs());
      }
    }
    byte[] from = StoreKeys.garbageAfter(ts);
    try (RecordIterator due = db.records(from, StoreKeys.garbageAfter(Long.MAX_VALUE))) {
      if (due.first()) {
        next.add(StoreKeys.garbageTs(due.key()));
      }
    }
    try (RecordIterator due = db.records(StoreKeys.undoFirst(), StoreKeys.undoDueAt(ts))) {
      if (due.last()) {
        next.add(StoreKeys.undoTs(due.key()));
      }
    }
    return next.build().min();
  }

  KeyQuery.Answer query(KeyQuery query, long ts, BooleanSupplier hasTime) {
    checkReadable(ts);
    try (QueriedKeys keys = new QueriedKeys(this, Ranges.span(query.ranges()), ts)) {
      return query.run(keys, hasTime);
    }
  }

  /** See {@link io.kvorum.api.StoreReader#expiringKeys}. */
  @Nullable List<byte[]> expiringKeys(long afterTs, long upToTs, int maxBytes) {
    List<byte[]> keys = new ArrayList<>();
    long bytes = 0;
    try (RecordIterator due =
        db.records(
            StoreKeys.garbageAfter(afterTs), StoreKeys.garbageAfter(Math.max(afterTs, upToTs)))) {
      for (boolean stands = due.first(); stands; stands = due.next()) {
        byte[] record = due.value();
        bytes += record.length;
        if (bytes > maxBytes) {
          return null;
        }
        keys.addAll(StoreRecords.decodeKeys(record));
      }
    }
    return keys;
  }

  /** Pins this moment for a cursor or a snapshot. */
  View view() {
    return View.of(db, prefixDeletes, dead);
  }

  // ---- writes: the caller holds the write mutex ------------------------------------------------

  PendingBatch begin() {
    newest.allocate();
    PendingRecords records = new PendingRecords(stateRecords);
    return new PendingBatch(
        db, newest, records, dead, changes, prefixDeletes, timestamps, batchBytes);
  }

  /** Writes the batch, fsynced on return, and all tombstones of its prefix deletes. */
  void commitDirect(PendingBatch pending) {
    logEarlierWrites();
    commit(pending, null);
    hasSynced(applied);
    if (!pending.prefixDeletes().isEmpty()) {
      prefixDeletes.finish();
    }
  }

  /** Writes the batch and the position, durable as the sync mode says. Its prefix deletes stand. */
  void commitRaft(PendingBatch pending, LogPosition position) {
    commit(pending, position);
  }

  /** Raises the watermark, fsynced on return. */
  void raiseWatermark(long ts) {
    logEarlierWrites();
    PendingBatch pending = begin();
    pending.raiseWatermark(ts);
    commit(pending, null);
    hasSynced(applied);
  }

  /** R2: in nowal mode a logged write must not become durable before the unlogged ones under it. */
  private void logEarlierWrites() {
    if (unlogged) {
      db.flush();
      unlogged = false;
    }
  }

  private synchronized void hasSynced(LogPosition position) {
    if (position.isAfter(synced)) {
      synced = position;
    }
  }

  private void commit(PendingBatch pending, @Nullable LogPosition position) {
    if (position != null) {
      awaitRoom();
    }
    Timestamps next = new Timestamps(pending.lastCommitTs(), pending.minRetainedTs());
    BatchRecords records = new BatchRecords();
    pending.writeTo(records, position == null ? this::writeDirect : this::writeRepeatable);
    PrefixDeletes.Standing standing = prefixDeletes.writeTo(records, pending);
    if (!next.equals(timestamps)) {
      records.put(StoreKeys.timestamps(), StoreRecords.encode(next));
    }
    if (position != null) {
      records.put(StoreKeys.applied(), StoreRecords.encode(position));
    }
    try (WriteBatch batch = records.toWriteBatch()) {
      underWay = pending;
      pending.records().willWrite();
      if (position == null) {
        db.writeDirect(batch);
      } else {
        db.writeRaft(batch);
        hasWrittenUnlogged(records, position.index() - applied.index());
      }
    } catch (RocksDBException e) {
      throw failStop.fail("building a batch", e);
    }
    pending.wasWritten(counts);
    timestamps = next;
    underWay = null;
    prefixDeletes.wasWritten(standing);
    if (position != null) {
      applied = position;
    }
    dead.learn(db, next.lastCommitTs());
  }

  /** Writes a step of a prefix delete. */
  void writeTombstones(PendingBatch pending, List<byte[]> deletedRecords) {
    writeRepeatable(pending, deletedRecords);
    dead.learn(db, timestamps.lastCommitTs());
  }

  /** Writes what is done again after a crash, without waiting for the disk. */
  void writeRepeatable(PendingBatch pending, List<byte[]> deletedRecords) {
    BatchRecords records = new BatchRecords();
    pending.writeTo(records, this::writeRepeatable);
    for (byte[] record : deletedRecords) {
      records.delete(record);
    }
    writeRepeatable(records);
    pending.wasWritten(counts);
    for (byte[] record : deletedRecords) {
      if (StoreKeys.isNewest(record)) {
        newest.forget(new HashedKey(StoreKeys.userKeyOfNewest(record)));
      }
    }
  }

  /** Deletes obsolete records, {@code from <= key < to}, without waiting for the disk. */
  void deleteRepeatable(byte[] from, byte[] to) {
    BatchRecords records = new BatchRecords();
    records.deleteRange(from, to);
    writeRepeatable(records);
  }

  /** Writes records that a crash may lose, without waiting for the disk. */
  void writeRepeatable(BatchRecords records) {
    awaitRoom();
    try (WriteBatch batch = records.toWriteBatch()) {
      db.writeRepeatable(batch);
      hasWrittenUnlogged(records, 0);
    } catch (RocksDBException e) {
      throw failStop.fail("building a batch", e);
    }
  }

  private void writeDirect(BatchRecords records) {
    try (WriteBatch batch = records.toWriteBatch()) {
      db.writeDirect(batch);
    } catch (RocksDBException e) {
      throw failStop.fail("building a batch", e);
    }
  }

  private void awaitRoom() {
    if (flusher != null) {
      flusher.awaitRoom();
    }
  }

  private void hasWrittenUnlogged(BatchRecords records, long entries) {
    if (flusher != null) {
      unlogged = true;
      flusher.wrote(records.bytes(), entries);
    }
  }

  /**
   * Collects a bounded part of the garbage due at or below the watermark.
   *
   * @return whether more is left
   */
  boolean collectSome() {
    // The garbage of a prefix delete is due at its timestamp, and the collector never goes back.
    long watermark = timestamps.minRetainedTs();
    return prefixDeletes.stepUpTo(watermark) || collector.collectSome(watermark, this);
  }

  // ---- whole files ---------------------------------------------------------------------------

  /** Makes everything applied so far durable. */
  void makeDurable() {
    if (mode == SyncMode.NOWAL) {
      db.flush();
    } else {
      LogPosition before = applied;
      db.syncWal();
      hasSynced(before);
    }
  }

  /** Copies the database, as of one moment in this call, into a new directory (R9). */
  void copyTo(Path dir) throws IOException {
    db.copyTo(dir);
    if (mode == SyncMode.NOWAL) {
      StoreDirectory.emptyLogs(dir); // without any, RocksDB takes it for damaged
    }
  }

  /**
   * Flushes what only memory has, unless the store has failed, and closes the database.
   *
   * @throws StoreFailedException if the flush failed; the database is closed then, unless the flush
   *     does not end
   */
  @Override
  public void close() {
    close(true);
  }

  /** Closes the database without a flush: another one is in force, and its files go. */
  void discard() {
    close(false);
  }

  private void close(boolean isKept) {
    if (flusher != null) {
      flusher.close();
    }
    try {
      if (isKept && unlogged && !failStop.hasFailed()) {
        db.flush();
      }
    } finally {
      closed = true;
      // Timers of Ratis and Netty refer to a closed node for up to a minute, and so may its user.
      newest.release();
      counts.release();
      stateRecords.release();
      db.close();
    }
  }

  /** Whether the database is closed: not when a flush hangs that uses it. */
  boolean isClosed() {
    return closed;
  }
}
