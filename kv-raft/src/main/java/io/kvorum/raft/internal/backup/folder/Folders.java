// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.folder;

import io.kvorum.api.DiskError;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.raft.internal.backup.format.BackupManifest;
import io.kvorum.raft.internal.backup.format.LogFile;
import io.kvorum.raft.internal.backup.format.LogListing;
import io.kvorum.raft.internal.backup.format.RestorePlan;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.backup.format.RestorePoints;
import io.kvorum.raft.internal.backup.storage.BackupListing;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Set;
import java.util.function.Predicate;

/** Finds the backups of a folder, and reads them while others write there. */
public final class Folders {

  private static final int MOST_REPEATS = 3;

  private Folders() {}

  public static boolean holdsBackups(Path dir) {
    Preconditions.notNull(dir, "dir");
    try {
      return Files.isDirectory(dir)
          && (BackupManifest.isBackup(dir)
              || RestorePoint.areIn(dir)
              || !BackupListing.backups(dir).isEmpty()
              || (Files.isDirectory(LogFile.directory(dir)) && !new LogListing(dir).isEmpty()));
    } catch (IOException e) {
      throw unreadable(dir, e);
    }
  }

  /** The folder itself, for the old layout, and the folders of its groups. */
  public static List<Path> groups(Path folder) throws IOException {
    List<Path> groups = new ArrayList<>(List.of(folder));
    groups.addAll(RestorePoint.areIn(folder) ? RestorePoints.folders(folder) : List.of());
    return groups;
  }

  /** See {@link io.kvorum.raft.backup.BackupFolder#erasedBefore}. */
  public static long erasedTs(Path folder) throws IOException {
    LongSummaryStatistics erased = new LongSummaryStatistics();
    for (Path group : groups(folder)) {
      RestorePlan plan = new RestorePlan(group);
      plan.backups().forEach(backup -> erased.accept(backup.erasedTs()));
      plan.damaged().forEach((backup, why) -> erased.accept(0));
      // What an archived command holds has ended no sooner than the first of them was written.
      LogFile.Visitor untilCommand =
          (file, entry) -> {
            if (entry.command() != null) {
              erased.accept(Commands.decode(entry.command()).clockHint());
            }
            return entry.command() == null;
          };
      long before = erased.getCount();
      for (int i = 0; i < plan.files().size() && erased.getCount() == before; i++) {
        var _ = plan.files().get(i).read(untilCommand);
      }
    }
    return erased.getCount() == 0 ? 0 : erased.getMin();
  }

  private static Set<Path> listing(Path folder) throws IOException {
    Set<Path> backups = new HashSet<>();
    for (Path group : groups(folder)) {
      backups.addAll(BackupListing.backups(group));
    }
    return backups;
  }

  /** Reads a folder without a lock. */
  public interface Reading<T> {
    T run() throws IOException;
  }

  /** Repeats a reading that has missed files while backups were pruned: that is no damage. */
  public static <T> T despitePruning(Path folder, Reading<T> reading, Predicate<T> isSound) {
    try {
      for (int repeats = 0; repeats < MOST_REPEATS; repeats++) {
        Set<Path> before = listing(folder);
        try {
          T result = reading.run();
          if (isSound.test(result) || listing(folder).containsAll(before)) {
            return result;
          }
        } catch (IOException | StoreCorruptException e) {
          if (listing(folder).containsAll(before)) {
            throw e;
          }
        }
      }
      return reading.run();
    } catch (IOException e) {
      throw unreadable(folder, e);
    }
  }

  static void checkFolder(Path folder) {
    if (!holdsBackups(folder) || BackupManifest.isBackup(folder)) {
      throw new InvalidArgumentException(folder + " is not a backup folder");
    }
  }

  public static KvException unreadable(Path folder, IOException e) {
    return new KvException(
        "the backups in " + folder + " cannot be read: " + DiskError.reason(e), e);
  }
}
