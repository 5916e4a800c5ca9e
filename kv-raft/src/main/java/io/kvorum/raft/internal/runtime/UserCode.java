// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The place that runs the user code which a call needs to go on: the caller's own thread, or a
 * thread of the node.
 */
public interface UserCode {

  /** Runs the code; completes as its future does, and fails with what the code throws. */
  <T extends @Nullable Object> CompletableFuture<T> run(
      Supplier<CompletableFuture<T>> code, Deadline deadline);

  /** Completes when the time has passed, or the node closes. */
  CompletableFuture<@Nullable Void> pause(long nanos);
}
