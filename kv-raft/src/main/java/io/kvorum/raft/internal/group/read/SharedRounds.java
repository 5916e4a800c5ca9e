// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.raft.internal.runtime.CallThreads;
import io.kvorum.raft.internal.runtime.Pacing;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Rounds of requests to other replicas. All callers that wait for an answer share a round.
 *
 * <p>Invariants: (1) at most one round runs, unless rounds may overlap; (2) an answer comes from a
 * round that began after it was asked for; (3) if every round ends, every question is answered.
 */
public final class SharedRounds<T> {

  private final ShortLock lock = new ShortLock();
  private final Scheduler scheduler;
  private final Supplier<CompletableFuture<T>> round;
  private final @Nullable Pacing pacing; // guarded by lock

  // guarded by lock
  private int running;
  private long lastBegan;
  private boolean hasAlarm;
  private @Nullable CompletableFuture<T> next;

  /**
   * One round after the other.
   *
   * @param round begins a round; its future must complete within a bound
   */
  public SharedRounds(Scheduler scheduler, Supplier<CompletableFuture<T>> round) {
    this(scheduler, round, null);
  }

  private SharedRounds(
      Scheduler scheduler, Supplier<CompletableFuture<T>> round, @Nullable Pacing pacing) {
    this.scheduler = scheduler;
    this.round = round;
    this.pacing = pacing;
  }

  /** Rounds that overlap on a high-latency link, see {@link Pacing}. */
  static <T> SharedRounds<T> overlapping(
      Scheduler scheduler, Supplier<CompletableFuture<T>> round) {
    return new SharedRounds<>(scheduler, round, new Pacing());
  }

  /** The answer of a round that begins after this call. Shared: not to be completed by a caller. */
  public CompletableFuture<T> ask() {
    CompletableFuture<T> mine;
    CompletableFuture<T> due;
    try (var _ = lock.hold()) {
      if (next != null) {
        return next;
      }
      mine = new CompletableFuture<>();
      next = mine;
      due = takeDue();
    }
    if (due != null) {
      begin(due);
    }
    return mine;
  }

  /* The question whose round is to begin now. For a round that is due later there is an alarm. */
  private @Nullable CompletableFuture<T> takeDue() {
    try (var _ = lock.hold()) {
      CompletableFuture<T> due = next;
      long spacing =
          pacing == null || running >= Pacing.MOST ? Pacing.NO_OVERLAP : pacing.spacingNanos();
      if (due == null || (running > 0 && spacing == Pacing.NO_OVERLAP)) {
        return null;
      }
      long now = scheduler.nanos();
      if (running > 0 && now - lastBegan < spacing) {
        if (!hasAlarm) {
          hasAlarm = true;
          scheduler.later(spacing - (now - lastBegan), this::alarm);
        }
        return null;
      }
      next = null;
      running++;
      lastBegan = now;
      return due;
    }
  }

  private void alarm() {
    CompletableFuture<T> due;
    try (var _ = lock.hold()) {
      hasAlarm = false;
      due = takeDue();
    }
    if (due != null) {
      begin(due);
    }
  }

  private void begin(CompletableFuture<T> asked) {
    long began = scheduler.nanos();
    CompletableFuture<T> answer;
    try {
      answer = round.get();
    } catch (RuntimeException e) {
      answer = CompletableFuture.failedFuture(e);
    } catch (Error e) {
      scheduler.fail(e);
      answer = CompletableFuture.failedFuture(e); // a client goes on
    }
    boolean atOnce = answer.isDone();
    CompletableFuture<T> _ =
        answer.whenComplete((value, error) -> end(asked, began, value, error, atOnce));
  }

  private void end(
      CompletableFuture<T> asked, long began, T value, @Nullable Throwable error, boolean atOnce) {
    long now = scheduler.nanos();
    // The answer first: its receiver may ask again, and come into the next round.
    if (error != null) {
      asked.completeExceptionally(error);
    } else {
      CallThreads.together(() -> asked.complete(value));
    }
    CompletableFuture<T> following;
    try (var _ = lock.hold()) {
      running--;
      if (pacing != null && error == null) {
        pacing.ended(began, now, 0);
      }
      following = takeDue();
    }
    if (following == null) {
      return;
    } else if (atOnce) {
      scheduler.later(0, () -> begin(following)); // rounds would nest without a bound
    } else {
      begin(following);
    }
  }
}
