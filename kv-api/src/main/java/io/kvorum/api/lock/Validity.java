// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.lock;

import io.kvorum.api.internal.time.HostTime;
import java.time.Duration;
import java.util.function.Supplier;

/**
 * The time until which some entries are certainly in the store. That time is three quarters of the
 * time to live after the last confirmed renewal was sent; the last quarter covers the difference
 * between the clocks of the group. Written by the lease's thread, read by any.
 */
final class Validity {

  private final Supplier<HostTime> clock;
  private volatile HostTime until;
  private volatile long commitTs;

  /** A validity that has already ended. */
  Validity(Supplier<HostTime> clock) {
    this.clock = clock;
    this.until = clock.get();
  }

  /**
   * @param sent {@link LeaseRenewer#now} before the renewal
   */
  Validity renewed(HostTime sent, Duration timeToLive, long renewalTs) {
    until = sent.plusNanos(timeToLive.toNanos() / 4 * 3);
    commitTs = renewalTs;
    return this;
  }

  boolean lasts() {
    return clock.get().isCertainlyBefore(until);
  }

  /** Whether the time has certainly passed. If only the wall clock says so, a renewal decides. */
  boolean hasEnded() {
    return !until.isAfter(clock.get());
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
