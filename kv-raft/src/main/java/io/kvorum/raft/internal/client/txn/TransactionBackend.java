// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.raft.internal.group.turns.Arbiter;
import io.kvorum.raft.internal.group.turns.RunStarts;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The store on which transactions run. Futures complete on threads that must not be held up.
 *
 * @param <S> the start state of a run
 * @param <V> the transaction as the body sees it
 */
public interface TransactionBackend<S, V extends TransactionAttempt> extends RunStarts<S> {

  /** The reads and writes of a run in each group. */
  Map<Arbiter, OpenTransaction> parts(V run);

  /**
   * Opens a transaction in the thread that is going to run its body.
   *
   * @param seesTail whether it reads the pending writes on top of its snapshots
   */
  V open(S start, boolean seesTail, Deadline deadline);

  /**
   * Confirms a run without writes: its result or exception must come from a state that was the
   * newest.
   *
   * @return empty if the run counts; else the start of the next run, which may equal this one
   */
  CompletableFuture<Optional<S>> confirm(S start, V run, Deadline deadline);

  /**
   * Whether a run that writes can be committed. If not, it runs again where {@link #confirm} says.
   */
  default boolean canCommit(V run) {
    return true;
  }

  /** Creates the committer of one call. */
  Committer<V> committer();
}
