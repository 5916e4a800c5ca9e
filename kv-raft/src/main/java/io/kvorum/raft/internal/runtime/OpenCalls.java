// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import io.kvorum.api.internal.call.ShortLock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Calls that are under way, with one alarm for all their deadlines. Nearly every call ends in time,
 * and then has cost the scheduler nothing. Thread-safe.
 *
 * <p>Invariant: while a call is here, an alarm is set for its deadline or an earlier time, give or
 * take the pause between two sweeps.
 */
public final class OpenCalls<T extends OpenCalls.Call> {

  /** A sweep checks all calls, so deadlines that follow each other closely share a sweep. */
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  /** A call is its own link in the list, and is added once. */
  public abstract static class Call {
    // guarded by the OpenCalls
    @Nullable Call previous;
    @Nullable Call next;
    long due;

    /**
     * Called when the call's time has passed and the call is removed. On the scheduler; must not
     * block.
     */
    protected abstract void expire();
  }

  private final ShortLock lock = new ShortLock();
  private final Scheduler scheduler;

  // guarded by lock
  private @Nullable Call newest;
  private @Nullable Future<?> alarm;
  private long alarmDue;

  public OpenCalls(Scheduler scheduler) {
    this.scheduler = scheduler;
  }

  /** Adds a call that expires after the given time, unless it is removed before. */
  public void add(T call, long nanos) {
    try (var _ = lock.hold()) {
      call.due = scheduler.nanos() + nanos;
      call.next = newest;
      if (newest != null) {
        newest.previous = call;
      }
      newest = call;
      if (alarm == null || call.due - alarmDue < 0) {
        setAlarm(call.due, nanos);
      }
    }
  }

  /** Removes a call, if it is still here. */
  @SuppressWarnings("ReferenceEquality")
  public void remove(T call) {
    try (var _ = lock.hold()) {
      if (call.previous != null) {
        call.previous.next = call.next;
      } else if (newest == call) {
        newest = call.next;
      } else {
        return;
      }
      if (call.next != null) {
        call.next.previous = call.previous;
      }
      call.previous = null;
      call.next = null;
    }
  }

  /** Whether no call is under way. */
  public boolean isEmpty() {
    try (var _ = lock.hold()) {
      return newest == null;
    }
  }

  /** The calls that are under way now, the oldest first. */
  @SuppressWarnings("unchecked") // only add links a call
  public List<T> all() {
    try (var _ = lock.hold()) {
      List<T> all = new ArrayList<>();
      for (Call call = newest; call != null; call = call.next) {
        all.add((T) call);
      }
      Collections.reverse(all);
      return all;
    }
  }

  private void setAlarm(long due, long nanos) {
    if (alarm != null) {
      alarm.cancel(false);
    }
    alarmDue = due;
    alarm = scheduler.after(nanos, this::sweep);
  }

  private void sweep() {
    for (Call call : takeExpired()) {
      try {
        call.expire();
      } catch (RuntimeException e) { // the others must end all the same
        scheduler.report(e);
      }
    }
  }

  private List<T> takeExpired() {
    try (var _ = lock.hold()) {
      long now = scheduler.nanos();
      long soonest = Long.MAX_VALUE;
      List<T> expired = new ArrayList<>();
      for (T call : all()) {
        if (call.due - now <= 0) {
          remove(call);
          expired.add(call);
        } else {
          soonest = Math.min(soonest, call.due - now);
        }
      }
      if (newest != null) {
        long nanos = Math.max(soonest, PAUSE_NANOS);
        setAlarm(now + nanos, nanos);
      } else {
        alarm = null;
      }
      return expired;
    }
  }
}
