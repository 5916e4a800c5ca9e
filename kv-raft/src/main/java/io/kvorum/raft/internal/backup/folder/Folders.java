// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.folder;

import io.kvorum.api.DiskError;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.MvccStore;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.backup.BackupReport;
import io.kvorum.raft.internal.backup.format.BackupManifest;
import io.kvorum.raft.internal.backup.format.HistoryName;
import io.kvorum.raft.internal.backup.format.LogFile;
import io.kvorum.raft.internal.backup.format.LogListing;
import io.kvorum.raft.internal.backup.format.RestorePlan;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.backup.format.RestorePoints;
import io.kvorum.raft.internal.backup.storage.BackupListing;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.store.check.StoreCheck;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Carries out the calls of {@link io.kvorum.raft.backup.BackupFolder}, which documents them. */
public final class Folders {

  private static final Logger LOG = LoggerFactory.getLogger(Folders.class);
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

  public static List<Backup> list(Path folder) {
    Preconditions.notNull(folder, "folder");
    try {
      List<Backup> backups = new ArrayList<>();
      for (Path group : groups(folder)) {
        RestorePlan plan = new RestorePlan(group);
        plan.backups().forEach(note -> backups.add(note.backup()));
        plan.damaged()
            .values()
            .forEach(why -> LOG.warn("skipping a damaged backup while listing backups: {}", why));
      }
      return backups;
    } catch (IOException e) {
      throw unreadable(folder, e);
    }
  }

  private static List<Path> groups(Path folder) throws IOException {
    List<Path> groups = new ArrayList<>(List.of(folder));
    groups.addAll(RestorePoint.areIn(folder) ? RestorePoints.folders(folder) : List.of());
    return groups;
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
  public static <T> T despitePruning(Path folder, Reading<T> reading, Predicate<T> isSound)
      throws IOException {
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
  }

  public static BackupReport verify(Path dir) {
    if (!holdsBackups(dir)) {
      throw new InvalidArgumentException("there is no backup in " + dir);
    }
    try {
      return despitePruning(dir, () -> new FolderCheck().run(dir), BackupReport::isSound);
    } catch (IOException e) {
      throw unreadable(dir, e);
    }
  }

  public static StoreCheck.Report check(Path backup) {
    Preconditions.notNull(backup, "backup");
    return BackupManifest.read(backup).check();
  }

  /** See {@link Backup#lostKeys}. */
  public static List<byte[]> lostKeys(Path source) {
    if (!RestorePoint.areIn(source)) {
      return BackupManifest.read(source).lostKeys();
    }
    try {
      List<byte[]> keys = new ArrayList<>();
      for (Path group : RestorePoint.newest(source, MvccStore.LATEST).timestamps(source).keySet()) {
        new RestorePlan(group)
            .base(MvccStore.LATEST, any -> {})
            .ifPresent(newest -> keys.addAll(newest.lostKeys()));
      }
      return keys;
    } catch (IOException e) {
      throw unreadable(source, e);
    }
  }

  public static List<Path> prune(Path folder, int keep, Duration olderThan, Ticker ticker) {
    Preconditions.notNull(folder, "folder");
    checkLimits(keep, olderThan);
    checkFolder(folder);
    try {
      return Pruning.run(folder, keep, since(olderThan, ticker), ticker);
    } catch (IOException e) {
      throw new KvException("pruning of " + folder + " did not finish: " + DiskError.reason(e), e);
    }
  }

  /** The oldest timestamp that a prune keeps. */
  public static long since(Duration olderThan, Ticker ticker) {
    return olderThan.isZero()
        ? MvccStore.LATEST
        : LogTime.ofMillis(ticker.epochMillis() - TimeUnit.MILLISECONDS.convert(olderThan));
  }

  public static void assign(Path folder, UUID history, Ticker ticker) {
    Preconditions.notNull(folder, "folder");
    Preconditions.notNull(history, "history");
    if (history.equals(HistoryName.NONE.id())) {
      throw new InvalidArgumentException(history + " is not a valid history id");
    }
    checkFolder(folder);
    try {
      FolderOwner.assign(folder, history, ticker);
    } catch (IOException e) {
      throw new KvException(
          "could not assign the backup folder " + folder + ": " + DiskError.reason(e), e);
    }
  }

  private static void checkFolder(Path folder) {
    if (!holdsBackups(folder) || BackupManifest.isBackup(folder)) {
      throw new InvalidArgumentException(folder + " is not a backup folder");
    }
  }

  public static void checkLimits(int keep, Duration olderThan) {
    Preconditions.notNull(olderThan, "olderThan");
    if (keep < 1) {
      throw new InvalidArgumentException("keep is " + keep + ", but must be 1 or more");
    } else if (olderThan.isNegative()) {
      throw new InvalidArgumentException(
          "olderThan is " + olderThan + ", but must not be negative");
    }
  }

  public static KvException unreadable(Path folder, IOException e) {
    return new KvException(
        "the backups in " + folder + " cannot be read: " + DiskError.reason(e), e);
  }
}
