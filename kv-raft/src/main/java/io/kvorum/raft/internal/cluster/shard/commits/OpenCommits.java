// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.commits;

import io.kvorum.api.UnavailableException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * The two-phase commits of one process that may hold locks. A process that closes waits for them,
 * because the groups would free their keys only after many seconds. Thread-safe.
 */
public final class OpenCommits {

  private final AtomicInteger steps = new AtomicInteger();
  private final CompletableFuture<Boolean> finished = new CompletableFuture<>();
  private volatile boolean closing;

  /** Begins a commit; after {@link #close} it fails with UnavailableException instead. */
  <T> CompletableFuture<T> begin(Supplier<CompletableFuture<T>> commit) {
    steps.incrementAndGet(); // before the check, so that close sees this commit or refuses it
    try {
      if (closing) {
        return CompletableFuture.failedFuture(
            new UnavailableException("the client is closed; nothing was written", null));
      }
      CompletableFuture<T> begun = commit.get();
      add(begun);
      return begun;
    } finally {
      endStep();
    }
  }

  /** Adds a step that may outlast its commit. Call it before the previous step ends. */
  void add(CompletableFuture<?> step) {
    steps.incrementAndGet();
    CompletableFuture<?> _ = step.whenComplete((result, error) -> endStep());
  }

  /** Completes when no step is under way. */
  public CompletableFuture<?> close() {
    steps.incrementAndGet();
    closing = true;
    endStep();
    return finished;
  }

  private void endStep() {
    if (steps.decrementAndGet() == 0 && closing) {
      finished.complete(true);
    }
  }
}
