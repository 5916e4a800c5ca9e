// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.api.internal.time.HostTime;
import io.kvorum.raft.internal.group.raft.Voters;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The time until which no other replica can be elected, as this leader knows from the promises of
 * the others; see the package. Thread-safe.
 */
final class LeaderLease {

  /** The part of a promise that is relied on: clocks may differ in rate, and round. */
  private static final double RELIED_ON = 0.75;

  private final ShortLock lock = new ShortLock();
  private final long blockNanos;
  private final Supplier<HostTime> clock;

  /* Replaced as a whole, under lock; every read by lease reads this field, and takes no lock. */
  private volatile State state;

  private record State(long term, Voters voters, HostTime until, HostTime blockedUntil) {}

  /**
   * @param blockNanos how long leadership that is being handed over may take to move
   */
  LeaderLease(long blockNanos, Supplier<HostTime> clock) {
    this.blockNanos = blockNanos;
    this.clock = clock;
    HostTime now = clock.get();
    this.state = new State(-1, new Voters(Set.of(), Set.of()), now, now);
  }

  /**
   * A round that began at that moment confirmed the term, and a majority promised to support no
   * other leader for the given time afterwards.
   */
  void grant(long confirmedTerm, Voters voters, HostTime began, long promisedMillis) {
    try (var _ = lock.hold()) {
      HostTime until =
          began.plusNanos((long) (TimeUnit.MILLISECONDS.toNanos(promisedMillis) * RELIED_ON));
      State now = state;
      boolean replaces = !voters.equals(now.voters) || !until.isCertainlyBefore(now.until);
      if (confirmedTerm > now.term || (confirmedTerm == now.term && replaces)) {
        state = new State(confirmedTerm, voters, until, now.blockedUntil);
      }
    }
  }

  /** Leadership is being handed over: its receiver asks for votes without waiting for anything. */
  void block() {
    try (var _ = lock.hold()) {
      state = new State(-1, state.voters, state.until, clock.get().plusNanos(blockNanos));
    }
  }

  /**
   * Whether this replica leads in that term now, for certain under the assumptions of a lease. The
   * promises count only while the voters are the same: others may elect a leader without them.
   */
  boolean holds(long leaderTerm, Voters voters) {
    State held = state;
    HostTime now = clock.get();
    return held.term == leaderTerm
        && held.voters.equals(voters)
        && now.isCertainlyBefore(held.until)
        && !held.blockedUntil.isAfter(now);
  }
}
