// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.range;

import io.kvorum.api.KeyRange;
import java.util.Arrays;
import java.util.NavigableMap;

/** Continues a scan, and cuts sorted maps. */
public final class Ranges {

  private Ranges() {}

  /** The remainder of a range after a walk has passed this key. */
  public static KeyRange after(KeyRange range, byte[] last, boolean reverse) {
    return reverse
        ? new KeyRange(range.start(), last)
        : new KeyRange(Arrays.copyOf(last, last.length + 1), range.end());
  }

  /** A view of the entries in a range, of a map in the order of unsigned bytes. */
  public static <T> NavigableMap<byte[], T> within(NavigableMap<byte[], T> all, KeyRange range) {
    byte[] start = range.start();
    byte[] end = range.end();
    NavigableMap<byte[], T> tail = start == null ? all : all.tailMap(start, true);
    return end == null ? tail : tail.headMap(end, false);
  }
}
