// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.RequestId;
import io.kvorum.api.RequestOutcome;
import io.kvorum.raft.internal.runtime.Deadline;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/**
 * Where a {@link Router} gets its routes. The defaults are those of routes that never change.
 * Thread-safe; no method waits for another node.
 */
public interface RouteSource {

  /** The newest version that this process knows. */
  Routing current();

  /**
   * Whether this process has heard that a version is over, although its groups would still answer
   * reads by it. The first group does so after it has been sharded.
   */
  default boolean isOutdated(Routing used) {
    return false;
  }

  /** As {@link #isOutdated}, and true for certain if a read has just seen a later state. */
  default boolean isOutdatedAfterRead(Routing used) {
    return false;
  }

  /** As {@link #isOutdatedAfterRead}, for a thread that must not wait. */
  default CompletableFuture<Boolean> findOutdatedAfterRead(Routing used) {
    return CompletableFuture.completedFuture(false);
  }

  /**
   * Completes when a call is to be made again, by the routes that are current then.
   *
   * @param refusal of a group that does not hold the keys, or has them locked; the future fails
   *     with it if other routes would not help
   */
  default CompletableFuture<?> awaitRetry(
      Routing used, Throwable refusal, int retries, Deadline deadline) {
    return CompletableFuture.failedFuture(refusal);
  }

  /** Looks for newer routes in the background. */
  default void refresh() {}

  /** Completes on a thread that must not be held up. */
  CompletableFuture<RequestOutcome> outcomeOf(RequestId id, Deadline deadline);

  /** See {@code GroupClient.watch}. The watch follows the routes. */
  Flow.Publisher<CommitEvent> watch(KeyRange range, long afterTs, @Nullable Duration progressEvery);
}
