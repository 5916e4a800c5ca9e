// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Ticker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The age of the newest state that a replica's backups restore. Thread-safe.
 *
 * <p>The replica's file {@code RESTORABLE} holds that time, as ISO 8601 text. A replica that starts
 * while the folder is away counts the age from there. The note only feeds a metric, so it is not
 * fsynced, and a note that cannot be read counts as absent.
 */
public final class BackupAge {

  private static final Logger LOG = LoggerFactory.getLogger(BackupAge.class);

  /** After a start the age is too high by up to this time. */
  private static final Duration LAG = Duration.ofSeconds(5);

  private final Path file;
  private final Ticker ticker;

  // Written under this.
  private volatile @Nullable Instant restorable;
  private volatile @Nullable Instant firstKept;
  private Deadline nextNote;

  private volatile long oldestTs;

  /**
   * @param directory of the replica
   */
  public BackupAge(Path directory, Ticker ticker) {
    this.file = directory.resolve("RESTORABLE");
    this.ticker = ticker;
    this.nextNote = ticker.passed();
  }

  /** See {@link io.kvorum.raft.KvNode#backupAge}. */
  public Optional<Duration> get() {
    return Optional.ofNullable(restorable)
        .or(() -> Optional.ofNullable(firstKept))
        .map(time -> Duration.between(time, ticker.now()))
        .map(age -> age.isNegative() ? Duration.ZERO : age);
  }

  /** The timestamp of the oldest backup, as this node last saw it as the keeper; 0: unknown. */
  public long oldestTs() {
    return oldestTs;
  }

  void setOldest(long ts) {
    oldestTs = ts;
  }

  /** Notes that the folder holds no backup. The age goes on rising. */
  synchronized void lost() {
    if (restorable != null) {
      firstKept = restorable;
      restorable = null;
    }
  }

  /** Whether the age stems from the folder, and not from a start or an earlier run. */
  public boolean isKnown() {
    return restorable != null;
  }

  /** Starts the clock, even if no backup succeeds. */
  public synchronized void expect() {
    if (firstKept == null) {
      Instant since = read().orElseGet(ticker::now);
      firstKept = since;
      write(since);
    }
  }

  /** Notes that the state of this time can be restored. */
  public synchronized void restores(Instant time) {
    if (restorable == null || time.isAfter(restorable)) {
      restorable = time;
      if (firstKept != null && nextNote.hasPassed()) {
        nextNote = ticker.deadline(LAG);
        write(time);
      }
    }
  }

  private Optional<Instant> read() {
    try {
      return Optional.of(Instant.parse(Files.readString(file).strip()))
          .filter(time -> !time.isAfter(ticker.now()));
    } catch (IOException | DateTimeException e) {
      return Optional.empty();
    }
  }

  private void write(Instant time) {
    try {
      Files.writeString(file, time + "\n");
    } catch (IOException e) {
      LOG.debug("could not write {}", file, e);
    }
  }
}
