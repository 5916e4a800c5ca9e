// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.api.Mutation;
import io.kvorum.fsm.interpret.LogTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Expiries that were set elsewhere, or earlier. Times are milliseconds since 1970. */
public final class Expiries {

  /** A replica takes a timestamp some 800 years ahead for nanoseconds, and refuses it. */
  private static final long FAR_MILLIS = Duration.ofDays(500 * 365).toMillis();

  private Expiries() {}

  /** Whether an expiry has passed; 0 never does. */
  public static boolean isOver(long expireAt, long now) {
    return expireAt > 0 && LogTime.millisOf(expireAt) <= now;
  }

  /** The words that follow the name of an entry with this expiry; empty if it has none. */
  public static Optional<String> describe(long expireAt) {
    return expireAt > 0
        ? Optional.of("expires at " + Instant.ofEpochMilli(LogTime.millisOf(expireAt)))
        : Optional.empty();
  }

  /** Whether {@link #accepted} cannot keep this expiry to the millisecond. */
  public static boolean isFar(long expireAt, long now) {
    return LogTime.millisOf(expireAt) - now > FAR_MILLIS;
  }

  /** The put in a form that a replica accepts. */
  public static Mutation.Put accepted(Mutation.Put put, long now) {
    return isFar(put.expireAt(), now)
        ? new Mutation.Put(put.key(), put.value(), 0, LogTime.millisOf(put.expireAt()) - now)
        : put;
  }
}
