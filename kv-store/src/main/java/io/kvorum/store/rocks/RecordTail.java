// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.internal.RecordPage;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.api.internal.range.Ranges;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The last state records of one range, in memory. The first reader that comes to the end of a range
 * chooses it; from then on the writes keep the tail complete. Thread-safe.
 *
 * <p>Invariant: between two writes, the tail has exactly the stored records of {@link #covered}.
 */
final class RecordTail {

  private final ShortLock lock = new ShortLock();
  private final long capacity;

  // guarded by lock
  private final SizedRecords records = new SizedRecords();
  private @Nullable KeyRange covered;
  private long writes;

  /**
   * @param capacity in bytes; beyond it the lowest records are evicted
   */
  RecordTail(long capacity) {
    this.capacity = capacity;
  }

  /** The first records of a range that is not empty; null if only the database can tell. */
  @Nullable RecordPage read(KeyRange range, RecordPage.Builder page) {
    try (var _ = lock.hold()) {
      if (covered == null || !covered.intersection(range).equals(range)) {
        return null;
      }
      for (KeyValue record : records.within(range)) {
        if (!page.add(record)) {
          return page.build(false);
        }
      }
      return page.build(true);
    }
  }

  /** To be asked before the read whose result goes to {@link #follow}. */
  long writes() {
    try (var _ = lock.hold()) {
      return writes;
    }
  }

  /** Begins anew with all records of a range, unless a write has ended since they were read. */
  void follow(KeyRange range, List<KeyValue> all, long writesBefore) {
    try (var _ = lock.hold()) {
      if (writes == writesBefore) {
        covered = range;
        records.clear();
        all.forEach(records::put);
        evict(range);
      }
    }
  }

  /**
   * The database has deleted these ranges, and then written these records.
   *
   * @param written an empty Optional is a delete; the tail takes the arrays
   */
  void wasWritten(List<KeyRange> deleted, NavigableMap<byte[], Optional<byte[]>> written) {
    try (var _ = lock.hold()) {
      writes++;
      KeyRange range = covered;
      if (range == null) {
        return;
      }
      records.apply(deleted, Ranges.within(written, range));
      evict(range);
    }
  }

  /** Gives the memory back. */
  void release() {
    try (var _ = lock.hold()) {
      covered = null;
      records.clear();
    }
  }

  private void evict(KeyRange range) {
    while (records.bytes() > capacity) {
      covered = Ranges.after(range, records.removeFirst(), false);
    }
  }
}
