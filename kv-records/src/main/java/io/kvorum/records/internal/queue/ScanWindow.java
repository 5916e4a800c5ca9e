// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

/**
 * Decides how far in time one scan of a lane reaches. A scan over many tombstones can time out, and
 * then keeps no progress. So after a failure the lane is crossed in windows, which shrink with each
 * further failure and grow with each success. Not thread-safe.
 */
final class ScanWindow {

  /** Above the time of every position. */
  static final long END_MILLIS = 1L << 48;

  private static final long NEAR_MILLIS = 1000;

  /** Zero until a scan fails, and again when the lane is crossed. */
  private long spanMillis;

  /** Tombstones crowd around the present, so a window covers at most half of the way there. */
  long end(long fromMillis, long nowMillis) {
    long half = Math.max(NEAR_MILLIS, Math.abs(nowMillis - fromMillis) / 2);
    return spanMillis > 0
        ? Math.min(END_MILLIS, fromMillis + Math.min(spanMillis, half))
        : END_MILLIS;
  }

  void passed(long endMillis) {
    spanMillis = endMillis == END_MILLIS ? 0 : Math.min(END_MILLIS, 2 * spanMillis);
  }

  void failed(long fromMillis, long endMillis) {
    spanMillis = Math.max(1, (endMillis - fromMillis) / 4);
  }
}
