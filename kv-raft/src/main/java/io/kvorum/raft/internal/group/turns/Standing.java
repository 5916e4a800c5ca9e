// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import java.util.concurrent.TimeUnit;

/**
 * What a call has lost so far, and what that entitles it to.
 *
 * @param losses its runs that others have defeated
 * @param wastedNanos the time of their bodies
 * @param bodyNanos the time of its last body
 * @param metClaim whether the claim of another process has refused its last lost run
 * @param spansGroups whether its runs take locks, which the tail cannot see through
 * @param scans whether it has lost within a scanned range, where it cannot assume a pending write
 * @param isPressed whether it starves regardless of its losses
 */
public record Standing(
    int losses,
    long wastedNanos,
    long bodyNanos,
    boolean metClaim,
    boolean spansGroups,
    boolean scans,
    boolean isPressed) {

  public static final Standing FRESH = new Standing(0, 0, 0, false, false, false, false);

  /** A quick body probably wins one of so many runs, at no cost to other calls. */
  private static final int LOSSES = 3;

  /** Where every other run is lost, one call in 64 loses so many by chance. */
  private static final int STARVING_LOSSES = 6;

  /** So many calls in a line are worth the round trip and the commit that a claim costs. */
  private static final int BACKLOG = 4;

  /** A longer body rarely ends before the next caller comes. */
  private static final long QUICK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private static final long WASTED_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** After one more lost run. Who meets two claims in a row will find no gap between them. */
  public Standing afterLoss(long nanos, boolean toClaim, boolean overGroups) {
    boolean pressed = isPressed || (toClaim && metClaim);
    return new Standing(
        losses + 1, wastedNanos + nanos, nanos, toClaim, overGroups, scans, pressed);
  }

  /** A dropped run is no loss, but it tells how long the body takes. */
  Standing afterDrop(long nanos) {
    return new Standing(losses, wastedNanos, nanos, metClaim, spansGroups, scans, isPressed);
  }

  /** A call starves early if it has no time for more losses, or to sit out a round of claims. */
  Standing withTimeLeft(long timeoutNanos, long remainingNanos) {
    boolean pressed =
        isPressed
            || remainingNanos < timeoutNanos - timeoutNanos / 8
            || (metClaim && timeoutNanos < 10 * Turns.OPEN_NANOS);
    return new Standing(losses, wastedNanos, bodyNanos, metClaim, spansGroups, scans, pressed);
  }

  Standing inScan() {
    return new Standing(losses, wastedNanos, bodyNanos, metClaim, spansGroups, true, isPressed);
  }

  /** Whether its process is to keep the tail, even if that does not pay. */
  boolean needsTail() {
    return losses >= LOSSES;
  }

  /** Whether it needs a claim, which holds up all other processes. */
  boolean isStarving() {
    return isPressed || losses >= (scans ? LOSSES : STARVING_LOSSES) || wastedNanos >= WASTED_NANOS;
  }

  /** Whether its turn holds against the first runs of its own process. */
  boolean excludesOthers() {
    return needsTail() || isStarving() || spansGroups || bodyNanos >= QUICK_NANOS;
  }

  /**
   * Whether all calls of a line had better take turns with other processes. A call that loses in a
   * turn that holds has met one. For a short line, lost runs cost less than claims, if the tail
   * helps them.
   */
  boolean shares(int callsInLine) {
    boolean meetsOthers = metClaim || losses > LOSSES || isStarving();
    return spansGroups || (meetsOthers && (scans || callsInLine >= BACKLOG));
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
