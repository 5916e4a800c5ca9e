// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Priority;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The age of one call of transact, and its reservations. The age is a timestamp of the groups, so
 * the clock of the caller's host does not count. Thread-safe.
 */
public final class CallPriority {

  private final Scheduler scheduler;

  // guarded by this
  private final Set<Arbiter> reserved = new LinkedHashSet<>();
  private long since;
  private Reserving reserving = Reserving.NOT_YET;
  private @Nullable TransactionId refusedBy;

  public CallPriority(Scheduler scheduler) {
    this.scheduler = scheduler;
  }

  /**
   * The priority of a run that is about to be submitted to these groups.
   *
   * @param startTs the newest of its snapshots
   */
  public synchronized Priority of(Collection<Arbiter> groups, long startTs) {
    if (since == 0) { // random logical bits tell the calls of one millisecond apart
      since =
          LogTime.ofMillis(LogTime.millisOf(startTs))
              + scheduler.random().nextLong(1, LogTime.ofMillis(1));
    }
    if (reserves()) {
      reserved.addAll(groups);
    }
    return new Priority(since, reserves());
  }

  synchronized boolean reserves() {
    return reserving.reserves();
  }

  /** Whether a group may hold a reservation of this call. */
  synchronized boolean hasReserved() {
    return !reserved.isEmpty();
  }

  synchronized void change(UnaryOperator<Reserving> step) {
    reserving = step.apply(reserving);
  }

  /** The holder of the lock, reservation or claim that has refused the last run; null: none. */
  public synchronized @Nullable TransactionId refusedBy() {
    return refusedBy;
  }

  /** Notes the outcome of a run. */
  public void ended(Outcome outcome) {
    synchronized (this) {
      refusedBy = outcome instanceof Outcome.Locked locked ? locked.holder() : null;
      reserving = reserving.after(outcome, scheduler.nanos());
    }
    if (!reserves()) {
      release();
    }
  }

  /** The commit has ended the reservation in this group. */
  public synchronized void committedIn(Arbiter group) {
    reserved.remove(group);
  }

  /** Gives the reservations back, without waiting. */
  void release() {
    List<Arbiter> groups;
    long age;
    synchronized (this) {
      groups = List.copyOf(reserved);
      age = since;
      reserved.clear();
    }
    groups.forEach(group -> group.release(age));
  }
}
