// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static io.kvorum.api.internal.time.Timestamps.LOGICAL_BITS;

/** Time as the log makes it: timestamps of 48 bits of milliseconds and 16 logical bits. */
public final class LogTime {

  private static final long MAX_MILLIS = Long.MAX_VALUE >>> LOGICAL_BITS;

  private static final long UNIX_TIME_FROM = 1_000_000_000L; // 2001, in seconds
  private static final long UNIX_TIME_TO = 10_000_000_000_000_000L; // 2286, in microseconds

  private LogTime() {}

  /** The first timestamp of a millisecond since 1970. */
  public static long ofMillis(long epochMillis) {
    return Math.min(Math.max(0, epochMillis), MAX_MILLIS) << LOGICAL_BITS;
  }

  /** The milliseconds since 1970 of a timestamp. */
  public static long millisOf(long ts) {
    return ts >>> LOGICAL_BITS;
  }

  /**
   * The timestamp the given milliseconds after another; the highest possible timestamp on overflow.
   */
  public static long after(long ts, long millis) {
    long span = Math.min(millis, MAX_MILLIS) << LOGICAL_BITS;
    return ts > Long.MAX_VALUE - span ? Long.MAX_VALUE : ts + span;
  }

  /** The timestamp the given milliseconds before another; 0 if there is none. */
  public static long before(long ts, long millis) {
    return Math.max(0, ts - (Math.min(millis, MAX_MILLIS) << LOGICAL_BITS));
  }

  /** Whether it is the last timestamp of its millisecond, as that of an {@code Instant} is. */
  public static boolean endsMillisecond(long ts) {
    return millisOf(ts + 1) != millisOf(ts);
  }

  /**
   * Whether a number is plainly the seconds, milliseconds or microseconds since 1970, in a store
   * whose timestamps follow a real clock. As a timestamp it would lie before 1975.
   */
  public static boolean isUnixTime(long number, long lastCommitTs) {
    return number >= UNIX_TIME_FROM
        && number < UNIX_TIME_TO
        && millisOf(lastCommitTs) >= 1_000 * UNIX_TIME_FROM;
  }
}
