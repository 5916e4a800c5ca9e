// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import io.kvorum.api.internal.call.ShortLock;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. The head of a scan is the part that it reads before it counts as long. A
 * scan repeats another if their heads overlap, so a window that slides a little still repeats.
 *
 * A repetition is granted the length of its last run, as far as the other grants leave room. If less
 * than half of it fits, it gets nothing: a repeated export would gain little from the blocks that it
 * evicts.
 *
 * A grant counts while its scan runs as often as the scan that asks: scans that take turns would
 * otherwise evict each other. It also counts for some runs after its last use: work that reads each
 * of its ranges twice would otherwise pass all of them through the cache.
 */

/**
 * Lets long scans that are repeated fill a part of one block cache, for all of its databases.
 * Thread-safe.
 */
final class RepeatedScans {

  /** All grants together take at most this part of the cache. */
  private static final int SHARE = 4;

  private static final int MAX_SCANS = 32;

  /** An unused grant counts for this many runs of other long scans. */
  private static final int IDLE_RUNS = 2 * MAX_SCANS;

  /** The records of a database from low to high, both included. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Head(Object database, byte[] low, byte[] high) {

    static Head between(Object database, byte[] a, byte[] b) {
      return Arrays.compareUnsigned(a, b) <= 0
          ? new Head(database, a, b)
          : new Head(database, b, a);
    }

    @SuppressWarnings("ReferenceEquality")
    boolean overlaps(Head other) {
      return database == other.database
          && Arrays.compareUnsigned(low, other.high) <= 0
          && Arrays.compareUnsigned(other.low, high) <= 0;
    }
  }

  private record Run(Head head, LongSupplier bytes, long granted, long number) {}

  private final ShortLock lock = new ShortLock();
  private final long maxBytes;

  // Guarded by lock.
  private final Deque<Run> lastRuns = new ArrayDeque<>(); // one for each scan, the oldest first
  private long runs;

  RepeatedScans(StoreMemory memory) {
    this.maxBytes = memory.blockCache() / SHARE;
  }

  /**
   * Notes that a scan has become long.
   *
   * @param bytes how much it has read; asked when it is repeated
   * @return how many further bytes it may add to a full cache
   */
  long grant(Head head, LongSupplier bytes) {
    try (var _ = lock.hold()) {
      Run last = take(head);
      long wanted = last == null ? 0 : last.bytes().getAsLong();
      long room = last == null ? 0 : roomSince(last);
      long granted = wanted / 2 <= room ? Math.min(wanted, room) : 0;
      if (lastRuns.size() == MAX_SCANS) {
        lastRuns.removeFirst();
      }
      lastRuns.addLast(new Run(head, bytes, granted, ++runs));
      return granted;
    }
  }

  private @Nullable Run take(Head head) {
    for (Iterator<Run> all = lastRuns.iterator(); all.hasNext(); ) {
      Run run = all.next();
      if (run.head().overlaps(head)) {
        all.remove();
        return run;
      }
    }
    return null;
  }

  private long roomSince(Run last) {
    long lapsed = Math.min(last.number(), runs - IDLE_RUNS);
    long taken =
        lastRuns.stream().filter(run -> run.number() > lapsed).mapToLong(Run::granted).sum();
    return Math.max(0, maxBytes - taken);
  }
}
