// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import io.kvorum.api.internal.call.ShortLock;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.function.ToLongBiFunction;

/*
 * Implementation notes. RocksDB keeps a deleted record until a compaction reaches it, and starts
 * compactions by the size of its levels alone. A small range that is written and deleted all the
 * time therefore gathers tombstones for days, and each scan steps over all of them.
 *
 * A range is due when the steps have cost as much as its compaction will. So compactions at most
 * double the cost of the scans, and the tombstones of a range are bounded by the size of its files,
 * not by its age. RocksDB's own triggers count tombstones without that price: a queue in a large
 * store would rewrite a whole level every few seconds.
 */
/** The ranges of one database in which iterators step over RocksDB's tombstones. Thread-safe. */
public final class SkippedDeletes {

  /** A move of an iterator that skips fewer records is not noted. */
  static final int FEWEST = 64;

  /** Even the smallest compaction costs a flush and several fsyncs, as much as these steps. */
  static final long MIN_DUE = 200_000;

  /** A compaction rewrites about this many bytes in the time of one step. */
  static final int BYTES_PER_STEP = 16;

  static final int MAX_RANGES = 32;

  /**
   * The records {@code from <= key <= to}.
   *
   * @param steps how many records were skipped there, by all iterators together
   * @param dueAt the steps from which a compaction may pay
   */
  public record Range(byte[] from, byte[] to, long steps, long dueAt) {}

  private final ShortLock lock = new ShortLock();

  /** They do not overlap. The range that was met last stands last. Guarded by lock. */
  private final List<Range> ranges = new ArrayList<>();

  /** Notes the steps of one move, between two keys in any order. */
  void add(byte[] one, byte[] other, long steps) {
    add(new Range(lower(one, other), higher(one, other), steps, MIN_DUE));
  }

  private void add(Range added) {
    try (var _ = lock.hold()) {
      Range merged = added;
      for (Iterator<Range> all = ranges.iterator(); all.hasNext(); ) {
        Range known = all.next();
        if (Arrays.compareUnsigned(known.from(), added.to()) <= 0
            && Arrays.compareUnsigned(added.from(), known.to()) <= 0) {
          all.remove();
          merged =
              new Range(
                  lower(known.from(), merged.from()),
                  higher(known.to(), merged.to()),
                  known.steps() + merged.steps(),
                  Math.max(known.dueAt(), merged.dueAt()));
        }
      }
      ranges.add(merged);
      if (ranges.size() > MAX_RANGES) {
        ranges.remove(0);
      }
    }
  }

  /** Whether {@link #takeDue} may find a range. Asks the database nothing. */
  public boolean mayBeDue() {
    try (var _ = lock.hold()) {
      return ranges.stream().anyMatch(SkippedDeletes::isDue);
    }
  }

  /**
   * Removes and returns the ranges whose compaction pays.
   *
   * @param bytes tells how many bytes a compaction between two keys would rewrite
   */
  public List<Range> takeDue(ToLongBiFunction<byte[], byte[]> bytes) {
    List<Range> candidates;
    try (var _ = lock.hold()) {
      candidates = ranges.stream().filter(SkippedDeletes::isDue).toList();
      ranges.removeIf(SkippedDeletes::isDue);
    }
    List<Range> due = new ArrayList<>();
    for (Range range : candidates) {
      long dueAt = bytes.applyAsLong(range.from(), range.to()) / BYTES_PER_STEP;
      if (range.steps() >= dueAt) {
        due.add(range);
      } else {
        add(new Range(range.from(), range.to(), range.steps(), dueAt));
      }
    }
    return due;
  }

  private static boolean isDue(Range range) {
    return range.steps() >= range.dueAt();
  }

  private static byte[] lower(byte[] one, byte[] other) {
    return Arrays.compareUnsigned(one, other) <= 0 ? one : other;
  }

  private static byte[] higher(byte[] one, byte[] other) {
    return Arrays.compareUnsigned(one, other) <= 0 ? other : one;
  }
}
