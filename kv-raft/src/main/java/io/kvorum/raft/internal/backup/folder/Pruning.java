// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.folder;

import io.kvorum.api.DiskError;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.MvccStore;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.internal.backup.format.BackupBlobs;
import io.kvorum.raft.internal.backup.format.BackupManifest;
import io.kvorum.raft.internal.backup.format.Histories;
import io.kvorum.raft.internal.backup.format.LogFile;
import io.kvorum.raft.internal.backup.format.LogListing;
import io.kvorum.raft.internal.backup.format.LogRun;
import io.kvorum.raft.internal.backup.format.Positions;
import io.kvorum.raft.internal.backup.format.RestorePlan;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.backup.format.RestorePoints;
import io.kvorum.raft.internal.backup.storage.BackupListing;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import io.kvorum.raft.internal.backup.storage.ObjectStorage;
import io.kvorum.raft.internal.runtime.Ticker;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Deletes the old backups of a folder, and the log files that only they need.
 *
 * <p>Invariant: the oldest backup that stays was read and found sound. Backups go before log files,
 * so a crash leaves a sound folder. Histories that are set aside go once they are older than that
 * backup, their log files first: alone, these would pass for later commits of the owner.
 *
 * @param keep and {@code olderThan} are the limits of {@link
 *     io.kvorum.raft.backup.BackupFolder#prune}
 */
public record Pruning(int keep, Duration olderThan) {

  private static final int FILES_AT_ONCE = 1_000;

  public Pruning {
    Preconditions.notNull(olderThan, "olderThan");
    if (keep < 1) {
      throw new InvalidArgumentException("keep is " + keep + ", but must be 1 or more");
    } else if (olderThan.isNegative()) {
      throw new InvalidArgumentException(
          "olderThan is " + olderThan + ", but must not be negative");
    }
  }

  /* The oldest timestamp that stays. */
  private long since(Ticker ticker) {
    return olderThan.isZero()
        ? MvccStore.LATEST
        : LogTime.ofMillis(ticker.epochMillis() - TimeUnit.MILLISECONDS.convert(olderThan));
  }

  /** Whether there may be a backup to delete. Reads neither the log nor the restore points. */
  public boolean isDue(Path folder, Ticker ticker) throws IOException {
    long since = since(ticker);
    RestorePlan plan = new RestorePlan(folder);
    if (!holdsAll(folder)) {
      int first = firstKept(plan, since);
      return first > 0 || (first == 0 && !plan.damaged().isEmpty());
    }
    for (Path group : RestorePoints.folders(folder)) {
      if (isDue(group, ticker)) {
        return true;
      }
    }
    return RestorePoints.hasEarlierBackups(folder) && endsBy(plan, since);
  }

  private static boolean holdsAll(Path folder) throws IOException {
    return RestorePoint.areIn(folder) && !RestorePoints.areSetAside(folder);
  }

  private static boolean endsBy(RestorePlan plan, long ts) {
    return plan.histories().points().stream().allMatch(point -> point.commit().timestamp() <= ts);
  }

  /** Returns the deleted backups. */
  public List<Path> run(Path folder, Ticker ticker) {
    Folders.checkFolder(folder);
    long since = since(ticker);
    try {
      return holdsAll(folder) ? ofAllGroups(folder, since, ticker) : ofGroup(folder, since, ticker);
    } catch (IOException e) {
      throw new KvException("pruning of " + folder + " did not finish: " + DiskError.reason(e), e);
    }
  }

  /**
   * Prunes each group as far as the restore points since a timestamp allow. Returns the deleted
   * backups.
   */
  private List<Path> ofAllGroups(Path folder, long since, Ticker ticker) throws IOException {
    RestorePoints restorePoints = new RestorePoints(folder);
    var _ = restorePoints.newest(MvccStore.LATEST); // refuses a folder whose end is lost
    Map<Path, Long> needed = new HashMap<>();
    for (RestorePoint point : restorePoints.all()) {
      if (point.ts() <= since) {
        needed.clear();
      }
      point.timestamps(folder).forEach((group, ts) -> needed.merge(group, ts, Math::min));
    }
    List<Path> deleted = new ArrayList<>();
    Map<Path, Long> oldest = new HashMap<>();
    for (Path group : RestorePoints.folders(folder)) {
      deleted.addAll(ofGroup(group, Math.min(since, needed.getOrDefault(group, since)), ticker));
      new RestorePlan(group)
          .backups().stream()
              .mapToLong(BackupManifest::timestamp)
              .min()
              .ifPresent(ts -> oldest.put(group, Math.min(ts, needed.getOrDefault(group, ts))));
    }
    RestorePlan first = new RestorePlan(RestorePoint.ofFirst(folder));
    if (RestorePoints.hasEarlierBackups(folder)
        && restorePoints.all().get(0).ts() <= since
        && endsBy(new RestorePlan(folder), since)
        && first.backups().size() >= keep
        && areSound(folder, restorePoints.newest(since))) {
      deleted.addAll(deleteEarlier(folder, ticker));
    }
    RestorePoints.retain(
        folder,
        point ->
            point.timestamps(folder).entrySet().stream()
                .allMatch(group -> group.getValue() >= oldest.getOrDefault(group.getKey(), 0L)),
        ticker);
    return deleted;
  }

  private static boolean areSound(Path folder, RestorePoint point) throws IOException {
    for (Map.Entry<Path, Long> group : point.timestamps(folder).entrySet()) {
      if (new RestorePlan(group.getKey())
          .base(group.getValue(), BackupManifest::verify)
          .isEmpty()) {
        return false;
      }
    }
    return true;
  }

  /* The backups of the old layout. END goes first: it offers them. */
  private static List<Path> deleteEarlier(Path folder, Ticker ticker) throws IOException {
    try (BackupStorage.Lock lock = BackupStorage.awaitLock(folder, ticker)) {
      BackupStorage storage = BackupStorage.of(folder);
      storage.delete(LogRun.file(folder).path());
      storage.delete(LogFile.directory(folder));
      List<Path> backups = BackupListing.backups(folder);
      for (Path backup : backups) {
        storage.retire(backup);
      }
      storage.deleteUnfinished(folder);
      return backups;
    }
  }

  private List<Path> ofGroup(Path folder, long since, Ticker ticker) throws IOException {
    try (BackupStorage.Lock lock = BackupStorage.awaitLock(folder, ticker)) {
      deleteUnfinished(folder, List.of());
      RestorePlan plan = new RestorePlan(folder);
      List<BackupManifest> backups = plan.current();
      int first = firstKept(plan, since);
      if (first == 0 && !hasOlderFiles(plan, backups)) {
        return List.of(); // spares reading a whole backup
      }
      while (first >= 0 && !plan.passes(backups.get(first), BackupManifest::verify)) {
        first--;
      }
      return first < 0 ? List.of() : deleteBefore(plan, backups.subList(first, backups.size()));
    }
  }

  private static void deleteUnfinished(Path folder, List<Path> retired) throws IOException {
    BackupStorage storage = BackupStorage.of(folder);
    if (storage instanceof ObjectStorage bucket) {
      BucketBackup.discardObsolete(bucket, folder, retired);
    } else {
      storage.deleteUnfinished(folder);
    }
  }

  private int firstKept(RestorePlan plan, long since) {
    return Math.min(plan.current().size() - keep, firstNeeded(plan, since));
  }

  /* The index in the current backups; -1 if none is old enough. Histories may overlap in time. */
  private static int firstNeeded(RestorePlan plan, long since) {
    List<BackupManifest> backups = plan.current();
    long oldestLive =
        plan.histories().points().stream()
            .filter(point -> point.commit().timestamp() >= since)
            .mapToLong(point -> point.history().beginTs())
            .min()
            .orElse(Long.MAX_VALUE);
    return IntStream.range(0, backups.size())
        .filter(i -> backups.get(i).timestamp() <= since)
        .filter(i -> backups.get(i).history().beginTs() <= oldestLive)
        .max()
        .orElse(-1);
  }

  private static boolean hasOlderFiles(RestorePlan plan, List<BackupManifest> kept)
      throws IOException {
    return !plan.damaged().isEmpty()
        || plan.files().stream().map(LogFile::begin).anyMatch(isObsolete(plan, kept));
  }

  private static LogPosition oldest(List<BackupManifest> backups) {
    return backups.stream().map(BackupManifest::position).min(Positions.ORDER).orElseThrow();
  }

  /*
   * Judges a log file by where it begins. The archiver goes on during a prune, from its noted end.
   * So a file that the plan has not listed may begin before a backup, and end after it.
   */
  private static Predicate<LogPosition> isObsolete(RestorePlan plan, List<BackupManifest> kept)
      throws IOException {
    LogPosition oldest = oldest(kept);
    Set<LogPosition> needed = new HashSet<>();
    for (BackupManifest backup : kept) {
      plan.files().after(backup.position()).map(LogFile::begin).ifPresent(needed::add);
    }
    Optional<LogPosition> noted = plan.lastRun().map(run -> run.end().position());
    return begin ->
        Positions.ORDER.compare(begin, oldest) < 0
            && !needed.contains(begin)
            && noted.filter(end -> Positions.leadsTo(end, begin)).isEmpty();
  }

  private static List<Path> deleteBefore(RestorePlan plan, List<BackupManifest> kept)
      throws IOException {
    LogPosition oldest = oldest(kept);
    BackupStorage storage = BackupStorage.of(plan.folder());
    List<Path> deleted = new ArrayList<>();
    Histories histories = plan.histories();
    boolean endsAside =
        histories.points().stream()
            .filter(point -> histories.isSetAside(point.commit().position()))
            .allMatch(point -> point.commit().timestamp() < kept.get(0).timestamp());
    LogListing files = plan.files();
    if (endsAside
        && !files.isEmpty()
        && histories.isSetAside(files.get(files.size() - 1).begin())) {
      deleteLogs(plan.folder(), histories::isSetAside);
    }
    for (Path backup : BackupListing.backups(plan.folder())) {
      LogPosition position = CheckpointExport.position(backup).orElseThrow();
      if (Positions.ORDER.compare(position, oldest) < 0
          || (endsAside && histories.isSetAside(position))) {
        storage.retire(backup);
        deleted.add(backup);
      }
    }
    deleteUnfinished(plan.folder(), deleted);
    deleteLogs(plan.folder(), isObsolete(plan, kept));
    return deleted;
  }

  /* Deletes log files by where they begin, and their blobs, also those of a file never written. */
  private static void deleteLogs(Path folder, Predicate<LogPosition> goes) throws IOException {
    BackupStorage storage = BackupStorage.of(folder);
    Path directory = LogFile.directory(folder);
    String ofBlobs = "." + BackupBlobs.DIRECTORY;
    List<Path> files = new ArrayList<>();
    storage.names(
        directory,
        LogFile.PREFIX,
        name -> {
          if (LogFile.begin(name.replace(ofBlobs, "")).filter(goes).isEmpty()) {
            return;
          } else if (name.endsWith(ofBlobs)) {
            storage.delete(directory.resolve(name));
          } else {
            files.add(directory.resolve(name));
          }
          if (files.size() == FILES_AT_ONCE) {
            storage.deleteFiles(files);
            files.clear();
          }
        });
    storage.deleteFiles(files);
  }
}
