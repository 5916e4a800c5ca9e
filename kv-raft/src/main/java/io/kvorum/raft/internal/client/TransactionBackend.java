// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.txn.OpenTransaction;
import io.kvorum.raft.internal.txn.StoreId;
import io.kvorum.raft.internal.txn.TransactionView;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * What transactions run on. Futures complete on threads that must not be held up.
 *
 * @param <S> where a run begins
 * @param <V> what the body sees
 */
public interface TransactionBackend<S, V extends TransactionView> {

  /** Where a run begins, the first one or one after a conflict. */
  CompletableFuture<S> begin(Deadline deadline);

  /** The same for the first run, which may begin on a state that is a little older. */
  default CompletableFuture<S> beginFirst(Deadline deadline) {
    return begin(deadline);
  }

  /** Where a run begins that reads the group of a key at a timestamp that was read here before. */
  S at(byte[] key, long readTs);

  /** The group that holds a key. */
  GroupWrites groupOf(byte[] key);

  /** What a run has done in each group. */
  Map<GroupWrites, OpenTransaction> parts(V run);

  /** Opens a transaction in the thread that is going to run its body. */
  V open(S start, Deadline deadline);

  /**
   * Where a run that has nothing to commit should have begun: what it returns, or throws, must be
   * of a state that was the newest. The same start if that was right.
   */
  CompletableFuture<S> confirm(S start, V run, Deadline deadline);

  /**
   * Whether a run that writes can be committed. If not, it runs again where {@link #confirm} says.
   */
  default boolean canCommit(V run) {
    return true;
  }

  /** For one call. */
  Committer<V> committer();

  /**
   * Whose writes are refused beside the body, see {@link io.kvorum.raft.internal.txn.RunningBody}.
   */
  Object store();

  /** The store that the transactions read and write. */
  StoreId storeId();
}
