// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import io.kvorum.fsm.interpret.InterpreterLimits;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Priority;
import io.kvorum.fsm.wire.TransactionId;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. A refusal by a reservation is no loss. Only the older calls can cause it,
 * which end, and if it counted, each call that reserves would make further calls reserve.
 *
 * Some writes pass a reservation, such as prefix deletes. A call that keeps losing to them would
 * block younger transactions until its deadline, so it gives its reservation back and asks again
 * after twice as many losses.
 */

/**
 * Whether a call reserves its keys.
 *
 * @param losses the runs that it has lost although it was starving, and the locks that it has met
 * @param threshold from so many losses on, it reserves
 * @param conflicts in a row despite its reservation
 * @param since when the first of these was
 * @param holder of the lock that it has met last
 * @param heldSince when it first met that holder
 */
record Reserving(
    int losses,
    int threshold,
    int conflicts,
    long since,
    @Nullable TransactionId holder,
    long heldSince) {

  private static final int LOSSES = 3;

  static final Reserving NOT_YET = new Reserving(0, LOSSES, 0, 0, null, 0);

  /** After this many conflicts in a row, or conflicts for this long, a reservation is of no use. */
  private static final int CONFLICTS = 6;

  private static final long CONFLICT_NANOS = TimeUnit.SECONDS.toNanos(3);

  private static final long STUCK_NANOS =
      TimeUnit.MILLISECONDS.toNanos(InterpreterLimits.STUCK_MILLIS);

  boolean reserves() {
    return losses >= threshold;
  }

  /** After a lost run of a call that is starving. A slow call has time for few runs. */
  Reserving afterLoss(boolean isSlow) {
    return withLosses(Math.max(losses + 1, isSlow ? LOSSES : 0));
  }

  /** For a call that gets no turn in time. */
  Reserving atOnce() {
    return withLosses(Math.max(losses, threshold));
  }

  private Reserving withLosses(int count) {
    return new Reserving(count, threshold, conflicts, since, holder, heldSince);
  }

  Reserving after(Outcome outcome, long now) {
    if (outcome instanceof Outcome.Locked locked) {
      return afterLock(locked.holder(), now);
    }
    return outcome instanceof Outcome.Conflict && reserves() ? afterVainRun(now) : this;
  }

  /*
   * Each holder counts as one loss, however often it is met. The other keys of the call must not
   * wait for a group that is away.
   */
  private Reserving afterLock(TransactionId met, long now) {
    if (Priority.isReservation(met)) {
      return new Reserving(losses, threshold, 0, 0, holder, heldSince);
    } else if (!met.equals(holder)) {
      return new Reserving(losses + 1, threshold, 0, 0, met, now);
    }
    return new Reserving(
        now - heldSince >= STUCK_NANOS ? 0 : losses, threshold, 0, 0, met, heldSince);
  }

  private Reserving afterVainRun(long now) {
    long first = conflicts == 0 ? now : since;
    return conflicts + 1 >= CONFLICTS || now - first >= CONFLICT_NANOS
        ? new Reserving(0, 2 * threshold, 0, 0, holder, heldSince)
        : new Reserving(losses, threshold, conflicts + 1, first, holder, heldSince);
  }
}
