// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.storage;

import io.kvorum.api.StoreLockedException;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Ticker;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Waits for the lock of a folder. */
public final class FolderLocks {

  private static final Duration LOCK_TIMEOUT = Duration.ofSeconds(10);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private FolderLocks() {}

  /** Keeps other writers out of a folder; waits a while for an active writer. */
  public static BackupStorage.Lock await(Path folder, Ticker ticker) throws IOException {
    Deadline deadline = ticker.deadline(LOCK_TIMEOUT);
    while (true) {
      try {
        return BackupStorage.of(folder).lock(folder);
      } catch (StoreLockedException e) {
        if (deadline.hasPassed()) {
          throw e;
        }
        ticker.pause(POLL_NANOS, "while waiting for another writer to release " + folder);
      }
    }
  }
}
