// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.Mutation;
import io.kvorum.fsm.interpret.LogTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds expiries with which a value would never be seen, or never go: those that were over long
 * before they are written, and times in another unit than that of a commit timestamp.
 */
final class Expiry {

  private static final long YEAR_2000 = Instant.parse("2000-01-01T00:00:00Z").getEpochSecond();
  private static final long YEAR_2100 = Instant.parse("2100-01-01T00:00:00Z").getEpochSecond();

  /**
   * Nanoseconds since 1970 are a commit timestamp, too, some 800 years ahead. A value is recognised
   * as nanoseconds if, read as such, it lies at most this far ahead.
   */
  private static final long NANOSECONDS_AHEAD_MILLIS = Duration.ofDays(366).toMillis();

  /**
   * A value that expired less than this long ago is written, and gone at once: a short life may end
   * while its writer is held up, which is no mistake.
   */
  private static final long HELD_UP_MILLIS = 10_000;

  private static final String RULE =
      "An expiry is a commit timestamp, in milliseconds since 1970 times 65,536. It is"
          + " simpler to pass a time to live, as in put(key, value, Duration.ofHours(1))."
          + " Nothing was written";

  private Expiry() {}

  /**
   * Checks the expiries of mutations before they are written.
   *
   * @param now the timestamp that a commit would have now
   * @throws InvalidArgumentException if an expiry is over, or no commit timestamp
   */
  static void check(List<Mutation> mutations, long now) {
    for (Mutation mutation : mutations) {
      if (mutation instanceof Mutation.Put put) {
        check(put.expireAt(), now);
      }
    }
  }

  /** Checks one expiry; 0 is never over. */
  static void check(long expireAt, long now) {
    if (expireAt == 0) {
      return;
    }
    String unit = otherUnit(expireAt, now);
    if (unit != null) {
      throw new InvalidArgumentException(
          "expireAt is " + expireAt + ", which looks like " + unit + " since 1970. " + RULE);
    }
    if (expireAt <= LogTime.before(now, HELD_UP_MILLIS)) {
      throw new InvalidArgumentException(
          "expireAt is "
              + expireAt
              + ", which is "
              + Instant.ofEpochMilli(LogTime.millisOf(expireAt))
              + " and is in the past; the current time is "
              + Instant.ofEpochMilli(LogTime.millisOf(now))
              + ". "
              + RULE);
    }
  }

  /** Whether one of the mutations has expired now, but had not at the earlier timestamp. */
  static boolean anyEndedSince(long earlier, List<Mutation> mutations, long now) {
    return mutations.stream()
        .anyMatch(mutation ->
            mutation instanceof Mutation.Put put
                && put.expireAt() > earlier
                && put.expireAt() <= now);
  }

  private static @Nullable String otherUnit(long time, long now) {
    if (isOfThisCentury(time)) {
      return "seconds";
    } else if (isOfThisCentury(time / 1_000)) {
      return "milliseconds";
    } else if (isOfThisCentury(time / 1_000_000)) {
      return "microseconds";
    }
    long ahead = time / 1_000_000 - LogTime.millisOf(now);
    return Math.abs(ahead) <= NANOSECONDS_AHEAD_MILLIS ? "nanoseconds" : null;
  }

  private static boolean isOfThisCentury(long seconds) {
    return seconds >= YEAR_2000 && seconds < YEAR_2100;
  }
}
