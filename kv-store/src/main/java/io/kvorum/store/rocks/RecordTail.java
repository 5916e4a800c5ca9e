// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.internal.RecordPage;
import io.kvorum.api.internal.range.Ranges;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The last state records of one range, in memory. The first reader that comes to the end of a range
 * chooses it; from then on the writes keep the tail complete. Thread-safe.
 *
 * <p>Invariant: between two writes, the tail has exactly the stored records of {@link #covered}.
 */
final class RecordTail {

  private static final int RECORD_OVERHEAD = 128;

  private final long capacity;

  // guarded by this
  private final NavigableMap<byte[], KeyValue> records = new TreeMap<>(Arrays::compareUnsigned);
  private @Nullable KeyRange covered;
  private long bytes;
  private long writes;

  /**
   * @param capacity in bytes; beyond it the lowest records are evicted
   */
  RecordTail(long capacity) {
    this.capacity = capacity;
  }

  /** The first records of a range that is not empty; null if only the database can tell. */
  synchronized @Nullable RecordPage read(KeyRange range, RecordPage.Builder page) {
    if (covered == null || !covered.intersection(range).equals(range)) {
      return null;
    }
    for (KeyValue record : Ranges.within(records, range).values()) {
      if (!page.add(record)) {
        return page.build(false);
      }
    }
    return page.build(true);
  }

  /** To be asked before the read whose result goes to {@link #follow}. */
  synchronized long writes() {
    return writes;
  }

  /** Begins anew with all records of a range, unless a write has ended since they were read. */
  synchronized void follow(KeyRange range, List<KeyValue> all, long writesBefore) {
    if (writes == writesBefore) {
      covered = range;
      records.clear();
      bytes = 0;
      all.forEach(this::put);
      evict(range);
    }
  }

  /**
   * The database has deleted these ranges, and then written these records.
   *
   * @param written an empty Optional is a delete; the tail takes the arrays
   */
  synchronized void wasWritten(List<KeyRange> deleted, Map<byte[], Optional<byte[]>> written) {
    writes++;
    KeyRange range = covered;
    if (range == null) {
      return;
    }
    for (KeyRange gone : deleted) {
      List.copyOf(Ranges.within(records, gone).keySet()).forEach(this::remove);
    }
    written.forEach(
        (key, value) -> {
          if (range.contains(key)) {
            remove(key);
            value.ifPresent(present -> put(new KeyValue(key, present)));
          }
        });
    evict(range);
  }

  /** Gives the memory back. */
  synchronized void release() {
    covered = null;
    records.clear();
  }

  private void put(KeyValue record) {
    records.put(record.key(), record);
    bytes += size(record);
  }

  private void remove(byte[] key) {
    KeyValue removed = records.remove(key);
    bytes -= removed == null ? 0 : size(removed);
  }

  private void evict(KeyRange range) {
    while (bytes > capacity) {
      byte[] lowest = records.firstKey();
      remove(lowest);
      covered = Ranges.after(range, lowest, false);
    }
  }

  private static long size(KeyValue record) {
    return (long) record.key().length + record.value().length + RECORD_OVERHEAD;
  }
}
