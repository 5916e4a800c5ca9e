// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.group.turns.CallPriority;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.concurrent.CompletableFuture;

/**
 * Commits the runs of one call of transact, one after the other.
 *
 * @param <V> what the body sees
 */
public interface Committer<V> {

  /** Submits the reads and writes of a run. */
  GroupWrites.Submitted commit(V run, Deadline deadline);

  /**
   * Completes, and never fails, once the last run has sent all its requests: any later request is
   * ordered after them. Also if the run has failed.
   */
  default CompletableFuture<?> sent() {
    return CompletableFuture.completedFuture(true);
  }

  /** The age and the reservations of the call. */
  CallPriority priority();
}
