// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

/**
 * H5: judges one replica by the time for which its read lease holds up writes. Safety does not rest
 * on this class: it can only withhold a lease. It reads no clock; times are in nanoseconds. One
 * thread at a time.
 *
 * <p>A <i>wait</i> lasts from the moment at which a majority holds an entry until this replica
 * confirms it. Late waits add up to a <i>cost</i>, which timely work pays off. A <i>lapse</i> is
 * the loss of the lease for that cost, or for one wait that does not end.
 */
final class HolderDelays {
  /** Lapses are forgotten after this time without one. */
  static final long LAPSES_NANOS = SECONDS.toNanos(600);

  /** A shorter wait is the ordinary price of a lease. */
  private static final long LATE_NANOS = MILLISECONDS.toNanos(50);

  /** The longest pause that a lease outlasts, since it is renewed after a quarter of its time. */
  private static final long STUCK_NANOS = ReadLease.NANOS * 3 / 4;

  private static final long MAX_COST_NANOS = SECONDS.toNanos(1);

  /** Timely work pays off a cost in this multiple of its time. */
  private static final int PAYOFF = 10;

  /** The time without a lease after a first lapse. It doubles with each further one. */
  private static final long FIRST_BAR_NANOS = SECONDS.toNanos(1);

  private static final int MAX_DOUBLINGS = 6;

  /** Without writes a replica cannot show that it has recovered, so it is trusted after this. */
  private static final long DOUBT_NANOS = SECONDS.toNanos(5);

  /** After so many late waits in a row, a replica gets no new lease. */
  private static final int STEADILY_LATE = 3;

  private static final long NONE = -1;

  /** The index whose confirmation ends the present wait; NONE without a wait. */
  private long owed = NONE;

  /** The length of the present wait, without the leader's own pauses. */
  private long waited;

  /** How many of the latest waits were late, up to {@link #STEADILY_LATE}. */
  private int lateWaits;

  private long waitEndedAt;

  /** Of the late waits that have ended since the last bar, under a lease or on probation. */
  private long cost;

  /**
   * From a lapse for its cost until its next lease, a replica is judged as if it held one. So its
   * lapses go on while it stays slow. Those of a replica that catches up after a crash do not.
   */
  private boolean isOnProbation;

  private int lapses;
  private long lapsedAt;

  /** The replica begins to ask. If it is behind, it must first confirm an entry in time. */
  void begin(boolean isBehind, long now) {
    owed = NONE;
    waited = 0;
    if (isBehind) {
      lateWaits = STEADILY_LATE;
      waitEndedAt = now;
    }
  }

  /** A majority holds this index, and the replica has not confirmed it. */
  void owes(long index) {
    if (owed == NONE) {
      owed = index;
    }
  }

  /** The replica has confirmed a higher index than before. */
  void confirmed(long index, boolean holds, long now) {
    if (index >= owed) {
      lateWaits = isLate() ? Math.min(lateWaits + 1, STEADILY_LATE) : 0;
      waitEndedAt = now;
      cost += isLate() && (holds || isOnProbation) && !isBarred(now) ? waited : 0;
      owed = NONE;
      waited = 0;
    }
  }

  /** The leader has run for this time. */
  void pass(long nanos) {
    waited += owed == NONE ? 0 : nanos;
    if (lateWaits == 0 && !isLate()) {
      cost = Math.max(0, cost - nanos / PAYOFF);
    }
  }

  /** Whether the replica may get a lease, or keep the one that it holds. */
  boolean deservesLease(boolean holds, long now) {
    if (cost > MAX_COST_NANOS || (holds && waited > STUCK_NANOS)) {
      lapse(now);
    }
    boolean isInDoubt = isLate() || (lateWaits == STEADILY_LATE && now - waitEndedAt < DOUBT_NANOS);
    boolean deserves = !isBarred(now) && (holds || !isInDoubt);
    isOnProbation &= !(deserves && holds);
    return deserves;
  }

  /** The lease has run out without a renewal. */
  void expired(long now) {
    if (isLate()) {
      lapse(now);
    }
  }

  private boolean isLate() {
    return waited > LATE_NANOS;
  }

  private void lapse(long now) {
    if (!isBarred(now)) {
      lapses = lapses(now) + 1;
      lapsedAt = now;
      isOnProbation = cost > MAX_COST_NANOS;
      cost = 0;
    }
  }

  int lapses(long now) {
    return now - lapsedAt < LAPSES_NANOS ? lapses : 0;
  }

  boolean isBarred(long now) {
    return lapses > 0 && now - lapsedAt < (FIRST_BAR_NANOS << Math.min(lapses - 1, MAX_DOUBLINGS));
  }
}
