// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Commits the runs of one call of transact, one after the other.
 *
 * @param <V> what the body sees
 */
public interface Committer<V> {

  /**
   * Submits the reads and writes of a run.
   *
   * @param request builds the request for each part of the run
   */
  GroupWrites.Submitted commit(
      V run, Function<OpenTransaction, TransactionRequest> request, Deadline deadline);

  /**
   * Completes, and never fails, once the last run has sent all its requests: any later request is
   * ordered after them. Completes with false if the run has failed before that.
   */
  default CompletableFuture<Boolean> sent() {
    return CompletableFuture.completedFuture(true);
  }

  /**
   * Whether the groups keep the keys of this call from younger transactions, so that the call needs
   * no turn.
   */
  default boolean reserves() {
    return false;
  }

  /** The call has ended, with any outcome. Any thread; may be repeated. */
  default void end() {}
}
