// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.checkpoint;

import java.nio.file.Path;
import org.apache.ratis.statemachine.SnapshotInfo;

/**
 * A checkpoint that is copied to a replica which the log does not reach any more. Until this hold
 * is closed, the checkpoint stays for as long as the replica has not got it, and so does the log
 * after the replica's position. When the disk has no room for that, both may be deleted earlier.
 *
 * <p>Thread-safe.
 */
public final class HeldCheckpoint implements CheckpointExport.Hold {

  private final HeldCheckpoints all;
  private final String replica;
  private final Checkpoint checkpoint;
  private final SnapshotInfo snapshot;
  private volatile long reached = -1;

  HeldCheckpoint(
      HeldCheckpoints all, String replica, Checkpoint checkpoint, SnapshotInfo snapshot) {
    this.all = all;
    this.replica = replica;
    this.checkpoint = checkpoint;
    this.snapshot = snapshot;
  }

  /** The checkpoint to send. */
  public SnapshotInfo snapshot() {
    return snapshot;
  }

  /** The verification of one attempt to send it. */
  public SentFiles sentFiles() {
    return new SentFiles(checkpoint);
  }

  /** The last entry that the checkpoint holds. */
  public long index() {
    return snapshot.getIndex();
  }

  /**
   * The replica has everything up to this index. To be called from time to time with the same index
   * too: the call checks whether the disk still has room.
   */
  @Override
  public void reached(long index) {
    reached = index;
    all.checkRoom();
  }

  /** Releases the checkpoint and the log. */
  @Override
  public void close() {
    all.remove(this);
  }

  /** False once it is closed, or was released because the disk is low. */
  boolean isHeld() {
    return all.contains(this);
  }

  Path dir() {
    return checkpoint.dir();
  }

  /** Whether the replica has not got the checkpoint yet. */
  boolean isBeingCopied() {
    return reached < snapshot.getIndex();
  }

  /**
   * The first entry of the log that stays; the entry before the first entry that the replica lacks.
   */
  long firstKept() {
    return Math.max(reached, snapshot.getIndex());
  }

  @Override
  public String toString() {
    return replica + " from entry " + firstKept();
  }
}
