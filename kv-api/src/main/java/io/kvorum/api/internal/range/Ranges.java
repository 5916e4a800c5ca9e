// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.range;

import io.kvorum.api.KeyRange;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/** Continues a scan, and cuts sorted maps. */
public final class Ranges {

  private Ranges() {}

  /** The remainder of a range after a walk has passed this key. */
  public static KeyRange after(KeyRange range, byte[] last, boolean reverse) {
    return reverse
        ? new KeyRange(range.start(), last)
        : new KeyRange(Arrays.copyOf(last, last.length + 1), range.end());
  }

  /** The bound at which a walk stands when it has passed this key. */
  public static byte[] behind(byte[] key, boolean reverse) {
    return reverse ? key : Arrays.copyOf(key, key.length + 1);
  }

  /** The bound at which a walk over a range ends; null if it has none. */
  public static byte @Nullable [] farBound(KeyRange range, boolean reverse) {
    return reverse ? range.start() : range.end();
  }

  /** The remainder of a range for a walk that stands at a bound: from it on, or below it. */
  public static KeyRange beyond(KeyRange range, byte[] bound, boolean reverse) {
    return range.intersection(reverse ? KeyRange.of(null, bound) : KeyRange.from(bound));
  }

  /** The remainders that are not empty. */
  public static List<KeyRange> beyond(List<KeyRange> ranges, byte[] bound, boolean reverse) {
    return ranges.stream()
        .map(range -> beyond(range, bound, reverse))
        .filter(rest -> !rest.isEmpty())
        .toList();
  }

  /** The smallest range that covers some ascending ranges. */
  public static KeyRange span(List<KeyRange> ranges) {
    return ranges.size() == 1
        ? ranges.get(0)
        : KeyRange.of(ranges.get(0).start(), ranges.get(ranges.size() - 1).end());
  }

  /** A view of the entries in a range, of a map in the order of unsigned bytes. */
  public static <T> NavigableMap<byte[], T> within(NavigableMap<byte[], T> all, KeyRange range) {
    byte[] start = range.start();
    byte[] end = range.end();
    NavigableMap<byte[], T> tail = start == null ? all : all.tailMap(start, true);
    return end == null ? tail : tail.headMap(end, false);
  }

  /** The length of both bounds together. */
  public static long bytesOf(KeyRange range) {
    byte[] start = range.start();
    byte[] end = range.end();
    return (start == null ? 0L : start.length) + (end == null ? 0 : end.length);
  }
}
