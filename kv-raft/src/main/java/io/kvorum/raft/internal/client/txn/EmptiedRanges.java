// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.internal.range.Ranges;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The ranges in which a run's scans have found only its own deletes. Later scans jump over them, so
 * a body that takes the first entry again and again does not walk over all that it has taken.
 *
 * <p>Invariant: the run sees no value in these ranges, and its read set covers them.
 */
final class EmptiedRanges {

  /** A jump costs a read of the store, so a scan walks over fewer deletes than this. */
  static final int MIN_DELETES = 32;

  private final NavigableMap<byte[], ?> writes;
  private final RangeSet empty = new RangeSet();

  /**
   * @param writes a live view of the run's writes
   */
  EmptiedRanges(NavigableMap<byte[], ?> writes) {
    this.writes = writes;
  }

  /** The first part of a range that a scan must read; null if there is none. */
  @Nullable KeyRange firstUnknown(KeyRange range, boolean reverse) {
    KeyRange rest = range;
    while (!rest.isEmpty()) {
      Map.Entry<byte[], byte[]> known = nearest(rest, reverse);
      if (known == null) {
        return rest;
      }
      byte[] near = reverse ? known.getValue() : known.getKey();
      KeyRange before = Ranges.beyond(rest, near, !reverse);
      if (!before.isEmpty()) {
        return before;
      }
      rest = Ranges.beyond(rest, reverse ? known.getKey() : known.getValue(), reverse);
    }
    return null;
  }

  /* The first one that a scan meets, or that lies behind its range. */
  private Map.@Nullable Entry<byte[], byte[]> nearest(KeyRange range, boolean reverse) {
    if (reverse) {
      byte[] end = range.end();
      return end == null ? empty.ends.lastEntry() : empty.ends.lowerEntry(end);
    }
    byte[] start = RangeSet.startOf(range);
    Map.Entry<byte[], byte[]> around = empty.around(start);
    return around == null ? empty.ends.higherEntry(start) : around;
  }

  /** Notes the gaps between the entries that a scan has found. */
  void scanned(KeyRange range, boolean reverse, List<KeyValue> found, boolean isComplete) {
    KeyRange rest = range;
    for (KeyValue entry : found) {
      add(Ranges.after(rest, entry.key(), !reverse));
      rest = Ranges.after(rest, entry.key(), reverse);
    }
    if (isComplete) {
      add(rest);
    }
  }

  /** The run has put a value at this key. */
  void filled(byte[] key) {
    Map.Entry<byte[], byte[]> around = empty.around(key);
    if (around != null) {
      empty.ends.remove(around.getKey());
      add(KeyRange.of(around.getKey(), key));
      add(KeyRange.of(Ranges.behind(key, false), around.getValue()));
    }
  }

  private void add(KeyRange gap) {
    if (!gap.isEmpty() && hasManyDeletes(gap)) {
      byte[] end = Objects.requireNonNullElse(gap.end(), Ranges.behind(writes.lastKey(), false));
      empty.add(RangeSet.startOf(gap), end);
    }
  }

  private boolean hasManyDeletes(KeyRange gap) {
    Iterator<byte[]> deletes = Ranges.within(writes, gap).keySet().iterator();
    int count = 0;
    for (; count < MIN_DELETES && deletes.hasNext(); count++) {
      deletes.next();
    }
    return count == MIN_DELETES;
  }
}
