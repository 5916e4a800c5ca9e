// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Keys of one reservation, and whether their owner writes or only reads them. */
record ReservedRange(KeyRange keys, boolean isWritten) {

  /** A range with short bounds that has at least these keys. */
  static ReservedRange of(KeyRange range, boolean isWritten) {
    return new ReservedRange(
        Ranges.shortened(range, InterpreterLimits.RESERVED_KEY_BYTES), isWritten);
  }

  /**
   * All keys with the longest prefix that a key shares with the start of one of the ranges, or else
   * with its first byte.
   */
  static ReservedRange around(byte[] key, List<ReservedRange> ranges) {
    int shared = ranges.stream().mapToInt(one -> sharedBytes(key, one.start())).max().orElse(0);
    return of(KeyRange.prefix(Arrays.copyOf(key, Math.max(1, shared))), false);
  }

  /**
   * At most {@code limit} ranges with all these keys. Ranges with a long common prefix are joined.
   */
  static List<ReservedRange> covering(List<ReservedRange> ranges, int limit) {
    if (ranges.size() <= limit) {
      return ranges;
    }
    List<ReservedRange> sorted = new ArrayList<>(ranges);
    sorted.sort(Comparator.comparing(ReservedRange::start, Arrays::compareUnsigned));
    Set<Integer> cuts =
        IntStream.range(1, sorted.size())
            .boxed()
            .sorted(
                Comparator.comparingInt(
                    i -> sharedBytes(sorted.get(i - 1).start(), sorted.get(i).start())))
            .limit(limit - 1L)
            .collect(Collectors.toSet());
    List<ReservedRange> joined = new ArrayList<>();
    for (int i = 0; i < sorted.size(); i++) {
      ReservedRange next = sorted.get(i);
      joined.add(
          i == 0 || cuts.contains(i) ? next : joined.remove(joined.size() - 1).through(next));
    }
    return joined;
  }

  private ReservedRange through(ReservedRange later) {
    byte[] end = keys.end();
    byte[] laterEnd = later.keys.end();
    boolean endsLast =
        end == null || (laterEnd != null && Arrays.compareUnsigned(end, laterEnd) >= 0);
    return new ReservedRange(
        KeyRange.of(keys.start(), endsLast ? end : laterEnd), isWritten || later.isWritten);
  }

  private byte[] start() {
    return startOf(keys);
  }

  static byte[] startOf(KeyRange range) {
    byte[] start = range.start();
    return start == null ? new byte[0] : start;
  }

  private static int sharedBytes(byte[] a, byte[] b) {
    int mismatch = Arrays.mismatch(a, b);
    return mismatch < 0 ? a.length : mismatch;
  }
}
