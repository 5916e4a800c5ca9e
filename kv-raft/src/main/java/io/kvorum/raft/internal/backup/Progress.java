// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import io.kvorum.raft.internal.runtime.Ticker;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * Detects a thread that hangs in a backup folder. That thread reports its steps; any thread may
 * query.
 */
final class Progress {

  private static final Duration STALLED = Duration.ofSeconds(15);

  private final Path folder;
  private final Ticker ticker;
  private volatile long stepNanos;
  private volatile boolean isWorking;

  Progress(Path folder, Ticker ticker) {
    this.folder = folder;
    this.ticker = ticker;
  }

  /** The thread begins a short piece of work. */
  void step() {
    stepNanos = ticker.nanos();
    isWorking = true;
  }

  /** The thread waits for something else than the folder. */
  void pause() {
    isWorking = false;
  }

  Optional<KvException> stall() {
    return stall(STALLED);
  }

  /** Present if a step has lasted longer than this. */
  Optional<KvException> stall(Duration limit) {
    return isWorking && ticker.nanos() - stepNanos > limit.toNanos()
        ? Optional.of(
            new UnavailableException(
                "writing to "
                    + folder
                    + " has made no progress for "
                    + limit.toSeconds()
                    + (BackupStorage.isBucket(folder)
                        ? " s; its server may be unresponsive"
                        : " s; its disk may be unresponsive"),
                null))
        : Optional.empty();
  }
}
