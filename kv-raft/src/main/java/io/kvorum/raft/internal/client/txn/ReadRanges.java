// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.KeyRange;
import io.kvorum.fsm.interpret.InterpreterLimits;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The ranges that a transaction has read in one group. */
final class ReadRanges {

  private static final Comparator<byte @Nullable []> STARTS =
      Comparator.nullsFirst(Arrays::compareUnsigned);
  private static final Comparator<byte @Nullable []> ENDS =
      Comparator.nullsLast(Arrays::compareUnsigned);

  /** The most keys of a gap that each round of {@link #mergeTo} closes. */
  private static final List<Integer> GAP_KEYS =
      List.of(0, 16, 256, 4_096, InterpreterLimits.RANGE_KEYS);

  /**
   * A range that was read.
   *
   * @param count it holds at most this many keys
   * @param scan the range that the body has asked for
   */
  record Range(KeyRange keys, int count, KeyRange scan) {}

  /** Measures the gaps between ranges. */
  interface Gaps {

    /** The number of keys; above {@code most} if there are more, or the gap must stay open. */
    int count(KeyRange gap, int most);
  }

  private final Map<KeyRange, Range> ranges = new LinkedHashMap<>();

  void add(Range range) {
    ranges.putIfAbsent(range.keys(), range);
  }

  boolean contains(KeyRange keys) {
    return ranges.containsKey(keys);
  }

  int size() {
    return ranges.size();
  }

  List<KeyRange> keys() {
    return List.copyOf(ranges.keySet());
  }

  /** The ranges that the body has asked for. */
  List<KeyRange> scans() {
    return ranges.values().stream().map(Range::scan).toList();
  }

  /**
   * Merges neighbours until at most {@code limit} ranges are left, if that is possible. Gaps with
   * few keys close first, because every replica walks over these keys and each may cause a
   * conflict.
   */
  void mergeTo(int limit, Gaps gaps) {
    for (int most : GAP_KEYS) {
      if (size() > limit) {
        List<Range> merged = closeGaps(size() - limit, most, gaps);
        ranges.clear();
        merged.forEach(this::add);
      }
    }
  }

  private List<Range> closeGaps(int wanted, int mostKeys, Gaps gaps) {
    List<Range> sorted = new ArrayList<>(ranges.values());
    sorted.sort((a, b) -> STARTS.compare(a.keys().start(), b.keys().start()));
    List<Range> merged = new ArrayList<>();
    Range current = sorted.get(0);
    int closed = 0;
    for (Range next : sorted.subList(1, sorted.size())) {
      Range both = closed < wanted ? join(current, next, mostKeys, gaps) : null;
      if (both == null) {
        merged.add(current);
        current = next;
      } else {
        current = both;
        closed++;
      }
    }
    merged.add(current);
    return merged;
  }

  private static @Nullable Range join(Range low, Range high, int mostKeys, Gaps gaps) {
    byte[] gapStart = low.keys().end();
    if (ENDS.compare(gapStart, high.keys().end()) >= 0) {
      return low;
    }
    int count = low.count() + high.count();
    int room = Math.min(mostKeys, InterpreterLimits.RANGE_KEYS - count);
    byte[] gapEnd = high.keys().start();
    int between =
        STARTS.compare(gapStart, gapEnd) >= 0 ? 0 : gaps.count(KeyRange.of(gapStart, gapEnd), room);
    return between > room
        ? null
        : new Range(
            KeyRange.of(low.keys().start(), high.keys().end()), count + between, low.scan());
  }
}
