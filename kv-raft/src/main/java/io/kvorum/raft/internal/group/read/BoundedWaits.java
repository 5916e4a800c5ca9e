// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Supplier;

/**
 * Waits for the applied state, each with a bound.
 *
 * @param closed the exception with which a wait fails once the timer is closed
 */
public record BoundedWaits(
    AppliedWaiters applied, Scheduler scheduler, Supplier<KvException> closed) {

  /** Completes once the log entry with this index is applied. */
  CompletableFuture<LogPosition> forIndex(long index, Deadline deadline) {
    return within(
        deadline,
        applied.await(index),
        () ->
            "log index "
                + index
                + " was not applied before the deadline; this replica is at "
                + applied.applied().index());
  }

  /** The newest timestamp once it is at or above the requested timestamp. */
  CompletableFuture<Long> forCommit(long commitTs, Deadline deadline) {
    return within(
        deadline,
        applied.awaitTimestamp(commitTs),
        () ->
            "no commit at or above timestamp "
                + commitTs
                + " was applied before the deadline; this replica is at "
                + applied.lastCommitTs());
  }

  private <T> CompletableFuture<T> within(
      Deadline deadline, CompletableFuture<T> future, Supplier<String> problem) {
    if (future.isDone()) {
      return future;
    }
    Future<?> alarm =
        scheduler.after(
            deadline.remainingNanos(),
            () -> future.completeExceptionally(new UnavailableException(problem.get(), null)));
    if (alarm == null) {
      future.completeExceptionally(closed.get());
    } else {
      CompletableFuture<T> _ = future.whenComplete((v, error) -> alarm.cancel(false));
    }
    return future;
  }
}
