// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import io.kvorum.api.internal.call.Backoff;
import io.kvorum.api.internal.call.ShortLock;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Ends the pauses of calls when a leader becomes known or ready. A call notes the {@link #count}
 * before each attempt, and names it when it pauses. Thread-safe; never blocks.
 *
 * <p>Invariants: (1) a task runs once, on the scheduler, unless that is closed; (2) it runs at once
 * if there was news since its count was noted; (3) nothing is kept of a task that has run.
 */
public final class LeaderSignal {

  private final ShortLock lock = new ShortLock();
  private final Scheduler scheduler;
  private final @Nullable LeaderSignal ofNode;

  private final Set<Pause> pauses = new LinkedHashSet<>(); // guarded by lock
  private final AtomicLong count = new AtomicLong(); // changed under lock

  /**
   * @param ofNode gets this news too, for the calls that need several groups
   */
  LeaderSignal(Scheduler scheduler, @Nullable LeaderSignal ofNode) {
    this.scheduler = scheduler;
    this.ofNode = ofNode;
  }

  /** How often there was news. */
  public long count() {
    return count.get();
  }

  /** Ends all pauses, the oldest first. Runs no task itself, so the caller may hold any lock. */
  public void announce() {
    List<Pause> ended;
    try (var _ = lock.hold()) {
      count.incrementAndGet();
      ended = List.copyOf(pauses);
    }
    if (!ended.isEmpty()) {
      scheduler.later(0, () -> ended.forEach(Pause::end));
    }
    if (ofNode != null) {
      ofNode.announce();
    }
  }

  /**
   * Runs a task at the first news after that count, or else once the time has passed.
   *
   * @return false if the scheduler is closed
   */
  public boolean await(long seen, long nanos, Runnable task) {
    try (var _ = lock.hold()) {
      Pause pause = new Pause(task);
      pause.alarm = scheduler.after(seen == count() ? nanos : 0, pause::end);
      return pause.alarm != null && pauses.add(pause);
    }
  }

  /** The same as a future, which also completes if the scheduler closes. */
  public CompletableFuture<Boolean> next(long seen, long nanos) {
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    boolean _ = await(seen, nanos, () -> ended.complete(true));
    return scheduler.completeOnTimeout(ended, true, nanos, TimeUnit.NANOSECONDS);
  }

  /** As {@link Scheduler#retry}, but news after that count ends the backoff. */
  public boolean retry(
      long seen, Backoff backoff, int retries, Deadline deadline, Runnable attempt) {
    long nanos = seen == count() ? scheduler.backoffNanos(backoff, retries) : 0;
    return deadline.remainingNanos() > nanos && await(seen, nanos, attempt);
  }

  private final class Pause {
    private final Runnable task;
    @Nullable Future<?> alarm; // guarded by lock

    Pause(Runnable task) {
      this.task = task;
    }

    void end() {
      try (var _ = lock.hold()) {
        if (!pauses.remove(this) || alarm == null) {
          return;
        }
        alarm.cancel(false);
      }
      try {
        task.run();
      } catch (RuntimeException e) { // the others must go on all the same
        scheduler.report(e);
      }
    }
  }
}
