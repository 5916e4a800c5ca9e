// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CancelledException;
import io.kvorum.api.Commit;
import io.kvorum.api.DiskError;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.backup.BackupStatus;
import io.kvorum.raft.internal.backup.folder.FolderOwner;
import io.kvorum.raft.internal.backup.storage.BucketWaits;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Ticker;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Takes the backups of a running replica. Thread-safe. */
public final class Backups implements Archivable, AutoCloseable {

  private static final Duration SHORTEST = Duration.ofMinutes(1);

  private final Object mutex = new Object();
  private final String replica;
  private final BackupSource source;
  private final Scheduler scheduler;
  private final Set<LogArchiver> open = ConcurrentHashMap.newKeySet();
  private final Set<LogArchiver> alone = ConcurrentHashMap.newKeySet(); // begun by the user
  private final RestorableNote note;
  private volatile @Nullable Instant restorable; // written under mutex
  private volatile @Nullable Instant firstKept; // likewise
  private volatile long oldestTs;

  /**
   * @param directory of the replica
   */
  public Backups(String replica, BackupSource source, Path directory, Scheduler scheduler) {
    this.note = new RestorableNote(directory, scheduler);
    this.replica = replica;
    this.source = source;
    this.scheduler = scheduler;
  }

  /**
   * Writes a full backup of all entries that the replica has applied into a folder, durably on
   * return.
   *
   * @throws io.kvorum.api.StoreLockedException if another backup is being written there
   * @throws KvException if it cannot be written; nothing of the backup stays
   */
  public Backup take(Path folder) {
    source.checkAlone();
    Instant begin = scheduler.now();
    boolean isCurrent = source.isReady();
    Cancellation closing = source.closing();
    Backup backup =
        BucketWaits.until(closing, () -> write(source.open(), folder, closing, scheduler));
    restores(isCurrent ? begin : backup.time());
    return backup;
  }

  /** Writes a full backup of all entries that the replica has applied into a stream. */
  public void write(OutputStream out) {
    source.checkAlone();
    source.write(out);
  }

  /**
   * Writes a checkpoint into a folder, as {@link #take(Path)} does, and releases the checkpoint.
   */
  public static Backup write(
      CheckpointExport.Source checkpoint, Path folder, Cancellation cancel, Ticker ticker) {
    try (checkpoint) {
      return new BackupWriter(checkpoint, folder, cancel, ticker).write();
    } catch (IOException e) {
      throw new KvException(
          "the backup was not written to " + folder + ": " + DiskError.reason(e), e);
    }
  }

  /**
   * Starts to archive commits in the folder, with a full backup now and at the given interval.
   *
   * @throws InvalidArgumentException if the interval is less than a minute, or the folder holds
   *     something else
   */
  public LogArchiver keep(Path folder, Duration every) {
    LogArchiver kept = keep(folder, every, () -> {}, this::restores);
    alone.removeIf(LogArchiver::isClosed);
    alone.add(kept);
    return kept;
  }

  /** As {@link #keep(Path, Duration)}, for a keeper, which goes on with all groups by itself. */
  LogArchiver keepUntilSharded(Path folder, Duration every) {
    Runnable check =
        () -> {
          if (source.isSharded()) {
            throw new CancelledException(
                "the single-group backup has stopped because the store is now sharded");
          }
        };
    return keep(folder, every, check, this::restores);
  }

  @Override
  public LogArchiver archive(Path folder, Duration every) {
    return keep(folder, every, () -> {}, time -> {}); // only a moment of all groups restores
  }

  @Override
  public Commit applied() {
    return source.applied();
  }

  /* whenKept is called with each time to which the folder can restore. */
  private LogArchiver keep(
      Path folder, Duration every, Runnable check, Consumer<Instant> whenKept) {
    Preconditions.notNull(folder, "folder");
    checkInterval(every);
    FolderOwner.checkKindOnDisk(folder, false);
    expect();
    LogArchiver kept =
        new LogArchiver(replica, source, folder, every, check, whenKept, open::remove, scheduler);
    open.add(kept);
    kept.start();
    return kept;
  }

  BackupSource source() {
    return source;
  }

  /** See {@link io.kvorum.raft.KvNode#backupAge}. */
  public Optional<Duration> age() {
    return Optional.ofNullable(restorable)
        .or(() -> Optional.ofNullable(firstKept))
        .map(time -> Duration.between(time, scheduler.now()))
        .map(age -> age.isNegative() ? Duration.ZERO : age);
  }

  /** The timestamp of the oldest backup, as this node last saw it as the keeper; 0: unknown. */
  public long oldestTs() {
    return oldestTs;
  }

  void setOldest(long ts) {
    oldestTs = ts;
  }

  /** Notes that the folder holds no backup. The {@link #age} goes on rising. */
  void lost() {
    synchronized (mutex) {
      if (restorable != null) {
        firstKept = restorable;
        restorable = null;
      }
    }
  }

  /** Whether {@link #age} stems from the folder, and not from a start or an earlier run. */
  public boolean knowsAge() {
    return restorable != null;
  }

  /** Of the archivers that {@link #keep(Path, Duration)} has begun; empty if none runs. */
  public Optional<BackupStatus> status() {
    return together(alone.stream().filter(kept -> !kept.isClosed()).map(LogArchiver::status));
  }

  /** Several archivers as one, with the first problem and the oldest full backup. */
  public static Optional<BackupStatus> together(Stream<BackupStatus> archivers) {
    List<BackupStatus> all = archivers.toList();
    return all.stream()
        .max(Comparator.comparing(each -> each.fullBackupAge().orElse(Duration.ZERO)))
        .map(oldest ->
            new BackupStatus(
                all.stream().anyMatch(BackupStatus::isKeeper),
                all.stream().flatMap(each -> each.problem().stream()).findFirst(),
                oldest.fullBackupAge(),
                oldest.fullBackupInterval()));
  }

  @Override
  public void expect() {
    synchronized (mutex) {
      if (firstKept == null) {
        Instant since = note.read().orElseGet(scheduler::now);
        firstKept = since;
        note.write(since);
      }
    }
  }

  @Override
  public void restores(Instant time) {
    synchronized (mutex) {
      Instant before = restorable;
      if (before == null || time.isAfter(before)) {
        restorable = time;
        if (firstKept != null) {
          note.update(time);
        }
      }
    }
  }

  /**
   * Checks the time between two full backups.
   *
   * @throws InvalidArgumentException if it is less than a minute
   */
  public static void checkInterval(Duration every) {
    Preconditions.notNull(every, "every");
    if (every.compareTo(SHORTEST) < 0) {
      throw new InvalidArgumentException(
          "the backup interval (every) is " + every + ", but must be at least a minute");
    }
  }

  /** Ends the continuous backups. */
  @Override
  public void close() {
    open.forEach(LogArchiver::close);
  }
}
