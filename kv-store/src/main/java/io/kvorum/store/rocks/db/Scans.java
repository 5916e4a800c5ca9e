// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. Streams, exports and other work in steps open an iterator for each page, and
 * no call says that it continues another. So the ends of the last pages are remembered. An iterator
 * that begins behind the start of such a page, and not behind its end, takes over its bytes. One
 * that begins at the same key repeats the page, and starts from nothing.
 *
 * Pages that nobody continues must not push a long scan out between two of its pages. So the ends
 * are evicted by the GreedyDual rule, with their bytes as their worth.
 */

/**
 * Decides which iterators of one database add blocks to the cache. A scan adds none once it is long
 * and the cache is full; it still finds the blocks that are there. Thread-safe.
 */
final class Scans {

  /** A scan is long behind this part of the cache. */
  private static final int LONG_SHARE = 32;

  /** A shorter page begins no scan, because the next page needs most of its blocks again. */
  private static final int MIN_PAGE_BYTES = 2 * CacheTraffic.BLOCK_BYTES;

  private static final int LARGE_RECORDS = 256;
  private static final int LARGE_BYTES = 512 << 10;

  private static final int MAX_ENDS = 32;

  /** A page that went from its start to its last record, in either direction. */
  private record End(byte[] start, byte[] last, boolean reverse, long bytes, long priority) {

    boolean isContinuedBy(byte[] from, byte[] to) {
      if (reverse) {
        return Arrays.compareUnsigned(last, to) <= 0 && Arrays.compareUnsigned(to, start) < 0;
      }
      boolean isRightBehind = from.length == last.length + 1 && from[last.length] == 0;
      int length = isRightBehind ? last.length : from.length;
      return Arrays.compareUnsigned(start, from) < 0
          && Arrays.compareUnsigned(from, 0, length, last, 0, last.length) <= 0;
    }
  }

  private final CacheTraffic traffic;
  private final long longBytes;

  // Guarded by this.
  private final List<End> ends = new ArrayList<>();
  private long evictedPriority;

  Scans(StoreMemory memory, CacheTraffic traffic) {
    this.traffic = traffic;
    this.longBytes = memory.blockCache() / LONG_SHARE;
  }

  /** For an iterator over the records {@code from <= key < to}. */
  Page begin(byte[] from, byte[] to) {
    return new Page(from, to, traffic.isFull() ? takeEnd(from, to) : 0);
  }

  private synchronized long takeEnd(byte[] from, byte[] to) {
    for (Iterator<End> all = ends.iterator(); all.hasNext(); ) {
      End end = all.next();
      if (end.isContinuedBy(from, to)) {
        all.remove();
        return end.bytes();
      }
    }
    return 0;
  }

  private synchronized void addEnd(byte[] start, byte[] last, boolean reverse, long bytes) {
    if (ends.size() == MAX_ENDS) {
      End least = Collections.min(ends, Comparator.comparingLong(End::priority));
      ends.remove(least);
      evictedPriority = least.priority();
    }
    ends.add(new End(start, last, reverse, bytes, evictedPriority + bytes));
  }

  /** The part of a scan that one iterator reads. One thread at a time. */
  final class Page {
    private final byte[] from;
    private final byte[] to;
    private final long earlierBytes;
    private long bytes;
    private long records;

    /** Of a page that is long itself: only its very end can be continued. */
    private byte @Nullable [] lateKey;

    private Page(byte[] from, byte[] to, long earlierBytes) {
      this.from = from;
      this.to = to;
      this.earlierBytes = earlierBytes;
    }

    boolean fillsCache() {
      return earlierBytes + bytes < longBytes || !traffic.isFull();
    }

    void sought() {
      traffic.passed(CacheTraffic.BLOCK_BYTES);
    }

    /** The iterator has stepped over some records of about this length, up to a key. */
    void stepped(byte[] key, int steps, long recordBytes) {
      traffic.passed(steps * recordBytes);
      bytes += steps * recordBytes;
      records += steps;
      lateKey = bytes < longBytes ? null : key;
    }

    /** Whether {@link #ended} has a use for the last key. */
    boolean mayBeContinued() {
      return traffic.isFull() && (earlierBytes > 0 || bytes >= MIN_PAGE_BYTES);
    }

    /** Whether one more seek adds little to its cost. */
    boolean isLarge() {
      return records >= LARGE_RECORDS || bytes >= LARGE_BYTES;
    }

    /**
     * @param last the furthest key at which the next page may begin
     */
    void ended(byte[] last, boolean reverse) {
      addEnd(
          lateKey != null ? lateKey : reverse ? to : from,
          last,
          reverse,
          Math.min(earlierBytes + bytes, longBytes));
    }
  }
}
