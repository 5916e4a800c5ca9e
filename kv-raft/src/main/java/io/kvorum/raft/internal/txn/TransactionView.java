// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.txn;

import io.kvorum.api.Commit;
import io.kvorum.api.Transaction;

/** A run of a transaction, as the call sees it that runs the body. */
public interface TransactionView {

  /** What the body gets. */
  Transaction transaction();

  /** The body has returned or thrown: what it kept of the transaction is of no use any more. */
  void end();

  /**
   * To be asked after {@link #end}, before anything is committed.
   *
   * @throws IllegalStateException if another thread has called the transaction
   */
  void checkUnspoilt();

  /** Whether it has written nothing. */
  boolean isReadOnly();

  /** Whether the body may have learned anything of the snapshot, if only its timestamp. */
  boolean hasRead();

  /** Whether the body wants to be told the commit. */
  boolean hasListener();

  /** Tells the body's listener, if there is one. */
  void committed(Commit commit);
}
