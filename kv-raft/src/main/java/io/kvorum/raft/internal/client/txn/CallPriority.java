// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.fsm.interpret.InterpreterLimits;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Priority;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. Turns cost no entry, but do not help a call that loses on one key after the
 * other, meets the shared locks of ever new readers, or loses to plain writes. So a call that keeps
 * losing in its turns reserves its keys in each group, and then waits only for older calls and for
 * the locks that exist already.
 *
 * A refusal by a reservation is no loss. Only the older calls can cause it, which end, and if it
 * counted, each call that reserves would make further calls reserve.
 *
 * Some writes pass a reservation, such as prefix deletes. A call that keeps losing to them would
 * block younger transactions until its deadline, so it gives its reservation back and asks again
 * later.
 *
 * The age is a timestamp of the groups, so the clock of the caller's host does not count.
 */

/** The age of one call of transact, and its reservations. Thread-safe. */
public final class CallPriority {

  /** After this many lost runs the call reserves its keys. */
  private static final int LOSSES_TO_RESERVE = 3;

  /** After this many conflicts in a row, or conflicts for this long, a reservation is of no use. */
  private static final int RESERVED_LOSSES = 6;

  private static final long RESERVED_NANOS = TimeUnit.SECONDS.toNanos(3);

  private static final long STUCK_NANOS =
      TimeUnit.MILLISECONDS.toNanos(InterpreterLimits.STUCK_MILLIS);

  private final Scheduler scheduler;

  // guarded by this
  private final Map<Long, GroupClient> reserved = new HashMap<>(); // by number
  private long since;

  private int losses;
  private int lossesToReserve = LOSSES_TO_RESERVE;
  private int reservedLosses;
  private long reservedNanos; // when the first of these was

  private @Nullable TransactionId holder; // of the lock that was met last
  private long holderMetNanos;
  private @Nullable TransactionId refusedBy;

  public CallPriority(Scheduler scheduler) {
    this.scheduler = scheduler;
  }

  /**
   * The priority of a run that is about to be submitted to these groups.
   *
   * @param startTs the newest of its snapshots
   */
  public synchronized Priority of(Collection<GroupClient> groups, long startTs) {
    if (since == 0) { // random logical bits tell the calls of one millisecond apart
      since =
          LogTime.ofMillis(LogTime.millisOf(startTs))
              + scheduler.random().nextLong(1, LogTime.ofMillis(1));
    }
    if (reserves()) {
      groups.forEach(group -> reserved.put(group.number(), group));
    }
    return new Priority(since, reserves());
  }

  /** Counts a lost run of a call that is starving. A slow call has time for few runs. */
  synchronized void lost(boolean isSlow) {
    losses = Math.max(losses + 1, isSlow ? LOSSES_TO_RESERVE : 0);
  }

  /** The call gets no turn in time, so its next run reserves. */
  synchronized void reserve() {
    losses = Math.max(losses, lossesToReserve);
  }

  /** The holder of the lock, reservation or claim that has refused the last run; null: none. */
  synchronized @Nullable TransactionId refusedBy() {
    return refusedBy;
  }

  /** Notes the outcome of a run. */
  public void ended(Outcome outcome) {
    if (shouldRelease(outcome)) {
      release();
    }
  }

  private synchronized boolean shouldRelease(Outcome outcome) {
    refusedBy = outcome instanceof Outcome.Locked locked ? locked.holder() : null;
    if (outcome instanceof Outcome.Locked locked) {
      reservedLosses = 0; // the next conflict is with that transaction
      return !Priority.isReservation(locked.holder()) && isStuckBehind(locked.holder());
    }
    if (outcome instanceof Outcome.Conflict && reserves() && isReservedInVain()) {
      lossesToReserve *= 2;
      return true;
    }
    return false;
  }

  private boolean isReservedInVain() {
    long now = scheduler.nanos();
    if (reservedLosses++ == 0) {
      reservedNanos = now;
    }
    return reservedLosses >= RESERVED_LOSSES || now - reservedNanos >= RESERVED_NANOS;
  }

  /*
   * Each holder counts as one loss, however often it is met. The other keys of the call must not
   * wait for a group that is away.
   */
  private boolean isStuckBehind(TransactionId met) {
    long now = scheduler.nanos();
    if (!met.equals(holder)) {
      holder = met;
      holderMetNanos = now;
      losses++;
    }
    return now - holderMetNanos >= STUCK_NANOS;
  }

  /** The commit has ended the reservation in this group. */
  public synchronized void committedIn(GroupClient group) {
    reserved.remove(group.number());
  }

  /** Whether the groups keep the keys of this call from younger transactions. */
  public synchronized boolean reserves() {
    return losses >= lossesToReserve;
  }

  /** Gives the reservations back, without waiting. One that misses the request ends by itself. */
  public void release() {
    List<GroupClient> groups;
    Request abort;
    synchronized (this) {
      groups = List.copyOf(reserved.values());
      abort = new Request.Abort(Priority.reservationOf(since));
      reserved.clear();
      losses = 0;
      reservedLosses = 0;
    }
    for (GroupClient group : groups) {
      Duration life = Duration.ofMillis(InterpreterLimits.MAX_RESERVATION_MILLIS);
      Object unused =
          CompletableFuture.completedFuture(scheduler.deadline(life))
              .thenCompose(deadline -> group.urgently(abort, deadline));
    }
  }
}
