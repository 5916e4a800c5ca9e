// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import java.util.concurrent.CompletableFuture;

/**
 * Tells a process whether the first group has got routes, so that other groups may hold keys of its
 * store. That happens at most once. Thread-safe.
 */
public interface SpreadNews {

  /** Completes when this process has heard of the routes. */
  CompletableFuture<?> heard();

  /**
   * False only if the group was the whole store in every state that this process has read so far.
   * Waits for no other node.
   *
   * @param seenTs of a commit that was found in the store, and may not be announced yet; or 0
   */
  boolean isSpread(long seenTs);

  /** Whether this process would have heard of the routes within the last two seconds. */
  boolean isCurrent();
}
