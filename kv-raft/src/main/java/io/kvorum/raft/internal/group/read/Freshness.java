// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.api.internal.time.HostTime;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A bound on the staleness of this replica's state: every write that was acknowledged anywhere
 * before the moment kept here is applied. Thread-safe.
 */
final class Freshness {

  /** A replica that needs longer for a passed index is slow or cut off, and nobody waits for it. */
  private static final long PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /**
   * The index of a read that has not waited for it.
   *
   * @param began when that read began
   * @param awaitedUntil by the monotonic clock
   */
  record Passed(ReadIndex upTo, HostTime began, long awaitedUntil) {}

  private final ShortLock lock = new ShortLock();
  private final Supplier<HostTime> clock;
  private volatile @Nullable Passed passed; // written under lock

  private @Nullable HostTime known;

  Freshness(Supplier<HostTime> clock) {
    this.clock = clock;
  }

  /** A read that began at that moment has just been caught up with. */
  void caughtUp(HostTime began) {
    try (var _ = lock.hold()) {
      if (known == null || began.isAfter(known)) {
        known = began;
      }
    }
  }

  /** A read that began at that moment has passed the unapplied entries up to its index. */
  void pass(ReadIndex upTo, HostTime began) {
    if (isHighest(upTo)) { // most reads take no lock
      try (var _ = lock.hold()) {
        if (isHighest(upTo)) {
          passed = new Passed(upTo, began, clock.get().nanos() + PATIENCE_NANOS);
        }
      }
    }
  }

  private boolean isHighest(ReadIndex upTo) {
    Passed last = passed;
    return last == null
        || upTo.term() > last.upTo().term()
        || (upTo.term() == last.upTo().term() && upTo.index() > last.upTo().index());
  }

  /** The highest passed index, if it is still to be applied. Else its read is caught up with. */
  @Nullable Passed passedAbove(long appliedIndex) {
    Passed last = passed;
    if (last != null && last.upTo().index() <= appliedIndex) {
      caughtUp(last.began());
      return null;
    }
    return last;
  }

  /** Whether no write older than the given age is missing. */
  boolean isWithin(Duration maxAge) {
    try (var _ = lock.hold()) {
      if (known == null) {
        return false;
      }
      Duration age = Duration.ofNanos(clock.get().maxNanosSince(known));
      return age.compareTo(maxAge) <= 0;
    }
  }
}
