// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import io.kvorum.api.DiskError;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.raft.internal.backup.folder.Folders;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The user's conditions for founding a cluster on empty directories: founding must be on, and the
 * backup folder must hold no backups. Joining is never restricted. Thread-safe.
 */
public final class Founding {

  private static final Logger LOG = LoggerFactory.getLogger(Founding.class);
  private static final Duration READ_EVERY = Duration.ofSeconds(2);
  private static final String OFF =
      "founding is off. If the cluster has lost its data, run kv recover on a remaining"
          + " directory, or kv restore. To start an empty cluster, run kv init for one seed, or"
          + " start once with founding(true) (in Spring Boot: kvorum.founding=true)";

  /**
   * The result of reading the backup folder.
   *
   * @param objection empty if the folder was read, and holds no backups
   */
  private record Finding(boolean hasBackups, Optional<String> objection) {}

  private final boolean isOn;
  private final @Nullable Path backups;
  private final Scheduler scheduler;

  // guarded by this
  private Finding last;
  private @Nullable CompletableFuture<Finding> reading;
  private Deadline nextRead;

  /**
   * @param backups the folder of the cluster's backups; null if none is known
   */
  public Founding(boolean isOn, @Nullable Path backups, Scheduler scheduler) {
    this.isOn = isOn;
    this.backups = backups;
    this.scheduler = scheduler;
    this.last = unreadable("no answer yet");
    this.nextRead = scheduler.passed();
  }

  /**
   * Why no cluster may be founded now, and what to do; empty if one may. Poll it: the folder is
   * read in the background, so that a bucket that hangs does not delay a join.
   */
  public synchronized Optional<String> objection() {
    if (!isOn) {
      return Optional.of(OFF);
    } else if (backups == null) {
      return Optional.empty();
    }
    if (reading != null && reading.isDone()) {
      last = Blocking.join(reading);
      reading = null;
    }
    if (reading == null && nextRead.hasPassed()) {
      nextRead = scheduler.deadline(READ_EVERY);
      reading = readAsync(backups);
    }
    return last.objection();
  }

  /**
   * The check for a node that runs alone. Such a node does not wait for an unreadable folder.
   *
   * @throws UnavailableException if founding is off, or the folder holds backups
   */
  public void checkAlone(Path dataDir, Duration timeout) {
    String refusal = dataDir + " holds no data, and no new cluster is formed: ";
    if (!isOn) {
      throw new UnavailableException(refusal + OFF, null);
    } else if (backups != null) {
      Finding found =
          Blocking.join(
              scheduler.completeOnTimeout(
                  readAsync(backups),
                  unreadable("no answer"),
                  timeout.toMillis(),
                  TimeUnit.MILLISECONDS));
      if (found.hasBackups()) {
        throw new UnavailableException(refusal + found.objection().orElseThrow(), null);
      }
      found
          .objection()
          .ifPresent(
              why ->
                  LOG.warn(
                      "could not check whether there is a backup to restore; starting anyway with"
                          + " the empty data directory {}. Cause: {}",
                      dataDir,
                      why));
    }
  }

  private CompletableFuture<Finding> readAsync(Path folder) {
    return CompletableFuture.supplyAsync(
            () -> read(folder), task -> scheduler.start("kvorum-founding", task))
        .exceptionally(error -> unreadable(CompletionCause.reason(error)));
  }

  private Finding read(Path folder) {
    try {
      // holdsBackups takes an inaccessible folder for a missing one.
      if (Files.readAttributes(folder, BasicFileAttributes.class).isDirectory()
          && Folders.holdsBackups(folder)) {
        return new Finding(
            true,
            Optional.of(
                folder
                    + " holds the backups of an earlier cluster. To get its data back, run kv"
                    + " restore for one node. To start an empty cluster, move the backups away or"
                    + " choose another folder"));
      }
      return new Finding(false, Optional.empty());
    } catch (NoSuchFileException e) {
      return new Finding(false, Optional.empty());
    } catch (IOException e) {
      return unreadable(DiskError.reason(e));
    }
  }

  private Finding unreadable(String why) {
    return new Finding(
        false,
        Optional.of(
            backups + " may hold the backups of an earlier cluster, and cannot be read: " + why));
  }
}
