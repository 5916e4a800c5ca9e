// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.backup;

import io.kvorum.api.KvException;
import java.util.Optional;

/**
 * This node's role in the backups of its cluster. One ready node, the keeper, copies every commit
 * into the folder and prunes it. The others stand by, and one of them takes over when the keeper
 * stops, dies, or loses access to its cluster or the folder.
 *
 * <p>Thread-safe.
 *
 * <h2>The keeper</h2>
 *
 * <p>The ready node that acquires the folder's lock becomes the keeper, and resumes where the
 * previous one has stopped. It resigns on shutdown, when the folder is replaced, after being
 * unready for 20 s, after failing to archive commits for 5 minutes, or after an hour of failed full
 * backups. If it dies, another node takes over when its locks expire.
 *
 * <p>A full backup verifies the unchanged files and hard-links them, and copies only new or damaged
 * ones. If a file that the latest state needs is deleted, the keeper takes a new full backup. A
 * failed full backup is retried after 10 s, and then after pauses that double up to 15 minutes. In
 * a bucket, it reuses the files that are uploaded already. {@link #problem} stays set until it
 * succeeds. A node that is low on disk space may abandon a running backup to free its files.
 *
 * <p>The keeper prunes when it starts and then hourly, or at the interval of full backups if that
 * is shorter. It prunes even while full backups fail. A check or restore starts over if pruning
 * deletes files that it is reading. The restore of a sharded store fails instead if its restore
 * point is pruned.
 *
 * <p>The keeper backs up all groups. A group that fails is a {@link #problem}, and the other groups
 * go on. Only a group with routes holds back the restore points of the store.
 */
public abstract class ClusterBackup implements AutoCloseable {

  /**
   * Only Kvorum extends this class.
   *
   * @hidden
   */
  protected ClusterBackup() {}

  /** Returns whether this node is the keeper, as far as it knows. */
  public abstract boolean isKeeper();

  /**
   * Returns the reason why this node cannot write, prune or read the folder; empty if there is no
   * problem.
   */
  public abstract Optional<KvException> problem();

  /**
   * Hands the backups over to the other nodes. A keeper first copies its last commits. Idempotent.
   */
  @Override
  public abstract void close();
}
