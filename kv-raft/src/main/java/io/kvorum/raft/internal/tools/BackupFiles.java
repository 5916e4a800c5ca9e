// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tools;

import io.kvorum.api.Commit;
import io.kvorum.api.MvccStore;
import io.kvorum.raft.internal.backup.format.BackupManifest;
import io.kvorum.raft.internal.backup.format.HistoryName;
import io.kvorum.raft.internal.backup.format.RestorePlan;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.backup.format.RestorePoints;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** What commands read from a folder of backups. */
public final class BackupFiles {

  /** The newest commit that the backups of one group hold, and its history if that is known. */
  public record End(Commit last, @Nullable UUID history) {}

  private BackupFiles() {}

  /** Whether a path lies in a bucket. Asks no server. */
  public static boolean isBucket(Path path) {
    return BackupStorage.isBucket(path);
  }

  public static boolean restoresAllGroups(Path folder) throws IOException {
    return RestorePoint.restoresAll(folder, MvccStore.LATEST);
  }

  /** The newest timestamp to which a sharded store can be restored; empty for one group. */
  public static Optional<Long> newestOfAllGroups(Path folder) throws IOException {
    RestorePoint newest = new RestorePoints(folder).newest(MvccStore.LATEST);
    return newest.isInOneGroup() ? Optional.empty() : Optional.of(newest.ts());
  }

  /**
   * Where a folder of all groups has the backups of one.
   *
   * @param group null: the first group
   */
  public static Path ofGroup(Path folder, @Nullable String group) {
    return RestorePoint.of(folder, group == null ? RestorePoint.FIRST : group);
  }

  /** Reads a folder of one group, or one backup; empty if nothing is kept there. */
  public static Optional<End> end(Path source) throws IOException {
    if (BackupManifest.isBackup(source)) {
      BackupManifest backup = BackupManifest.read(source);
      return Optional.of(end(backup.backup().last(), backup.history()));
    }
    return Files.isDirectory(source)
        ? new RestorePlan(source).newest().map(kept -> end(kept.commit(), kept.history()))
        : Optional.empty();
  }

  private static End end(Commit last, HistoryName history) {
    return new End(last, history.isNone() ? null : history.id());
  }
}
