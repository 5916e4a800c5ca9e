// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.store.rocks.db.Database;
import io.kvorum.store.rocks.db.RecordIterator;
import io.kvorum.store.rocks.db.RecordReader;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. An iterator steps over each deleted record until a compaction drops it, so
 * its cost grows with the transactions that have ended. This copy costs only the live records.
 *
 * A write reaches the database first, and a reader may have seen it there. So the writer announces
 * each write, and a reader that finds the database's sequence number moved applies the write
 * itself. Applying a write twice does no harm, so a load may or may not contain it.
 */

/**
 * All state records with one first byte, in memory while they fit. The first read loads them.
 * Thread-safe.
 *
 * <p>Invariants: (1) a read gives what the database held at one moment of the call. (2) Records
 * that did not fit are loaded again only after as many deletes, so failed loads stay rare.
 */
final class ResidentSpace {

  /** The parts of a write that concern this space, and the sequence number before it. */
  private record Write(
      List<KeyRange> deleted, Map<byte[], Optional<byte[]>> written, long sequenceBefore) {}

  private final ShortLock lock = new ShortLock();
  private final Database db;
  private final KeyRange keys;
  private final long capacity;

  /** No write ends during a load. Taken before this object's lock, which never waits for a disk. */
  private final ShortLock loading = new ShortLock();

  private volatile @Nullable Write underWay;

  // guarded by lock
  private SizedRecords records = new SizedRecords();
  private boolean isLoaded;
  private boolean isApplied; // the write under way
  private long deletesBeforeLoad;

  /**
   * @param capacity in bytes
   */
  ResidentSpace(Database db, byte space, long capacity) {
    this.db = db;
    this.keys = KeyRange.prefix(new byte[] {space});
    this.capacity = capacity;
  }

  /**
   * Copies of the first records of a range that is not empty; null if only the database can tell.
   */
  @Nullable List<KeyValue> scan(RecordReader from, KeyRange range, int limit) {
    if (!keys.intersection(range).equals(range)) {
      return null;
    }
    return read(
        from,
        () -> {
          List<KeyValue> found = new ArrayList<>();
          Iterator<KeyValue> all = records.within(range).iterator();
          while (found.size() < limit && all.hasNext()) {
            KeyValue record = all.next();
            found.add(new KeyValue(record.key().clone(), record.value().clone()));
          }
          return found;
        });
  }

  /** A copy of a record's value; null when there is none. */
  byte @Nullable [] get(RecordReader from, byte[] key) {
    Optional<KeyValue> held = read(from, () -> records.get(key));
    return held == null
        ? StateRecords.uncached(from, key)
        : held.map(record -> record.value().clone()).orElse(null);
  }

  private <T> @Nullable T read(RecordReader from, Supplier<T> reading) {
    if (needsLoad()) {
      from.checkMayWait();
      load();
    }
    try (var _ = lock.hold()) {
      Write write = underWay;
      if (isLoaded && write != null && !isApplied && db.latestSequence() > write.sequenceBefore()) {
        apply(write);
      }
      return isLoaded ? reading.get() : null;
    }
  }

  private boolean needsLoad() {
    try (var _ = lock.hold()) {
      return !isLoaded && deletesBeforeLoad <= 0;
    }
  }

  private void load() {
    try (var _ = loading.hold()) {
      if (!needsLoad()) {
        return;
      }
      SizedRecords found = new SizedRecords();
      try (RecordIterator stored = StateRecords.open(db, keys)) {
        for (boolean more = stored.first();
            more && found.bytes() <= capacity;
            more = stored.next()) {
          found.put(StateRecords.at(stored));
        }
      }
      keepIfTheyFit(found);
    }
  }

  private void keepIfTheyFit(SizedRecords all) {
    try (var _ = lock.hold()) {
      isLoaded = all.bytes() <= capacity;
      deletesBeforeLoad = isLoaded ? 0 : all.count();
      records = isLoaded ? all : new SizedRecords();
    }
  }

  /** The next write of the database has these changes. By the holder of the write mutex. */
  void willWrite(List<KeyRange> deleted, NavigableMap<byte[], Optional<byte[]>> written) {
    Map<byte[], Optional<byte[]>> own = Ranges.within(written, keys);
    List<KeyRange> gone =
        deleted.isEmpty()
            ? deleted
            : deleted.stream().filter(range -> !range.intersection(keys).isEmpty()).toList();
    if (!own.isEmpty() || !gone.isEmpty()) {
      underWay = new Write(gone, own, db.latestSequence());
    }
  }

  /** The database has that write. */
  void wasWritten() {
    Write write = underWay;
    if (write == null) {
      return;
    }
    try (var _ = loading.hold()) {
      try (var _ = lock.hold()) {
        if (!isApplied) {
          apply(write);
        }
        underWay = null;
        isApplied = false;
      }
    }
  }

  private void apply(Write write) {
    isApplied = true;
    if (isLoaded) {
      records.apply(write.deleted(), write.written());
      keepIfTheyFit(records);
    } else if (write.deleted().isEmpty()) {
      deletesBeforeLoad -= write.written().values().stream().filter(Optional::isEmpty).count();
    } else {
      deletesBeforeLoad = 0;
    }
  }

  /** Gives the memory back. */
  void release() {
    try (var _ = lock.hold()) {
      isLoaded = false;
      records.clear();
    }
  }
}
