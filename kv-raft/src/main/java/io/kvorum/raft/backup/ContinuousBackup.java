// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.backup;

import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import java.util.Optional;

/**
 * Copies every commit into a folder of backups, about a second after this replica has applied it,
 * or in a bucket at that bucket's commit interval. So the store can be restored to any point in
 * time. Copying continues where an earlier continuous backup has ended, if the replica's log still
 * reaches that far; otherwise it begins with a new full backup. After an error, such as a full
 * disk, copying is retried every few seconds; a full backup that keeps failing is retried after
 * longer pauses. The replica itself is not disturbed. A folder of another group is left as it is,
 * and {@link #problem} says so.
 *
 * <p>Thread-safe.
 */
public abstract class ContinuousBackup implements AutoCloseable {

  /**
   * Only Kvorum extends this class.
   *
   * @hidden
   */
  protected ContinuousBackup() {}

  /**
   * Returns the last entry of the log that is durable in the folder; {@code NONE} if its files were
   * lost.
   */
  public abstract LogPosition reached();

  /**
   * Returns the reason why no commits are copied at the moment, or else why the last full backup
   * has failed. A disk that hangs for 15 seconds counts as a failure. Empty if there is no problem.
   */
  public abstract Optional<KvException> problem();

  /**
   * Copies the commits that this replica has applied by now, and stops. A full backup in progress
   * is cancelled; if it is the first backup, nothing can be restored yet. Idempotent.
   */
  @Override
  public abstract void close();
}
