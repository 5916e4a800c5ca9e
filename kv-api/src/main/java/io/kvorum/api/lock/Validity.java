// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.lock;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * The time until which some entries are certainly in the store, by this process's monotonic clock.
 * That time is three quarters of the time to live after the last confirmed renewal was sent; the
 * last quarter covers the difference between the clocks of the group. Written by the lease's
 * thread, read by any.
 */
final class Validity {

  private final LongSupplier clock;
  private volatile long until;
  private volatile long commitTs;

  /** A validity that has already ended. */
  Validity(LongSupplier clock) {
    this.clock = clock;
    this.until = clock.getAsLong();
  }

  /**
   * @param sent {@link LeaseRenewer#now} before the renewal
   */
  Validity renewed(long sent, Duration timeToLive, long renewalTs) {
    until = sent + timeToLive.toNanos() / 4 * 3;
    commitTs = renewalTs;
    return this;
  }

  boolean lasts() {
    return until - clock.getAsLong() > 0;
  }

  /** The commit timestamp of the last renewal, whose reply reported all changes of the entries. */
  long commitTs() {
    return commitTs;
  }

  /** A copy that later renewals do not extend. */
  Validity frozen() {
    Validity copy = new Validity(clock);
    copy.until = until;
    copy.commitTs = commitTs;
    return copy;
  }
}
