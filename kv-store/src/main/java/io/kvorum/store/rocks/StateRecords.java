// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.internal.RecordPage;
import io.kvorum.api.internal.ShortLivedRecords;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.rocks.db.Database;
import io.kvorum.store.rocks.db.RecordIterator;
import io.kvorum.store.rocks.db.RecordReader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The stored state records of one generation, behind three caches: one of single records, a {@link
 * RecordTail}, and a {@link ResidentSpace} for each kind of {@link ShortLivedRecords}. Any thread
 * may read.
 *
 * <p>A write reaches the database before the caches. So a reader must not {@link #get} a record
 * that a write under way changes: it may have seen the write already, through a cursor.
 */
final class StateRecords {

  private final Database db;
  private final NewestCache cache;
  private final RecordTail tail;
  private final Map<Byte, ResidentSpace> resident = new HashMap<>(); // by first byte; never changed

  StateRecords(Database db, CacheLimits limits) {
    this.db = db;
    this.cache = new NewestCache(limits.recordBytes());
    this.tail = new RecordTail(limits.tailBytes());
    for (byte space : ShortLivedRecords.SPACES) {
      resident.put(space, new ResidentSpace(db, space, limits.residentBytes()));
    }
    cache.allocate();
  }

  /** A copy of a record's value; null when there is none. */
  byte @Nullable [] get(byte[] key) {
    return get(db, key);
  }

  /** As {@link #get(byte[])}; the reader supplies what the cache lacks. */
  byte @Nullable [] get(RecordReader from, byte[] key) {
    ResidentSpace space = spaceOf(key);
    if (space != null) {
      return space.get(from, key);
    }
    HashedKey hashed = new HashedKey(key);
    byte[] cached = cache.get(hashed);
    byte[] found = cached != null ? cached : cache.load(hashed, () -> marked(uncached(from, key)));
    return found.length == 0 ? null : Arrays.copyOf(found, found.length - 1);
  }

  static byte @Nullable [] uncached(RecordReader from, byte[] key) {
    return from.get(StoreKeys.state(key));
  }

  /* In the cache a value has one more byte, so that an empty one differs from none. */
  private static byte[] marked(byte @Nullable [] value) {
    return value == null ? new byte[0] : Arrays.copyOf(value, value.length + 1);
  }

  private @Nullable ResidentSpace spaceOf(byte @Nullable [] key) {
    return key == null || key.length == 0 ? null : resident.get(key[0]);
  }

  /** The first records of a range, from one moment. The reader supplies what memory lacks. */
  List<KeyValue> scan(RecordReader from, KeyRange range, int limit) {
    List<KeyValue> held = held(from, range, limit);
    if (held != null) {
      return held;
    }
    List<KeyValue> found = new ArrayList<>();
    try (RecordIterator stored = open(from, range)) {
      for (boolean more = stored.first(); more; more = found.size() < limit && stored.next()) {
        found.add(at(stored));
      }
    }
    return found;
  }

  /** Walks over a range that is not empty. By the holder of the write mutex. */
  Walk walk(KeyRange range) {
    return new Walk(range);
  }

  /** Takes each record from memory, or else all from one iterator. */
  final class Walk implements AutoCloseable {
    private KeyRange rest;
    private @Nullable RecordIterator stored;

    private Walk(KeyRange range) {
      this.rest = range;
    }

    /** Null at the end. */
    @Nullable KeyValue next() {
      if (stored != null) {
        return stored.next() ? at(stored) : null;
      }
      List<KeyValue> held = held(db, rest, 1);
      if (held == null) {
        stored = open(db, rest);
        return stored.first() ? at(stored) : null;
      } else if (held.isEmpty()) {
        return null;
      }
      rest = Ranges.after(rest, held.get(0).key(), false);
      return held.get(0);
    }

    @Override
    public void close() {
      if (stored != null) {
        stored.close();
      }
    }
  }

  /* Null if only the database can tell. */
  private @Nullable List<KeyValue> held(RecordReader from, KeyRange range, int limit) {
    if (range.isEmpty() || limit <= 0) {
      return new ArrayList<>();
    }
    ResidentSpace space = spaceOf(range.start());
    return space == null ? null : space.scan(from, range, limit);
  }

  /** Walks over a range that is not empty, in the database. */
  static RecordIterator open(RecordReader from, KeyRange range) {
    return from.records(StoreKeys.stateFrom(range.start()), StoreKeys.stateTo(range.end()));
  }

  /** The record on which an iterator stands. */
  static KeyValue at(RecordIterator stored) {
    return new KeyValue(StoreKeys.recordKeyOfState(stored.key()), stored.value());
  }

  /** See {@link io.kvorum.api.StoreReader#recentRecords}. */
  RecordPage recent(RecordReader from, KeyRange range, int limit, long maxBytes) {
    RecordPage.Builder page = new RecordPage.Builder(limit, maxBytes);
    RecordPage held = range.isEmpty() ? page.build(true) : tail.read(range, page);
    if (held != null) {
      return held;
    }
    long writes = tail.writes();
    try (RecordIterator stored = open(from, range)) {
      for (boolean more = stored.first(); more; more = stored.next()) {
        if (!page.fits(stored.valueLength()) || !page.add(at(stored))) {
          return page.build(false);
        }
      }
    }
    RecordPage all = page.build(true);
    tail.follow(range, all.records(), writes);
    return all;
  }

  /** See {@link ResidentSpace#willWrite}. */
  void willWrite(List<KeyRange> deleted, NavigableMap<byte[], Optional<byte[]>> written) {
    resident.values().forEach(space -> space.willWrite(deleted, written));
  }

  /** See {@link RecordTail#wasWritten}. By the holder of the write mutex. */
  void wasWritten(List<KeyRange> deleted, NavigableMap<byte[], Optional<byte[]>> written) {
    resident.values().forEach(ResidentSpace::wasWritten);
    if (!deleted.isEmpty()) {
      cache.forgetAll();
    }
    written.forEach((key, value) -> {
      if (spaceOf(key) == null) {
        cache.put(
            new HashedKey(key),
            value
                .filter(present -> present.length < NewestCache.MAX_ENTRY)
                .map(StateRecords::marked)
                .orElse(null));
      }
    });
    tail.wasWritten(deleted, written);
  }

  /** Gives the memory back. No thread may read meanwhile. */
  void release() {
    cache.release();
    tail.release();
    resident.values().forEach(ResidentSpace::release);
  }
}
