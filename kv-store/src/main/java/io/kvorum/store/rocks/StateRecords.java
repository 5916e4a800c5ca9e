// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.internal.RecordPage;
import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.rocks.db.Database;
import io.kvorum.store.rocks.db.RecordIterator;
import io.kvorum.store.rocks.db.RecordReader;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The stored state records of one generation, behind two caches: one of single records, and a
 * {@link RecordTail}. Any thread may read.
 *
 * <p>A write reaches the database before the caches. So a reader must not {@link #get} a record
 * that a write under way changes: it may have seen the write already, through a cursor.
 */
final class StateRecords {

  private final Database db;
  private final NewestCache cache;
  private final RecordTail tail;

  StateRecords(Database db, long cacheBytes, long tailBytes) {
    this.db = db;
    this.cache = new NewestCache(cacheBytes);
    this.tail = new RecordTail(tailBytes);
    cache.allocate();
  }

  /** A copy of a record's value; null when there is none. */
  byte @Nullable [] get(byte[] key) {
    return get(db, key);
  }

  /** As {@link #get(byte[])}; the reader supplies what the cache lacks. */
  byte @Nullable [] get(RecordReader from, byte[] key) {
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

  /** Walks over a range that is not empty, in the database. */
  RecordIterator open(KeyRange range) {
    return open(db, range);
  }

  private static RecordIterator open(RecordReader from, KeyRange range) {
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

  /** See {@link RecordTail#wasWritten}. By the holder of the write mutex. */
  void wasWritten(List<KeyRange> deleted, Map<byte[], Optional<byte[]>> written) {
    if (!deleted.isEmpty()) {
      cache.forgetAll();
    }
    written.forEach(
        (key, value) ->
            cache.put(
                new HashedKey(key),
                value
                    .filter(present -> present.length < NewestCache.MAX_ENTRY)
                    .map(StateRecords::marked)
                    .orElse(null)));
    tail.wasWritten(deleted, written);
  }

  /** Gives the memory back. No thread may read meanwhile. */
  void release() {
    cache.release();
    tail.release();
  }
}
