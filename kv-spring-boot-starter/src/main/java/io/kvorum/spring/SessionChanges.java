// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The changes that one save makes to a stored session. Other requests may have changed the rest
 * meanwhile.
 *
 * @param key stays the same when the id changes
 * @param storedId the id under which the session was read; null if it is new
 * @param storedAccess the last access as it was read
 * @param written the attributes that were set, serialized
 */
record SessionChanges(
    UUID key,
    String id,
    @Nullable String storedId,
    Instant created,
    Instant accessed,
    Instant storedAccess,
    Duration timeout,
    boolean setsTimeout,
    @Nullable String user,
    boolean setsUser,
    Map<String, byte[]> written,
    Set<String> removed) {

  /** How long an expired session is kept for a request that began before the expiry. */
  static final Duration GRACE = Duration.ofMinutes(10);

  private static final Duration LONGEST = Duration.ofDays(365_000);

  /** A later access by another request is kept. */
  Instant accessAfter(Instant stored) {
    return !stored.equals(storedAccess) && stored.isAfter(accessed) ? stored : accessed;
  }

  Duration timeoutAfter(Duration stored) {
    return setsTimeout ? timeout : stored;
  }

  @Nullable String userAfter(@Nullable String stored) {
    return setsUser ? user : stored;
  }

  static boolean isOver(Instant accessed, Duration timeout) {
    return !timeout.isNegative() && rest(accessed, timeout).isZero();
  }

  /** How long a session lives from now on, in whole milliseconds; zero if it has expired. */
  static Duration rest(Instant accessed, Duration timeout) {
    Duration rest = timeout.minus(Duration.between(accessed, Instant.now()));
    return rest.isNegative()
        ? Duration.ZERO
        : rest.compareTo(LONGEST) > 0 ? LONGEST : rest.truncatedTo(ChronoUnit.MILLIS);
  }
}
