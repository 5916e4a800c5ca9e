// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.Commit;
import io.kvorum.api.Transaction;

/** A run of a transaction, as seen by the call that runs the body. */
public interface TransactionView {

  /** The transaction that the body gets. */
  Transaction transaction();

  /**
   * The body has returned or thrown: any reference that it kept to the transaction is useless now.
   */
  void end();

  /**
   * To be asked after {@link #end}, before anything is committed.
   *
   * @throws IllegalStateException if another thread has called the transaction
   */
  void checkUnspoilt();

  /** Whether the run has written nothing. */
  boolean isReadOnly();

  /** Whether the body may have learned anything of the snapshot, if only its timestamp. */
  boolean hasRead();

  /** Whether the body wants to be told the commit. */
  boolean hasListener();

  /** Tells the body's listener, if there is one. */
  void committed(Commit commit);
}
