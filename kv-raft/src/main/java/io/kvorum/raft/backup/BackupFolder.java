// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.backup;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.StoreLockedException;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.raft.internal.backup.folder.FolderCheck;
import io.kvorum.raft.internal.backup.folder.FolderOwner;
import io.kvorum.raft.internal.backup.folder.Folders;
import io.kvorum.raft.internal.backup.folder.Pruning;
import io.kvorum.raft.internal.backup.format.BackupManifest;
import io.kvorum.raft.internal.backup.format.CommitTimes;
import io.kvorum.raft.internal.backup.format.RestorePlan;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.store.check.StoreCheck;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists, verifies and prunes a folder of backups. No replica is needed, and a replica may write
 * into the folder meanwhile. Any thread; each call blocks.
 */
public final class BackupFolder {

  private static final Logger LOG = LoggerFactory.getLogger(BackupFolder.class);

  private BackupFolder() {}

  /** Returns whether the directory is a backup or a folder of backups, intact or not. */
  public static boolean holdsBackups(Path dir) {
    return Folders.holdsBackups(dir);
  }

  /**
   * Returns the finished backups of a folder, group by group, the oldest first. Reads only their
   * manifests (the {@code BACKUP} files), and leaves out a backup if its manifest is damaged or
   * unreadable; {@link #verify} reports such a backup.
   */
  public static List<Backup> list(Path folder) {
    Preconditions.notNull(folder, "folder");
    try {
      List<Backup> backups = new ArrayList<>();
      for (Path group : Folders.groups(folder)) {
        RestorePlan plan = new RestorePlan(group);
        plan.backups().forEach(note -> backups.add(note.backup()));
        plan.damaged()
            .values()
            .forEach(why -> LOG.warn("skipping a damaged backup while listing backups: {}", why));
      }
      return backups;
    } catch (IOException e) {
      throw Folders.unreadable(folder, e);
    }
  }

  /**
   * Returns the time before which a folder, or one backup in it, is free of deleted data, as {@link
   * io.kvorum.raft.ClusterStatus#erasedBefore} is for the members. For a folder, its oldest backups
   * and archived commits decide, so {@link #prune} moves that time on. {@link Instant#EPOCH} if a
   * backup is from before the first erasure, or damaged.
   *
   * @throws InvalidArgumentException if there are no backups
   * @since 0.12
   */
  public static Instant erasedBefore(Path dir) {
    if (!holdsBackups(dir)) {
      throw new InvalidArgumentException("there is no backup in " + dir);
    }
    Folders.Reading<Long> erased =
        () ->
            BackupManifest.isBackup(dir)
                ? BackupManifest.read(dir).erasedTs()
                : Folders.erasedTs(dir);
    return CommitTimes.time(Folders.despitePruning(dir, erased, any -> true));
  }

  /**
   * Reads every file that a restore from a folder, or from one backup, could need. Changes nothing.
   *
   * @throws InvalidArgumentException if there are no backups
   */
  public static BackupReport verify(Path dir) {
    if (!holdsBackups(dir)) {
      throw new InvalidArgumentException("there is no backup in " + dir);
    }
    return Folders.despitePruning(dir, () -> new FolderCheck().run(dir), BackupReport::isSound);
  }

  /**
   * Reads every file of one backup, including the blobs of large values, and every record of the
   * store in it.
   *
   * @throws io.kvorum.api.StoreCorruptException naming the first file that was truncated, modified
   *     or lost
   */
  public static StoreCheck.Report check(Path backup) {
    Preconditions.notNull(backup, "backup");
    return BackupManifest.read(backup).check();
  }

  /**
   * Deletes old backups, and the archived commits that only they need. A backup stays if either
   * limit keeps it. The oldest remaining backup is read first; if it is damaged, the backup before
   * it stays too.
   *
   * @param keep how many of the newest backups of each group stay, 1 or more
   * @param olderThan every point in time of this age or less can still be restored; zero to go by
   *     the count alone
   * @return the directories of the deleted backups
   * @throws InvalidArgumentException if a limit is out of range, or this is not a backup folder
   * @throws StoreLockedException if a full backup is still being written after ten seconds
   */
  public static List<Path> prune(Path folder, int keep, Duration olderThan) {
    Preconditions.notNull(folder, "folder");
    return new Pruning(keep, olderThan).run(folder, Scheduler.SYSTEM);
  }

  /**
   * Assigns a folder to a restored copy of its cluster, or back to the original. Nothing is
   * deleted, and the archived commits of both clusters can still be restored. A cluster that has
   * backups in the folder becomes the owner immediately. Any other cluster becomes the owner with
   * its first backup, so a wrong id does no harm.
   *
   * <p>If both clusters have a state with the same timestamp, a restore returns the archived
   * commit. To get the full backup instead, restore its path.
   *
   * @param history the history id from the error with which that cluster's backup was refused
   * @throws InvalidArgumentException if this is not a backup folder
   * @throws StoreLockedException if a node is still writing into the folder after ten seconds
   */
  public static void assign(Path folder, UUID history) {
    Preconditions.notNull(folder, "folder");
    Preconditions.notNull(history, "history");
    FolderOwner.assign(folder, history, Scheduler.SYSTEM);
  }
}
