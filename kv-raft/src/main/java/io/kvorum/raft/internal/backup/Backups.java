// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.api.Cancellation;
import io.kvorum.api.DiskError;
import io.kvorum.api.KvException;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Ticker;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A running replica as a source of backups, and the age of those backups. Thread-safe. */
public final class Backups implements Archivable, AutoCloseable {

  private final Object mutex = new Object();
  private final String replica;
  private final BackupSource source;
  private final Scheduler scheduler;
  private final Set<LogArchiver> open = ConcurrentHashMap.newKeySet();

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
   * Writes a checkpoint into its group's folder, durably on return, and releases the checkpoint.
   */
  public static Backup write(
      CheckpointExport.Source checkpoint, Path folder, Cancellation cancel, Ticker ticker) {
    try (checkpoint) {
      return new BackupWriter(checkpoint, folder, cancel, ticker).write();
    } catch (IOException e) {
      throw notWritten(folder, e);
    }
  }

  static KvException notWritten(Path folder, IOException e) {
    return new KvException(
        "the backup was not written to " + folder + ": " + DiskError.reason(e), e);
  }

  @Override
  public LogArchiver archive(Path folder, Duration every, Consumer<Instant> whenKept) {
    return start(folder, every, whenKept);
  }

  /** Continues the log files of a folder as far as that needs no full backup, and no new routes. */
  LogArchiver bridge(Path folder) {
    return start(folder, null, this::restores);
  }

  private LogArchiver start(Path folder, @Nullable Duration every, Consumer<Instant> whenKept) {
    LogArchiver kept =
        new LogArchiver(replica, source, folder, every, whenKept, open::remove, scheduler);
    open.add(kept);
    kept.start();
    return kept;
  }

  @Override
  public BackupSource source() {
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

  /** Starts the clock of the {@link #age}, even if no backup succeeds. */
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

  /** Ends the continuous backups. */
  @Override
  public void close() {
    open.forEach(LogArchiver::close);
  }
}
