// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.KeyRange;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A union of key ranges that grows. Its methods are thread-safe. */
final class RangeSet {

  /** The end of each range by its start. No two of them touch. */
  final NavigableMap<byte[], byte[]> ends = new TreeMap<>(Arrays::compareUnsigned);

  /** The range that holds a key; null if none does. */
  synchronized Map.@Nullable Entry<byte[], byte[]> around(byte[] key) {
    Map.Entry<byte[], byte[]> below = ends.floorEntry(key);
    return below != null && Arrays.compareUnsigned(key, below.getValue()) < 0 ? below : null;
  }

  static byte[] startOf(KeyRange range) {
    return Objects.requireNonNullElse(range.start(), new byte[0]);
  }

  synchronized void add(byte[] from, byte[] to) {
    if (Arrays.compareUnsigned(from, to) >= 0) {
      return;
    }
    byte[] start = from;
    byte[] end = to;
    for (Map.Entry<byte[], byte[]> other = ends.floorEntry(end);
        other != null && Arrays.compareUnsigned(other.getValue(), start) >= 0;
        other = ends.floorEntry(end)) {
      ends.remove(other.getKey());
      start = Arrays.compareUnsigned(other.getKey(), start) < 0 ? other.getKey() : start;
      end = Arrays.compareUnsigned(other.getValue(), end) > 0 ? other.getValue() : end;
    }
    ends.put(start, end);
  }
}
