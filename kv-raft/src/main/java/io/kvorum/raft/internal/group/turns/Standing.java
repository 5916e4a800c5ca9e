// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import java.util.concurrent.TimeUnit;

/**
 * What a call has lost so far, and what that entitles it to.
 *
 * @param losses its runs that others have defeated
 * @param wastedNanos the time of their bodies
 * @param bodyNanos the time of the last of them
 * @param meetsOthers whether other processes are taken to want its keys
 * @param spansGroups whether its runs take locks, which the tail cannot see through
 */
public record Standing(
    int losses, long wastedNanos, long bodyNanos, boolean meetsOthers, boolean spansGroups) {

  public static final Standing FRESH = new Standing(0, 0, 0, false, false);

  /** A quick body probably wins one of so many runs, at no cost to other calls. */
  private static final int LOSSES = 3;

  /** A longer body rarely ends before the next caller comes. */
  private static final long QUICK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private static final long WASTED_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * After one more lost run. A call that loses although it is starving has met a process that its
   * claim does not keep out, so all calls on its keys had better take turns with that one.
   *
   * @param toClaim whether it has met the claim of another process
   */
  public Standing afterLoss(long nanos, boolean toClaim, boolean overGroups) {
    boolean others = meetsOthers || toClaim || overGroups || isStarving();
    return new Standing(losses + 1, wastedNanos + nanos, nanos, others, overGroups);
  }

  /** Whether it keeps losing. */
  boolean isStarving() {
    return losses >= LOSSES || wastedNanos >= WASTED_NANOS;
  }

  /** Whether its turn holds against the first runs of its own process. */
  boolean excludesOthers() {
    return isStarving() || spansGroups || bodyNanos >= QUICK_NANOS;
  }

  /** Whether it has time for so few runs that it must reserve at once. */
  boolean isSlow() {
    return bodyNanos >= Turns.MAX_NANOS / 2;
  }

  /** A body that takes longer than a turn would hold up other callers, and gain nothing. */
  boolean fitsTurn() {
    return bodyNanos < Turns.MAX_NANOS;
  }

  /**
   * How long before its deadline a waiting call is refused. A run that began later would probably
   * end with an unknown outcome.
   */
  long marginNanos(long remainingNanos) {
    return Math.min(remainingNanos / 2, bodyNanos + Math.min(Turns.MAX_NANOS, remainingNanos / 10));
  }
}
