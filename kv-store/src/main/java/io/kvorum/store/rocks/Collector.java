// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.codec.StoreRecords;
import io.kvorum.store.codec.UndoRecord;
import io.kvorum.store.codec.VersionBytes;
import io.kvorum.store.rocks.db.BatchRecords;
import io.kvorum.store.rocks.db.Database;
import io.kvorum.store.rocks.db.RecordIterator;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. The versions that a write has replaced go by one range delete. For the rest
 * F3 says where garbage is, so the work follows the garbage, not the data. Two things keep the work
 * linear for a key that very many garbage records name: the keys of the last part of this run are
 * remembered, so that the second record of a key does not look again at the versions that the first
 * has just deleted; and the walk over the garbage records goes on where it stopped, so that it
 * never steps over its own tombstones. The memory is bounded; a key that falls out of it is looked
 * at again, which is slower and does no harm.
 */

/** Deletes the versions that no read at or above the watermark can see. Called under the mutex. */
final class Collector {

  private static final int RECORDS_PER_STEP = 256;

  /** A garbage record may name thousands of keys, and every writer waits for a step. */
  private static final int KEYS_PER_STEP = 1_000;

  private static final int DELETES_PER_BATCH = 4_096;
  private static final int BATCH_BYTES = 1 << 20;

  private static final byte[] FIRST = StoreKeys.garbage(0, 0);

  private final Database db;

  /** Garbage due before this was collected. */
  private byte[] from = FIRST;

  /** Undo records from here on were deleted. */
  private byte[] undoTo = StoreKeys.undoLast();

  /** Keys that were collected at {@link #rememberedAt}. */
  private final LastKeys remembered;

  private long rememberedAt = -1;

  // The bytes deleted since the last compaction; any thread.
  private final AtomicLong deletedBytes = new AtomicLong();
  private final AtomicLong memtableBytes = new AtomicLong();

  Collector(Database db, long rememberedBytes) {
    this.db = db;
    this.remembered = new LastKeys(rememberedBytes);
  }

  /**
   * Handles the next garbage records that are due at {@code watermark}; false when none is left.
   */
  boolean collectSome(long watermark, Engine engine) {
    if (watermark == 0) {
      from = FIRST; // writes at 0 are still allowed, so new garbage may be due there
    }
    if (rememberedAt != watermark || watermark == 0) {
      remembered.clear();
      rememberedAt = watermark;
    }
    deleteUndo(watermark, engine);
    Deletes deletes = new Deletes(engine);
    byte[] last = null;
    int records = 0;
    int keys = 0;
    try (RecordIterator due = db.records(from, StoreKeys.garbageAfter(watermark))) {
      boolean more = due.first();
      if (more) {
        engine.erased().collectsAt(watermark);
      }
      for (; more && records < RECORDS_PER_STEP && keys < KEYS_PER_STEP; more = due.next()) {
        for (byte[] key : StoreRecords.decodeKeys(due.value())) {
          if (remembered.add(key)) {
            collect(key, watermark, deletes);
          }
          keys++;
        }
        last = due.key();
        deletes.add(last);
        records++;
      }
      deletes.write();
      if (!more) {
        from = StoreKeys.garbageAfter(watermark);
      } else if (last != null) {
        from = last;
      }
      return more;
    }
  }

  /**
   * Takes collected keys out of the next garbage records that are not due yet. A key that was
   * deleted before its expiry would stand there until then.
   *
   * @param sequence later records are left alone
   * @return where to go on; null at the end
   */
  byte @Nullable [] forgetSome(byte[] start, long sequence, Engine engine) {
    BatchRecords changes = new BatchRecords();
    try (RecordIterator due = db.records(start, StoreKeys.garbageAfter(Long.MAX_VALUE))) {
      boolean more = due.first();
      for (int keys = 0; more && keys < RECORDS_PER_STEP; more = due.next()) {
        List<byte[]> named =
            StoreKeys.garbageSequence(due.key()) > sequence
                ? List.of()
                : StoreRecords.decodeKeys(due.value());
        List<byte[]> left =
            named.stream().filter(key -> db.get(StoreKeys.newest(key)) != null).toList();
        if (left.size() < named.size() && left.isEmpty()) {
          changes.delete(due.key());
        } else if (left.size() < named.size()) {
          changes.put(due.key(), StoreRecords.encodeKeys(left));
        }
        keys += Math.max(1, named.size());
      }
      engine.writeRepeatable(changes);
      return more ? due.key() : null;
    }
  }

