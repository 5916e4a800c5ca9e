// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.store.rocks.db.RepeatedScans.Head;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. Streams, exports and other work in steps open an iterator for each page, and
 * no call says that it continues another. So the ends of the last pages are remembered. An iterator
 * that begins behind the start of such a page, and not behind its end, continues its scan. One
 * that begins at the same key repeats the page, and starts from nothing.
 *
 * Pages that nobody continues must not push a long scan out between two of its pages. So the ends
 * are evicted by the GreedyDual rule, with their bytes as their worth.
 */

/**
 * Decides which iterators of one database add blocks to the cache. A scan adds none once it is long
 * and the cache is full, unless {@link RepeatedScans} grants it more; it still finds the blocks
 * that are there. Thread-safe.
 */
final class Scans {

  /** A scan is long once it has read this part of the cache. */
  private static final int LONG_SHARE = 32;

  /** A shorter page begins no scan, because the next page needs most of its blocks again. */
  private static final int MIN_PAGE_BYTES = 2 * CacheTraffic.BLOCK_BYTES;

  private static final int LARGE_RECORDS = 256;
  private static final int LARGE_BYTES = 512 << 10;

  private static final int MAX_ENDS = 32;

  /** A page that went from its start to its last record, in either direction. */
  private record End(byte[] start, byte[] last, boolean reverse, Scan scan, long priority) {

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

  /** The pages that have continued each other. Changed only by the thread of its newest page. */
  private static final class Scan {
    byte @Nullable [] firstKey;
    final AtomicLong bytes = new AtomicLong();
    long grantedBytes;
  }

  private final ShortLock lock = new ShortLock();
  private final Object database = new Object(); // stands for it, and keeps none of its memory alive
  private final CacheTraffic traffic;
  private final RepeatedScans repeated;
  private final long longBytes;

  // Guarded by lock.
  private final List<End> ends = new ArrayList<>();
  private long evictedPriority;

  Scans(StoreMemory memory, CacheTraffic traffic, RepeatedScans repeated) {
    this.repeated = repeated;
    this.traffic = traffic;
    this.longBytes = memory.blockCache() / LONG_SHARE;
  }

  /** For an iterator over the records {@code from <= key < to}. */
  Page begin(byte[] from, byte[] to) {
    return new Page(from, to, traffic.isFull() ? takeEnd(from, to) : new Scan());
  }

  private Scan takeEnd(byte[] from, byte[] to) {
    try (var _ = lock.hold()) {
      for (Iterator<End> all = ends.iterator(); all.hasNext(); ) {
        End end = all.next();
        if (end.isContinuedBy(from, to)) {
          all.remove();
          return end.scan();
        }
      }
      return new Scan();
    }
  }

  private void addEnd(byte[] start, byte[] last, boolean reverse, Scan scan) {
    try (var _ = lock.hold()) {
      if (ends.size() == MAX_ENDS) {
        End least = Collections.min(ends, Comparator.comparingLong(End::priority));
        ends.remove(least);
        evictedPriority = least.priority();
      }
      long worth = Math.min(scan.bytes.get(), longBytes);
      ends.add(new End(start, last, reverse, scan, evictedPriority + worth));
    }
  }

  /** The part of a scan that one iterator reads. One thread at a time. */
  final class Page {
    private final byte[] from;
    private final byte[] to;
    private final Scan scan;
    private long bytes;
    private long records;

    /** Of a page that is long itself: only its very end can be continued. */
    private byte @Nullable [] lateKey;

    private Page(byte[] from, byte[] to, Scan scan) {
      this.from = from;
      this.to = to;
      this.scan = scan;
    }

    boolean fillsCache() {
      return scan.bytes.get() < longBytes + scan.grantedBytes || !traffic.isFull();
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
      if (scan.firstKey == null) {
        scan.firstKey = key;
      }
      boolean wasLong = scan.bytes.getAndAdd(steps * recordBytes) >= longBytes;
      if (!wasLong && scan.bytes.get() >= longBytes) {
        scan.grantedBytes =
            repeated.grant(Head.between(database, scan.firstKey, key), scan.bytes::get);
      }
    }

    /** Whether {@link #ended} has a use for the last key. */
    boolean mayBeContinued() {
      return traffic.isFull() && scan.bytes.get() >= MIN_PAGE_BYTES;
    }

    /** Whether one more seek adds little to its cost. */
    boolean isLarge() {
      return records >= LARGE_RECORDS || bytes >= LARGE_BYTES;
    }

    /**
     * @param last the furthest key at which the next page may begin
     */
    void ended(byte[] last, boolean reverse) {
      addEnd(lateKey != null ? lateKey : reverse ? to : from, last, reverse, scan);
    }
  }
}
