// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import io.kvorum.raft.internal.group.raft.Voters;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The time until which no other replica can be elected, as this leader knows from the promises of
 * the others; see the package. Thread-safe.
 */
final class LeaderLease {

  /** The part of a promise that is relied on: clocks may differ in rate, and round. */
  private static final double RELIED_ON = 0.75;

  private final long blockNanos;
  private final LongSupplier nanoTime;

  /* Replaced as a whole, under this; every read by lease reads this field, and takes no lock. */
  private volatile State state;

  private record State(long term, Voters voters, long untilNanos, long blockedUntilNanos) {}

  /**
   * @param blockNanos how long leadership that is being handed over may take to move
   */
  LeaderLease(long blockNanos, LongSupplier nanoTime) {
    this.blockNanos = blockNanos;
    this.nanoTime = nanoTime;
    this.state = new State(-1, new Voters(Set.of(), Set.of()), 0, nanoTime.getAsLong());
  }

  /**
   * A round that began at that moment confirmed the term, and a majority promised to support no
   * other leader for the given time afterwards.
   */
  synchronized void grant(long confirmedTerm, Voters voters, long beganNanos, long promisedMillis) {
    long until = beganNanos + (long) (TimeUnit.MILLISECONDS.toNanos(promisedMillis) * RELIED_ON);
    State now = state;
    boolean replaces = !voters.equals(now.voters) || until - now.untilNanos > 0;
    if (confirmedTerm > now.term || (confirmedTerm == now.term && replaces)) {
      state = new State(confirmedTerm, voters, until, now.blockedUntilNanos);
    }
  }

  /** Leadership is being handed over: its receiver asks for votes without waiting for anything. */
  synchronized void block() {
    state = new State(-1, state.voters, state.untilNanos, nanoTime.getAsLong() + blockNanos);
  }

  /**
   * Whether this replica leads in that term now, for certain under the assumptions of a lease. The
   * promises count only while the voters are the same: others may elect a leader without them.
   */
  boolean holds(long leaderTerm, Voters voters) {
    State held = state;
    long now = nanoTime.getAsLong();
    return held.term == leaderTerm
        && held.voters.equals(voters)
        && now - held.untilNanos < 0
        && now - held.blockedUntilNanos >= 0;
  }
}
