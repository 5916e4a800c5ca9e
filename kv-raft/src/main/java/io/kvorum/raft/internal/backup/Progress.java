// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.api.CancelledException;
import io.kvorum.api.DiskError;
import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import io.kvorum.raft.internal.runtime.Ticker;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells whether a task in a backup folder fails or hangs. The task reports its steps and its
 * outcomes; any thread may query.
 */
final class Progress {

  private static final Logger LOG = LoggerFactory.getLogger(Progress.class);
  private static final Duration STALLED = Duration.ofSeconds(15);

  private final String node;
  private final String failing;
  private final Path folder;
  private final Ticker ticker;
  private volatile long stepNanos;
  private volatile boolean isWorking;
  private volatile @Nullable KvException failure;

  /**
   * @param failing the start of the message of a failure
   */
  Progress(String node, String failing, Path folder, Ticker ticker) {
    this.node = node;
    this.failing = failing;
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

  /** Keeps a failure until {@link #clear}, and logs the first one. */
  void fail(Exception e) {
    fail(e, failure == null && !(e instanceof CancelledException));
  }

  void fail(Exception e, boolean isLogged) {
    String message = failing + ": " + DiskError.reason(e);
    if (isLogged) {
      LOG.warn("{}: {}", node, message);
    }
    failure = e instanceof KvException known ? known : new KvException(message, e);
  }

  void clear() {
    failure = null;
  }

  Optional<KvException> failure() {
    return Optional.ofNullable(failure);
  }

  /** The failure, or else a stall. */
  Optional<KvException> problem() {
    return failure().or(() -> stall(STALLED));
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