  /**
   * Empties the values that had expired by a timestamp in the next undo records that are not due
   * yet. Such a value is there if its key was written again before it was collected.
   *
   * @param ts at or below the watermark
   * @return where to go on; null at the end
   */
  byte @Nullable [] emptySome(byte[] start, long ts, Engine engine) {
    BatchRecords changes = new BatchRecords();
    try (RecordIterator undo = db.records(start, StoreKeys.undoDueAt(ts))) {
      boolean more = undo.first();
      for (long bytes = 0; more && bytes < BATCH_BYTES; more = undo.next()) {
        byte[] stored = undo.value();
        byte[] left =
            UndoRecord.encode(
                UndoRecord.entries(stored).stream().map(entry -> emptied(entry, ts)).toList());
        if (left.length < stored.length) {
          changes.put(undo.key(), left);
        }
        bytes += stored.length;
      }
      engine.writeRepeatable(changes);
      return more ? undo.key() : null;
    }
  }

  private static UndoRecord.Entry emptied(UndoRecord.Entry entry, long ts) {
    byte[] version = entry.version();
    if (VersionBytes.commitTs(version) > ts
        || VersionBytes.isLiveAt(version, ts)
        || VersionBytes.isLarge(version)) {
      return entry;
    }
    int header = version.length - VersionBytes.valueLength(version);
    return new UndoRecord.Entry(entry.key(), Arrays.copyOf(version, header));
  }

  /** See {@link StoreFiles#collectedBytes}. Any thread. */
  long collectedBytes() {
    return deletedBytes.get() + memtableBytes.get();
  }

  /** A compaction has given back this many of the collected bytes. Any thread. */
  void compacted(long bytes) {
    deletedBytes.addAndGet(memtableBytes.getAndSet(0) - bytes);
  }

  /** Deletes the versions that were replaced at or below the watermark, all by one record. */
  private void deleteUndo(long watermark, Engine engine) {
    byte[] from = StoreKeys.undoDueAt(watermark);
    deletedBytes.addAndGet(db.fileBytes(from, undoTo)); // also those deleted before a restart
    try (RecordIterator due = db.records(from, undoTo)) {
      if (due.first()) {
        // RocksDB has no usable estimate for a range of the memtables, so they count whole, once.
        memtableBytes.accumulateAndGet(db.property("rocksdb.cur-size-all-mem-tables"), Math::max);
        engine.erased().collectsAt(watermark);
        engine.deleteRepeatable(from, undoTo);
      }
    }
    undoTo = from;
  }

  /** Deletes the records of one key that the watermark makes invisible. */
  private void collect(byte[] key, long watermark, Deletes deletes) {
    byte[] newestKey = StoreKeys.newest(key);
    byte[] newest = db.get(newestKey);
    if (newest == null) {
      return;
    }
    boolean newestDecides = VersionBytes.commitTs(newest) <= watermark;
    if (VersionBytes.hasHistory(newest)) {
      collectHistory(key, newest, newestDecides, watermark, deletes);
    }
    // Last: a batch that ends before it must not leave an older version without a newest (F1).
    if (newestDecides && !VersionBytes.isLiveAt(newest, watermark)) {
      deletes.add(newestKey);
      deletedBytes.addAndGet((long) newestKey.length + newest.length);
    }
  }

  private void collectHistory(
      byte[] key, byte[] newest, boolean newestDecides, long watermark, Deletes deletes) {
    byte[] linked = newestDecides ? null : new OlderVersions(db, key, newest).linkedAt(watermark);
    byte[] dead = null;
    try (RecordIterator history =
        db.records(StoreKeys.history(key, watermark), StoreKeys.historyEnd(key))) {
      boolean more = history.first();
      if (more && !newestDecides && decides(history.value(), linked)) {
        // While a linked version stands below this history version, the history version hides it,
        // dead or not.
        boolean live = VersionBytes.isLiveAt(history.value(), watermark);
        dead = live || linked != null ? null : history.key();
        more = history.next();
      }
      for (; more; more = history.next()) {
        deletes.add(history.key());
      }
    }
    if (dead != null) {
      deletes.add(dead); // last: a batch that ends before it must not uncover an older version
    }
  }

  private static boolean decides(byte[] own, byte @Nullable [] linked) {
    return linked == null || VersionBytes.commitTs(own) >= VersionBytes.commitTs(linked);
  }

  /** Deletes of records, written in bounded batches. */
  private static final class Deletes {

    private final Engine engine;
    private List<byte[]> keys = new ArrayList<>();
    private long bytes;

    Deletes(Engine engine) {
      this.engine = engine;
    }

    void add(byte[] key) {
      keys.add(key);
      bytes += key.length;
      if (keys.size() >= DELETES_PER_BATCH || bytes >= BATCH_BYTES) {
        write();
      }
    }

    void write() {
      if (!keys.isEmpty()) {
        engine.writeRepeatable(engine.begin(), keys);
        keys = new ArrayList<>();
        bytes = 0;
      }
    }
  }
}
