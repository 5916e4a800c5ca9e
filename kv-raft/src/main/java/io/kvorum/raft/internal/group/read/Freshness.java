// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import io.kvorum.api.internal.time.HostTime;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A bound on the staleness of this replica's state: every write that was acknowledged anywhere
 * before the moment kept here is applied. Thread-safe.
 */
final class Freshness {

  private final Supplier<HostTime> clock;

  private @Nullable HostTime known;

  Freshness(Supplier<HostTime> clock) {
    this.clock = clock;
  }

  /** A read that began at that moment has just been caught up with. */
  synchronized void caughtUp(HostTime began) {
    if (known == null || began.isAfter(known)) {
      known = began;
    }
  }

  /** Whether no write older than the given age is missing. */
  synchronized boolean isWithin(Duration maxAge) {
    if (known == null) {
      return false;
    }
    Duration age = Duration.ofNanos(clock.get().maxNanosSince(known));
    return age.compareTo(maxAge) <= 0;
  }
}
