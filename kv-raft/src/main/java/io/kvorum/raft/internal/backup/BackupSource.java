// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.raft.internal.runtime.Deadline;

/** The checkpoints and the log of a replica of this node. Thread-safe. */
public interface BackupSource extends LogSource {

  BackupAge age();

  /** Waits until this replica has applied all committed entries, also those that no read needs. */
  void catchUp(Deadline deadline);

  /**
   * Asks for a checkpoint at or above an index, and waits a few seconds for it.
   *
   * @return whether the checkpoint exists
   */
  boolean awaitCheckpoint(long index);

  /** The newest checkpoint, to be copied. */
  CheckpointExport.Source newestCheckpoint();
}
