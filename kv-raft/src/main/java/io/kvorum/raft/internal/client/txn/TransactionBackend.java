// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.raft.internal.client.group.GroupWrites;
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
public interface TransactionBackend<S, V extends TransactionAttempt> {

  /** The start state of a run: the first run, or a run after a conflict. */
  CompletableFuture<S> begin(Deadline deadline);

  /** The start state of the first run, which may begin on a state that is a little older. */
  default CompletableFuture<S> beginFirst(Deadline deadline) {
    return begin(deadline);
  }

  /**
   * The start state of a run that reads the group of a key at a timestamp that was read here
   * before.
   */
  S at(byte[] key, long readTs);

  /** The group that holds a key. */
  GroupWrites groupOf(byte[] key);

  /** The reads and writes of a run in each group. */
  Map<GroupWrites, OpenTransaction> parts(V run);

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
