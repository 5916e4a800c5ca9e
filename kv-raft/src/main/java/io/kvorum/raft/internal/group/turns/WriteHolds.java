// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import io.kvorum.fsm.interpret.InterpreterLimits;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Makes a reservation hold against plain writes, which the state machine lets pass. The leader
 * delays them for about one run of the reserving call. Thread-safe; never blocks.
 */
final class WriteHolds {

  /** For the way of the refusal to the call, and of its next request back. */
  private static final long TRAVEL_MILLIS = 100;

  private final Scheduler scheduler;

  /* By the age of the call. */
  private final Map<Long, Hold> holds = new ConcurrentHashMap<>();

  private record Hold(Predicate<byte[]> keys, CompletableFuture<Boolean> ended) {}

  WriteHolds(Scheduler scheduler) {
    this.scheduler = scheduler;
  }

  /** Notes a run that asks for a reservation. A hold is not prolonged. */
  void begin(PendingRequest run) {
    long since = run.transaction.priority().since();
    Hold hold = new Hold(run.checkedKeys(), new CompletableFuture<>());
    if (holds.size() < InterpreterLimits.RESERVATIONS && holds.putIfAbsent(since, hold) == null) {
      long runMillis = Math.max(0, scheduler.epochMillis() - LogTime.millisOf(run.startTs()));
      long millis =
          Math.min(InterpreterLimits.MAX_RESERVATION_MILLIS, 2 * runMillis + TRAVEL_MILLIS);
      CompletableFuture<?> _ =
          scheduler
              .completeOnTimeout(hold.ended(), true, millis, TimeUnit.MILLISECONDS)
              .thenRun(() -> holds.remove(since));
    }
  }

  /** The call has committed, or has given up. */
  void end(long since) {
    Hold hold = holds.get(since);
    if (hold != null) {
      hold.ended().complete(true);
    }
  }

  /**
   * Completes when a plain write may go on; null if it defeats no reserving call.
   *
   * @param changes tells whether it may change one of some keys
   */
  @Nullable CompletableFuture<Boolean> of(Predicate<Predicate<byte[]>> changes) {
    for (Hold hold : holds.values()) {
      if (changes.test(hold.keys())) {
        return hold.ended().copy();
      }
    }
    return null;
  }
}
