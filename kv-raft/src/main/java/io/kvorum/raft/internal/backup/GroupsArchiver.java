// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.api.Cancellation;
import io.kvorum.api.Commit;
import io.kvorum.api.DiskError;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.raft.backup.BackupStatus;
import io.kvorum.raft.internal.backup.folder.FolderOwner;
import io.kvorum.raft.internal.backup.format.CommitTimes;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.backup.format.RestorePoints;
import io.kvorum.raft.internal.backup.format.Stage;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Ticker;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Copies the logs of all groups into one folder, and records restore points. Thread-safe. */
public final class GroupsArchiver {

  /** The groups of a store, as the process that archives them sees them. */
  public interface Groups {

    /** The source from which the node's first group is archived. */
    Archivable first();

    /** The source of each additional group, by name. A source stays the same while it works. */
    Map<String, Archivable> sources();

    /** Whether this process knows of additional groups without asking. Never blocks. */
    default boolean knowsAdditionalGroups() {
      return true;
    }

    /** The names of all additional groups that have a replica here. */
    Set<String> hosted();

    /** The timeout of calls. */
    Duration timeout();

    /**
     * Finds a restore point of all groups.
     *
     * @throws KvException if there is none now
     */
    RestorePoint restorePoint(Deadline deadline);
  }

  private static final Logger LOG = LoggerFactory.getLogger(GroupsArchiver.class);

  private static final long MOMENT_MILLIS = TimeUnit.MINUTES.toMillis(1);
  private static final int MOMENT_TRIES = 3;
  private static final long AGAIN_MILLIS = 5_000;
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final Duration LAST_MOMENT = Duration.ofSeconds(10);

  private final String node;
  private final Groups groups;
  private final Path folder;
  private final Duration every;
  private final Scheduler scheduler;
  private final CountDownLatch closing = new CountDownLatch(1);
  private final Thread thread;
  private final Map<String, LogArchiver> kept = new ConcurrentSkipListMap<>();
  private final Progress progress;

  // Confined to one thread.
  private Map<String, Archivable> sources = Map.of(); // the first group has the empty name
  private SortedSet<String> omitted = new TreeSet<>();

  private volatile @Nullable Instant reached;
  private volatile @Nullable KvException problem;

  private GroupsArchiver(
      String node, Groups groups, Path folder, Duration every, Scheduler scheduler) {
    this.node = node;
    this.groups = groups;
    this.folder = folder;
    this.every = every;
    this.scheduler = scheduler;
    this.progress = new Progress(folder, scheduler);
    this.thread = scheduler.thread("kvorum-" + node + "-backup", Stage.observed(this::run));
  }

  /** Starts to archive in a folder that the caller has checked, with regular full backups. */
  static GroupsArchiver ofKeeper(
      String node, Groups groups, Path folder, Duration every, Scheduler scheduler) {
    GroupsArchiver backup = new GroupsArchiver(node, groups, folder, every, scheduler);
    backup.thread.start();
    return backup;
  }

  /**
   * Brings the folder to a restore point that is later than this call, durably on return. Takes a
   * full backup once a day.
   */
  public static Instant once(String node, Groups groups, Path folder, Scheduler scheduler) {
    FolderOwner.checkKind(folder, true);
    GroupsArchiver backup = new GroupsArchiver(node, groups, folder, Duration.ofDays(1), scheduler);
    try {
      Instant reached = backup.follow();
      backup.awaitBackups();
      return reached;
    } catch (IOException e) {
      throw backup.failed(e);
    } finally {
      backup.letGo();
    }
  }

  /** The newest restore point; empty as long as there is none. */
  Optional<Instant> reached() {
    return Optional.ofNullable(reached);
  }

  Optional<KvException> problem() {
    return Optional.ofNullable(problem)
        .or(progress::stall)
        .or(() -> kept.values().stream().flatMap(group -> group.problem().stream()).findFirst());
  }

  /** See {@link io.kvorum.raft.KvNode#backupStatus}. */
  BackupStatus status() {
    Stream<BackupStatus> own =
        Stream.of(new BackupStatus(true, problem(), Optional.empty(), every));
    return Backups.together(Stream.concat(own, kept.values().stream().map(LogArchiver::status)))
        .orElseThrow();
  }

  /** The {@link #problem}, unless it concerns only the regular full backups. */
  Optional<KvException> commitsProblem() {
    return Optional.ofNullable(problem)
        .or(progress::stall)
        .or(() ->
            kept.values().stream().flatMap(group -> group.commitsProblem().stream()).findFirst());
  }

  /** Whether a group should have another full backup by now. */
  boolean isBackupDue() {
    return kept.values().stream().anyMatch(LogArchiver::isBackupDue);
  }

  private void run() {
    long pause = 0;
    while (!rested(pause)) {
      try {
        reached = follow();
        problem = null;
        pause = MOMENT_MILLIS;
      } catch (IOException | RuntimeException e) {
        if (!isClosing()) {
          tell(e);
        }
        // The other groups continue: only the restore point waits for a failing group.
        kept.values().removeIf(LogArchiver::isClosed);
        pause = AGAIN_MILLIS;
      }
    }
    recordLastPoint();
    letGo();
  }

  /* Without a last restore point, the commits since the previous restore point would be archived
   * but not restorable. */
  private void recordLastPoint() {
    if (reached != null) {
      Deadline deadline = scheduler.deadline(LAST_MOMENT);
      try {
        reached =
            recordPoint(() -> deadline, deadline::hasPassed)
                .orElseThrow(() ->
                    new UnavailableException(
                        "cannot record a restore point: a new group has not been backed up yet",
                        null));
        problem = null;
      } catch (IOException | RuntimeException e) {
        tell(e);
      }
    }
  }

