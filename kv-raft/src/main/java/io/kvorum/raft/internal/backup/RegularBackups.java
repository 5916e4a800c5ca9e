// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.api.Cancellation;
import io.kvorum.api.StoreLockedException;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.internal.backup.format.Stage;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Worker;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Adds a full backup to a folder from time to time. Each backup has its own thread, because it may
 * take hours and commits are archived meanwhile. A failed backup is retried after a pause that
 * doubles.
 *
 * <p>One thread begins and ends the backups; any thread may ask.
 */
final class RegularBackups {

  private static final Duration FIRST_PAUSE = Duration.ofSeconds(5);
  private static final Duration LONGEST_PAUSE = Duration.ofMinutes(15);

  private final String replica;
  private final LogSource source;
  private final Path folder;
  private final long everyNanos;
  private final Cancellation cancel;
  private final Progress progress;
  private final Scheduler scheduler;

  private volatile long lastNanos;
  private volatile boolean hasBackup;
  private volatile long failedNanos;
  private volatile int failures; // one writer at a time
  private volatile @Nullable Worker writer; // the newest

  RegularBackups(
      String replica,
      LogSource source,
      Path folder,
      Duration every,
      Cancellation cancel,
      Scheduler scheduler) {
    this.replica = replica;
    this.source = source;
    this.folder = folder;
    this.scheduler = scheduler;
    this.everyNanos = every.toNanos();
    this.cancel = cancel;
    this.progress =
        new Progress(replica, "could not write a full backup to " + folder, folder, scheduler);
  }

  /** Records the age of the newest backup in the folder. */
  void found(long ageNanos) {
    lastNanos = scheduler.nanos() - ageNanos;
    hasBackup = true;
    if (!isDue()) {
      progress.clear();
      failures = 0;
    }
  }

  /** Whether a backup that has failed so may have sent files. */
  static boolean isCostly(RuntimeException failure) {
    return !(failure instanceof StoreLockedException);
  }

  private Duration pause() {
    Duration doubled = FIRST_PAUSE.multipliedBy(1L << Math.min(failures, Short.SIZE));
    return Collections.min(List.of(doubled, LONGEST_PAUSE, Duration.ofNanos(everyNanos)));
  }

  /** The age of the newest backup in the folder; empty until it is known. */
  Optional<Duration> age() {
    return hasBackup
        ? Optional.of(Duration.ofNanos(scheduler.nanos() - lastNanos))
        : Optional.empty();
  }

  /** Whether the next backup is due; it may be in progress. */
  boolean isDue() {
    return scheduler.nanos() - lastNanos >= everyNanos;
  }

  Progress progress() {
    return progress;
  }

  /** Begins a backup if one is due and none is in progress. */
  void follow() {
    Worker last = writer;
    boolean isWriting = last != null && !last.awaitEnd(0, TimeUnit.SECONDS);
    boolean rests =
        progress.failure().isPresent() && scheduler.nanos() - failedNanos < pause().toNanos();
    if (isDue() && !isWriting && !rests) {
      Worker next =
          scheduler.worker("kvorum-" + replica + "-backup-all", Stage.observed(this::write));
      writer = next;
      next.start();
    }
  }

  private void write() {
    try {
      CheckpointExport.Source checkpoint = source.open();
      progress.step();
      Backup _ = BackupWriter.write(checkpoint, folder, this::isCancelled, scheduler);
      found(0);
    } catch (RuntimeException e) {
      if (!isCancelled()) {
        int before = failures;
        failures = isCostly(e) ? before + 1 : before;
        failedNanos = scheduler.nanos();
        progress.fail(e, isCostly(e) || progress.failure().isEmpty());
      }
    } finally {
      progress.pause();
    }
  }

  private boolean isCancelled() {
    progress.step();
    return Objects.requireNonNull(writer).isStopping() || cancel.isCancelled();
  }

  /** Cancels the backup in progress, and waits with a bound until the folder is free. */
  void breakOff() {
    Optional.ofNullable(writer).ifPresent(Worker::close);
  }
}
