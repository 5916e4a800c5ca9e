// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import static io.kvorum.raft.internal.backup.format.RestorePoint.FIRST;

import io.kvorum.api.Cancellation;
import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.StoreLockedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.internal.backup.folder.FolderOwner;
import io.kvorum.raft.internal.backup.folder.Folders;
import io.kvorum.raft.internal.backup.format.HistoryName;
import io.kvorum.raft.internal.backup.format.LogFile;
import io.kvorum.raft.internal.backup.format.LogRun;
import io.kvorum.raft.internal.backup.format.RestorePlan;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.backup.format.RestorePoints;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import io.kvorum.raft.internal.backup.storage.BucketWaits;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/** Takes one full backup of every group of a cluster. One use, on one thread. */
public record SingleBackup(
    String node, ClusterGroups groups, Path folder, Cancellation cancel, Scheduler scheduler) {

  /** A keeper records a restore point at least every minute. */
  private static final Duration FOR_THE_KEEPER = Duration.ofMinutes(2);

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  public SingleBackup {
    Preconditions.notNull(folder, "folder");
  }

  /**
   * See {@link io.kvorum.raft.KvNode#backup}, and {@link
   * io.kvorum.raft.KvNode#backupWithoutMajority}.
   */
  public Backup take(boolean needsMajority) {
    return BucketWaits.until(
        cancel,
        () -> {
          try {
            FolderOwner.checkKind(folder);
            return needsMajority ? withMajority() : withoutMajority();
          } catch (IOException e) {
            throw BackupWriter.notWritten(folder, e);
          }
        });
  }

  private Backup withMajority() throws IOException {
    // A keeper of release 0.11 would go on beside the new layout, unseen by a restore.
    try (BackupStorage.Lock _ =
        RestorePoints.isOfOldLayout(folder) && Files.exists(LogRun.file(folder).path())
            ? BackupStorage.awaitLock(LogFile.directory(folder), scheduler)
            : null) {
      return ofConfirmed();
    }
  }

  private Backup withoutMajority() throws IOException {
    if (Folders.holdsBackups(folder)) {
      throw new InvalidArgumentException(
          folder
              + " holds backups, which may be newer than this node; a backup without a"
              + " majority needs a folder of its own");
    }
    SortedSet<String> all = groups.census().wanted(Optional.empty());
    SortedSet<String> saved = new TreeSet<>();
    Commit first = write(FIRST, groups.ownCheckpoint(FIRST).orElseThrow()).last();
    long ts = first.timestamp();
    for (String name : all) {
      Optional<CheckpointExport.Source> own = groups.ownCheckpoint(name);
      if (own.isPresent()) {
        ts = Math.max(ts, write(name, own.get()).last().timestamp());
        saved.add(name);
      }
    }
    all.add(FIRST);
    RestorePoint point = new RestorePoint(ts, first.timestamp(), saved, saved, all);
    RestorePoints.add(folder, point, new TreeSet<>(), scheduler);
    return new Backup(folder, new Commit(ts, first.position()));
  }

  private Backup ofConfirmed() throws IOException {
    Instant begin = scheduler.now();
    Optional<RestorePoint> last = RestorePoints.last(folder);
    Map<String, Long> newest = confirm(Set.of()); // brings the routes up to date
    SortedSet<String> names = groups.census().wanted(last);
    if (!names.isEmpty()) {
      newest = confirm(names);
    }
    for (String name : newest.keySet()) {
      LogSource source = groups.get(name);
      RestorePlan plan =
          new RestorePlan(RestorePoints.current(folder, name), HistoryName.of(source.lineage()));
      if (!LostCommits.isReached(plan, source)) {
        var _ = confirm(Set.of(name));
      }
      LostCommits.check(plan, source);
      FolderOwner.checkHistory(plan, source.lineage(), source.applied());
    }
    if (!names.isEmpty()) {
      return ofSeveral(newest);
    }

    long ts = Objects.requireNonNull(newest.get(FIRST));
    if (!RestorePoint.alone(ts).follows(last)) {
      ts = groups.restorePoint(Set.of(), scheduler.deadline(groups.timeout())).ts();
    }
    Backup backup = write(FIRST, ts);
    if (!groups.census().routed().isEmpty()) { // keys may have left the group meanwhile
      return ofConfirmed();
    }
    RestorePoint point = RestorePoint.alone(backup.last().timestamp());
    RestorePoints.add(folder, point, new TreeSet<>(groups.hosted()), scheduler);
    groups.get(FIRST).restores(begin);
    return backup;
  }

  /* For each group, a timestamp that its source has applied and that covers all its writes. */
  private Map<String, Long> confirm(Set<String> names) {
    Deadline deadline = scheduler.deadline(groups.timeout());
    Map<String, Long> newest = new TreeMap<>();
    GroupsArchiver.confirm(groups, names, deadline)
        .forEach((name, answer) -> {
          try {
            long ts = Waiting.until(deadline, answer, UnavailableException::new);
            var _ = groups.get(name).awaitApplied(ts, deadline);
            newest.put(name, ts);
          } catch (UnavailableException e) {
            throw new UnavailableException(
                "no backup was written, because no majority of group "
                    + name
                    + " has confirmed its newest write: "
                    + e.getMessage()
                    + ". If that majority is lost, backupWithoutMajority or 'kv backup"
                    + " --without-majority' saves what one node has",
                e);
          }
        });
    return newest;
  }

  /* The groups' logs lead from their full backups to one restore point. */
  private Backup ofSeveral(Map<String, Long> newest) throws IOException {
    Set<String> unsaved = new TreeSet<>(newest.keySet());
    RestorePoint point;
    try (BackupStorage.Lock ofKeeper = BackupKeeper.tryLock(folder);
        GroupsArchiver archiver =
            new GroupsArchiver(node, groups, folder, LogArchiver.NEVER, scheduler)) {
      point = ofKeeper == null ? null : archiver.recordComplete(cancel);
      unsaved.removeIf(archiver::hasBackedUp);
      long ts = 0;
      for (String name : unsaved) {
        long reached = write(name, newest.getOrDefault(name, 0L)).last().timestamp();
        ts = name.equals(FIRST) ? ts : Math.max(ts, reached);
      }
      if (point == null) {
        point = awaitKeeper(ts, newest.getOrDefault(FIRST, 0L), unsaved);
      } else if (!unsaved.isEmpty()) {
        point = archiver.recordComplete(cancel);
      }
    }
    LogSource first = groups.get(FIRST);
    return new Backup(folder, new Commit(point.ts(), first.applied().position()));
  }

  private RestorePoint awaitKeeper(long ts, long firstTs, Set<String> names) throws IOException {
    Deadline deadline = scheduler.deadline(FOR_THE_KEEPER);
    while (!deadline.hasPassed() && !cancel.isCancelled()) {
      Optional<RestorePoint> point =
          RestorePoints.last(folder)
              .filter(
                  last -> last.ts() >= ts && last.firstTs() >= firstTs && last.behind().isEmpty())
              .filter(last -> last.timestamps().keySet().containsAll(names));
      if (point.isPresent()) {
        return point.get();
      }
      scheduler.pause(POLL_NANOS, "while waiting for the backup keeper");
    }
    throw new StoreLockedException(
        "another writer keeps " + folder + ", and has recorded no restore point of all groups",
        null);
  }

  private Backup write(String name, long ts) {
    LogSource source = groups.get(name);
    var _ = source.awaitApplied(ts, scheduler.deadline(groups.timeout()));
    Backup backup = write(name, source.open());
    if (backup.last().timestamp() < ts) { // a remote source has changed its member
      throw new UnavailableException(
          "the replica of group " + name + " that was copied is behind; try again", null);
    }
    return backup;
  }

  private Backup write(String name, CheckpointExport.Source checkpoint) {
    return BackupWriter.write(checkpoint, RestorePoint.of(folder, name), cancel, scheduler);
  }
}
