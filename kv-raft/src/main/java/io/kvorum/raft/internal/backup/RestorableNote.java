// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.raft.internal.runtime.Ticker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code RESTORABLE} of a replica: the newest time that its backups restore, as ISO 8601
 * text. A replica that starts while the folder is away counts the age of its backups from there.
 * The note only feeds a metric, so it is not fsynced, and a note that cannot be read counts as
 * absent. One thread at a time.
 */
final class RestorableNote {

  private static final Logger LOG = LoggerFactory.getLogger(RestorableNote.class);

  /** After a start the age is too high by up to this time. */
  private static final long LAG_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final Path file;
  private final Ticker ticker;
  private long dueNanos;

  RestorableNote(Path directory, Ticker ticker) {
    this.file = directory.resolve("RESTORABLE");
    this.ticker = ticker;
    this.dueNanos = ticker.nanos();
  }

  Optional<Instant> read() {
    try {
      return Optional.of(Instant.parse(Files.readString(file).strip()))
          .filter(time -> !time.isAfter(ticker.now()));
    } catch (IOException | DateTimeException e) {
      return Optional.empty();
    }
  }

  /** Writes the time, unless the last update was a moment ago. */
  void update(Instant time) {
    if (ticker.nanos() - dueNanos >= 0) {
      dueNanos = ticker.nanos() + LAG_NANOS;
      write(time);
    }
  }

  void write(Instant time) {
    try {
      Files.writeString(file, time + "\n");
    } catch (IOException e) {
      LOG.debug("could not write {}", file, e);
    }
  }
}
