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

/**
 * Decides whether nodes on empty directories may found a cluster. A first start looks like the loss
 * of all disks, so most clusters wait for an operator's request. The request lives in memory, and
 * only while all initial members answer that they are empty. Joining is never restricted.
 * Thread-safe.
 */
public final class Founding {

  /** When empty nodes found a cluster. They never do while its backup folder holds backups. */
  public enum Mode {
    /** By themselves, and a majority of the named members is enough. */
    WITH_MAJORITY,
    /** By themselves, once all initial members have answered that they are empty. */
    WITH_ALL,
    /** As {@link #WITH_ALL}, but only on request. */
    ON_REQUEST
  }

  private static final Duration READ_EVERY = Duration.ofSeconds(2);
  private static final String SILENT = "not all initial members have answered that they are empty";

  private final Mode mode;
  private final @Nullable Path backups;
  private final Scheduler scheduler;

  // guarded by this
  private Optional<String> last; // of the folder
  private @Nullable CompletableFuture<Optional<String>> reading;
  private Deadline nextRead;
  private Optional<String> obstacle = Optional.of(SILENT);
  private boolean isRequested;

  /**
   * @param backups the folder of the cluster's backups; null if none is known
   */
  public Founding(Mode mode, @Nullable Path backups, Scheduler scheduler) {
    this.mode = mode;
    this.backups = backups;
    this.scheduler = scheduler;
    this.last = unreadable("no answer yet");
    this.nextRead = scheduler.passed();
  }

  public Mode mode() {
    return mode;
  }

  /** Says that a cluster waits for a request, and gives the commands that end the wait. */
  public static String advice(String initArguments) {
    return "beyond loopback, and with founding(false), a cluster is founded only on request. For a"
        + " new, empty cluster, run once: kv init "
        + initArguments
        + ". If the cluster has lost its data, stop the nodes and run kv restore, or kv recover"
        + " on a remaining directory";
  }

  /** Notes what the last round of questions has found against a founding. That ends a request. */
  public synchronized void note(Optional<String> found) {
    obstacle = found;
    isRequested &= found.isEmpty();
  }

  /**
   * Takes an operator's request.
   *
   * @throws UnavailableException if the last round has found an obstacle
   */
  public synchronized void request() {
    if (obstacle.isPresent()) {
      throw new UnavailableException("no cluster was founded: " + obstacle.get(), null);
    }
    isRequested = true;
  }

  public synchronized boolean isRequested() {
    return isRequested;
  }

  /**
   * Notes a round among the named members of a first group, and returns why they may not found it.
   *
   * @param address of this node
   */
  public synchronized Optional<String> objection(boolean areAllEmpty, String address) {
    Optional<String> ofBackups = backupObjection();
    note(ofBackups.or(() -> silence(areAllEmpty)));
    if (ofBackups.isPresent() || mode == Mode.WITH_MAJORITY) {
      return ofBackups;
    }
    return mode == Mode.ON_REQUEST && !isRequested
        ? Optional.of(advice("--at " + address))
        : obstacle;
  }

  /** Why the members of an additional group may not found it. They need no request. */
  public Optional<String> objectionToAdditional(boolean areAllEmpty) {
    return silence(areAllEmpty || mode == Mode.WITH_MAJORITY);
  }

  private static Optional<String> silence(boolean areAllEmpty) {
    return areAllEmpty ? Optional.empty() : Optional.of(SILENT);
  }

  /**
   * Why the backup folder forbids a founding, and what to do; empty if it does not. Poll it: the
   * folder is read in the background, so that a bucket that hangs does not delay a join.
   */
  public synchronized Optional<String> backupObjection() {
    if (backups == null) {
      return Optional.empty();
    }
    if (reading != null && reading.isDone()) {
      last = reading.getNow(last);
      reading = null;
    }
    if (reading == null && nextRead.hasPassed()) {
      nextRead = scheduler.deadline(READ_EVERY);
      reading = readAsync(backups);
    }
    return last;
  }

  /**
   * The check for a node that runs alone, and so waits for nobody.
   *
   * @throws UnavailableException if it needs a request, or the folder may hold backups
   */
  public void checkAlone(GroupSettings settings) {
    Optional<String> objection = Optional.empty();
    if (backups != null) {
      long millis = settings.node().requestTimeout().toMillis();
      objection =
          Blocking.join(
              scheduler.completeOnTimeout(
                  readAsync(backups), unreadable("no answer"), millis, TimeUnit.MILLISECONDS));
    }
    if (objection.isPresent() || mode == Mode.ON_REQUEST) {
      String names = " --id " + settings.self().id() + " --cluster " + settings.cluster();
      String why = objection.orElse(advice(settings.dataDir() + names));
      throw new UnavailableException(
          settings.dataDir() + " holds no data, and no new cluster is formed: " + why, null);
    }
  }

  private CompletableFuture<Optional<String>> readAsync(Path folder) {
    return CompletableFuture.supplyAsync(
            () -> read(folder), task -> scheduler.start("kvorum-founding", task))
        .exceptionally(error -> unreadable(CompletionCause.reason(error)));
  }

  private Optional<String> read(Path folder) {
    try {
      // holdsBackups takes an inaccessible folder for a missing one.
      if (Files.readAttributes(folder, BasicFileAttributes.class).isDirectory()
          && Folders.holdsBackups(folder)) {
        return Optional.of(
            folder
                + " holds the backups of an earlier cluster. To get its data back, stop one"
                + " node and run kv restore for it. To start an empty cluster, move the backups"
                + " away or choose another folder");
      }
      return Optional.empty();
    } catch (NoSuchFileException e) {
      return Optional.empty();
    } catch (IOException e) {
      return unreadable(DiskError.reason(e));
    }
  }

  private Optional<String> unreadable(String why) {
    return Optional.of(
        backups + " may hold the backups of an earlier cluster, and cannot be read: " + why);
  }
}