  private boolean isClosing() {
    return closing.getCount() == 0;
  }

  private void tell(Exception e) {
    if (problem == null) {
      LOG.warn(
          "{}: the backup of all groups to {} is failing: {}", node, folder, DiskError.reason(e));
    }
    problem = failed(e);
  }

  private KvException failed(Exception e) {
    return e instanceof KvException known
        ? known
        : new KvException(
            "the backup of all groups to " + folder + " is failing: " + DiskError.reason(e), e);
  }

  /* A group that has received keys since the last pass must be archived before the restore
   * point. */
  private Instant follow() throws IOException {
    while (true) {
      Map<String, Archivable> next = new HashMap<>(groups.sources());
      next.put("", groups.first());
      for (String name : List.copyOf(kept.keySet())) {
        if (!Objects.equals(next.get(name), sources.get(name))) { // its replica has come or gone
          Objects.requireNonNull(kept.remove(name)).close();
        }
      }
      sources = next;
      // The first group comes first: it finds out whether the folder is that of another store.
      keepGroup("", RestorePoint.ofFirst(folder));
      await("", LogPosition.NONE, this::isClosing);
      next.keySet().forEach(name -> keepGroup(name, RestorePoint.of(folder, name)));
      next.keySet().forEach(name -> await(name, LogPosition.NONE, this::isClosing));
      Optional<Instant> noted =
          recordPoint(() -> scheduler.deadline(groups.timeout()), this::isClosing);
      if (noted.isPresent()) {
        return noted.get();
      }
    }
  }

  private void keepGroup(String name, Path own) {
    if (!kept.containsKey(name)) {
      kept.put(name, Objects.requireNonNull(sources.get(name)).archive(own, every));
    }
  }

  /* A position at which a group has applied everything up to a timestamp. */
  private LogPosition awaitApplied(String name, long ts, Deadline deadline) {
    while (true) {
      Commit applied = Objects.requireNonNull(sources.get(name)).applied();
      if (applied.timestamp() >= ts) {
        return applied.position();
      } else if (deadline.hasPassed()) {
        throw new UnavailableException(
            "cannot record a restore point: timed out waiting for this node's replica of group "
                + name
                + " to catch up",
            null);
      }
      scheduler.pause(POLL_NANOS, "while backing up the groups");
    }
  }

  /* Empty if the restore point has a group that is not archived yet. */
  private Optional<Instant> recordPoint(Supplier<Deadline> deadline, Cancellation cancel)
      throws IOException {
    for (int tries = 0; tries < MOMENT_TRIES; tries++) {
      Instant now = scheduler.now();
      RestorePoint point = groups.restorePoint(deadline.get());
      if (!kept.containsKey("") || !kept.keySet().containsAll(point.groups())) {
        return Optional.empty();
      } else if (awaitKept("", point.firstTs(), deadline.get(), cancel)
          && point.groups().stream()
              .allMatch(name -> awaitKept(name, point.ts(), deadline.get(), cancel))) {
        note(point);
        sources.values().forEach(source -> source.restores(now));
        return Optional.of(CommitTimes.time(point.ts()));
      }
    }
    throw new UnavailableException(
        "cannot record a restore point: the backup of one group has a gap in its recent"
            + " commits; try again",
        null);
  }

  /* False if the group was copied anew after the timestamp, which may then lie in a gap. */
  private boolean awaitKept(String name, long ts, Deadline deadline, Cancellation cancel) {
    await(name, awaitApplied(name, ts, deadline), cancel);
    return Objects.requireNonNull(kept.get(name)).reachesBackTo(ts);
  }

  private void note(RestorePoint point) throws IOException {
    findOmitted(point);
    progress.step();
    try {
      RestorePoints.add(folder, point, omitted, scheduler);
    } finally {
      progress.pause();
    }
  }

  private void findOmitted(RestorePoint point) {
    SortedSet<String> found = new TreeSet<>(groups.hosted());
    found.removeAll(point.groups());
    if (!omitted.containsAll(found)) {
      LOG.warn(
          "{}: groups {} of this node are not in the backups in {}: they have not begun yet, or"
              + " other nodes have separate groups of the same names",
          node,
          found,
          folder);
    }
    omitted = found;
  }

  /* Releasing the folder cancels running full backups, which would then be missing for ever. */
  private void awaitBackups() {
    for (LogArchiver group : kept.values()) {
      while (group.isBackupDue()) {
        pause(group.backupFailure(), group.isClosed(), scheduler);
      }
    }
  }

  private void await(String name, LogPosition position, Cancellation cancel) {
    LogArchiver group = Objects.requireNonNull(kept.get(name));
    while (!group.hasNoted(position)) {
      pause(group.commitsFailure(), group.isClosed() || cancel.isCancelled(), scheduler);
    }
  }

  private static void pause(Optional<KvException> failure, boolean hasEnded, Ticker ticker) {
    if (failure.isPresent()) {
      throw failure.get();
    } else if (hasEnded) {
      throw new UnavailableException("the backup stopped before all groups were backed up", null);
    }
    ticker.pause(POLL_NANOS, "while backing up the groups");
  }

  private void letGo() {
    kept.values().forEach(LogArchiver::stop);
    kept.values().forEach(LogArchiver::close);
    kept.clear();
  }

  /** Waits; true once the archiver is closing. */
  private boolean rested(long millis) {
    try {
      return closing.await(millis, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new UnavailableException("interrupted while backing up the groups", e);
    }
  }

  /** Records a last restore point, and stops. Idempotent. */
  void close() {
    StackReserve.checkStep();
    closing.countDown();
    long end = scheduler.nanos() + TimeUnit.MINUTES.toNanos(1);
    boolean _ = Blocking.despiteInterrupts(() -> Blocking.join(thread, end - scheduler.nanos()));
  }
}
