// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.txn.OpenTransaction;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Commits the runs of one call of transact, one after the other.
 *
 * @param <V> what the body sees
 */
public interface Committer<V> {

  /**
   * Submits what a run has read and wants to write.
   *
   * @param request what to submit for each of its parts
   */
  GroupWrites.Submitted commit(
      V run, Function<OpenTransaction, TransactionRequest> request, Deadline deadline);

  /**
   * Completes, and never fails, once the last run has sent all its requests: whatever is sent then
   * comes behind them. With false if it has failed before that.
   */
  default CompletableFuture<Boolean> sent() {
    return CompletableFuture.completedFuture(true);
  }

  /** Whether the groups keep the keys of this call from younger ones, so that it needs no turn. */
  default boolean reserves() {
    return false;
  }

  /** The call has ended, however. Any thread; may be repeated. */
  default void end() {}
}
