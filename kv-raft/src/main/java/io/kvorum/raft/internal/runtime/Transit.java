// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import java.util.concurrent.TimeUnit;

/**
 * An unanswered message that may still be on the wire. The network does not report how far a
 * message has come, so the message gets the time that it would need on the slowest supported link.
 *
 * @param sentNanos when it was sent, or when the message before it was answered
 */
public record Transit(long sentNanos, long bytes) {

  /** No message. */
  public static final Transit NONE = new Transit(0, 0);

  private static final int SLOWEST_BYTES_PER_MILLI = 64;

  /** A busy link always carries some message. A younger one than this explains no stall. */
  private static final long SLOW_MILLIS = 500;

  /** The time that so many bytes need on the slowest supported link. */
  public static long maxMillis(long bytes) {
    return bytes / SLOWEST_BYTES_PER_MILLI;
  }

  /** Whether a message is long enough ever to be {@linkplain #isSlow slow}. */
  public static boolean isLong(long bytes) {
    return maxMillis(bytes) > SLOW_MILLIS;
  }

  /** Whether the message has been under way for a while, and its length explains that. */
  public boolean isSlow(long nowNanos) {
    long millis = TimeUnit.NANOSECONDS.toMillis(nowNanos - sentNanos);
    return millis >= SLOW_MILLIS && millis < maxMillis(bytes);
  }
}
