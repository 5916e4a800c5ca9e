// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The next expiries of a map, as many as fit a number of bytes. One thread at a time.
 *
 * <p>Invariant: it holds every expiry that it was told, from {@link #floor} to {@link #horizon}.
 */
final class Expiries {

  /** The memory of an expiry, besides its key. */
  private static final int OVERHEAD_BYTES = 180;

  @SuppressWarnings("ArrayRecordComponent") // compared only by ORDER
  private record Expiry(long at, byte[] key) {}

  private static final Comparator<Expiry> ORDER =
      Comparator.comparingLong(Expiry::at).thenComparing(Expiry::key, Arrays::compareUnsigned);

  private final long maxBytes;
  private final @Nullable Expiry floor;
  private final NavigableSet<Expiry> byTime = new TreeSet<>(ORDER);
  private final Map<ByteBuffer, Expiry> byKey = new HashMap<>();
  private long bytes;

  /** The first expiry that found no room; null if all did. */
  private @Nullable Expiry horizon;

  Expiries(long maxBytes) {
    this(maxBytes, null);
  }

  private Expiries(long maxBytes, @Nullable Expiry floor) {
    this.maxBytes = maxBytes;
    this.floor = floor;
  }

  /** An empty set for the expiries that found no room in this one. */
  Expiries rest() {
    return new Expiries(maxBytes, horizon);
  }

  /**
   * Replaces the expiry of a key.
   *
   * @param expireAt 0: it has none, or no value
   */
  void set(byte[] key, long expireAt) {
    remove(byKey.get(ByteBuffer.wrap(key)));
    Expiry expiry = new Expiry(expireAt, key);
    if (expireAt > 0
        && (floor == null || ORDER.compare(expiry, floor) >= 0)
        && (horizon == null || ORDER.compare(expiry, horizon) < 0)) {
      byTime.add(expiry);
      byKey.put(ByteBuffer.wrap(key), expiry);
      bytes += key.length + OVERHEAD_BYTES;
      while (bytes > maxBytes) {
        horizon = byTime.last();
        remove(horizon);
      }
    }
  }

  private void remove(@Nullable Expiry expiry) {
    if (expiry != null) {
      byTime.remove(expiry);
      byKey.remove(ByteBuffer.wrap(expiry.key()));
      bytes -= expiry.key().length + OVERHEAD_BYTES;
    }
  }

  /** Whether {@link #due} has all keys that expire up to a timestamp. */
  boolean reaches(long timestamp) {
    return horizon == null || horizon.at() > timestamp;
  }

  /** The keys that expire up to a timestamp, the first one first. */
  List<byte[]> due(long timestamp) {
    return byTime.stream().takeWhile(one -> one.at() <= timestamp).map(Expiry::key).toList();
  }
}
