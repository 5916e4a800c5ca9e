// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.api.Commit;
import io.kvorum.api.DiskError;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreLockedException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.raft.backup.BackupStatus;
import io.kvorum.raft.backup.ClusterBackup;
import io.kvorum.raft.internal.backup.folder.FolderOwner;
import io.kvorum.raft.internal.backup.folder.Folders;
import io.kvorum.raft.internal.backup.folder.Pruning;
import io.kvorum.raft.internal.backup.format.BackupManifest;
import io.kvorum.raft.internal.backup.format.CommitTimes;
import io.kvorum.raft.internal.backup.format.HistoryName;
import io.kvorum.raft.internal.backup.format.LogRun;
import io.kvorum.raft.internal.backup.format.RestorePlan;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.backup.format.RestorePoints;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Worker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/*
 * Implementation notes. The election is the lock of keeper/ in the folder, not a lease in the log.
 * So a node that cannot reach the folder cannot win, a quiet group stays quiet, and a change of
 * leader cancels no full backup. The archivers take their own locks, as they do without a keeper.
 */
/** Runs the archivers of a store while this node is its keeper. Thread-safe. */
public final class BackupKeeper extends ClusterBackup {

  /** The limits of {@link Folders#prune}. */
  public record Retention(int keep, Duration olderThan) {

    public Retention {
      Folders.checkLimits(keep, olderThan);
    }
  }

  private static final Logger LOG = LoggerFactory.getLogger(BackupKeeper.class);

  private static final long ROUND_SECONDS = 2;
  private static final long CLOSE_SECONDS = 15;

  // A keeper resigns after so long without being ready, or with a problem, and then sits out.
  private static final long UNREADY_NANOS = TimeUnit.SECONDS.toNanos(20);
  private static final long FAILING_NANOS = TimeUnit.MINUTES.toNanos(5);
  // The next keeper has other table files, and sends all of them.
  private static final long FAILING_FULL_NANOS = TimeUnit.HOURS.toNanos(1);
  private static final long SITTING_OUT_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final long CHECK_MILLIS = 10_000;
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long SEARCH_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final long PRUNE_NANOS = TimeUnit.HOURS.toNanos(1);

  private record Archiver(
      boolean isOfAll,
      BooleanSupplier hasBegun,
      BooleanSupplier isBackupDue,
      Supplier<Optional<KvException>> problem,
      Supplier<Optional<KvException>> commitsProblem,
      Supplier<BackupStatus> status,
      Runnable close) {}

  private final String node;
  private final Backups first;
  private final Supplier<GroupsArchiver.Groups> groups;
  private final Path folder;
  private final Duration every;
  private final @Nullable Retention retention;
  private final Scheduler scheduler;
  private final Worker worker;

  private volatile @Nullable Archiver archiver;
  private volatile @Nullable KvException problem;
  // Why this node has resigned. It stays until all is kept again, or another node is the keeper.
  private volatile @Nullable KvException lastingProblem;
  private volatile @Nullable KvException pruningProblem;
  private volatile long listNanos;
  private volatile @Nullable Worker pruning; // the newest

  // Confined to the worker.
  private BackupStorage.@Nullable Lock lock;
  private long readyNanos;
  private long soundNanos;
  private long committingNanos;
  private long candidateNanos;
  private long pruneNanos;
  private long seenMoment;
  private boolean isStandingBy;
  private boolean isOfAll; // for good, once it is set
  private long searchNanos;

  /**
   * Checks the arguments, and asks no bucket.
   *
   * @param groups gives the groups as a new archiver sees them
   * @param retention null: nothing is pruned
   */
  public BackupKeeper(
      String node,
      Backups first,
      Supplier<GroupsArchiver.Groups> groups,
      Path folder,
      Duration every,
      @Nullable Retention retention,
      Scheduler scheduler) {
    Backups.checkInterval(every);
    if (!BackupStorage.isBucket(folder)) {
      FolderOwner.checkNoDataDirectory(folder);
    }
    this.node = node;
    this.first = first;
    this.groups = groups;
    this.folder = folder;
    this.every = every;
    this.retention = retention;
    this.scheduler = scheduler;
    this.candidateNanos = scheduler.nanos();
    this.searchNanos = candidateNanos;
    this.worker = scheduler.worker("kvorum-" + node + "-backup-keeper", this::run);
  }

  /**
   * Begins to take part; call once.
   *
   * @param timeout how long to wait for the folder, and for a new node to learn its history. What
   *     is not known by then becomes a {@link #problem}
   * @throws InvalidArgumentException if the folder shows that this store is not the current one
   */
  public void start(Duration timeout) {
    checkOwner(scheduler.deadline(timeout).atMost(CHECK_MILLIS));
    first.expect();
    worker.start();
  }

  private void checkOwner(Deadline deadline) {
    CompletableFuture<Optional<RestorePlan>> reading =
        CompletableFuture.supplyAsync(
            this::readPlan, task -> scheduler.start("kvorum-" + node + "-backup-check", task));
    RestorePlan plan =
        Blocking.join(
                scheduler.completeOnTimeout(
                    reading, Optional.empty(), deadline.remainingMillis(), TimeUnit.MILLISECONDS))
            .orElse(null);
    BackupSource source = first.source();
    while (plan != null && plan.histories().owner().isPresent()) {
      boolean isCurrent = source.isReady();
      Lineage lineage = source.lineage();
      try {
        FolderOwner.checkNotOutdated(plan, lineage, source.applied());
        return;
      } catch (InvalidArgumentException e) {
        // A replica that is catching up may still learn of the owner's history.
        if (lineage.current().isPresent() && (isCurrent || deadline.hasPassed())) {
          throw e;
        } else if (deadline.hasPassed()) {
          return;
        }
      } catch (IOException | KvException e) {
        return; // the rounds report it
      }
      scheduler.pause(POLL_NANOS, "while checking the backup folder");
    }
  }

  private Optional<RestorePlan> readPlan() {
    try {
      return Optional.of(new RestorePlan(holdsAll() ? RestorePoint.ofFirst(folder) : folder));
    } catch (IOException | RuntimeException e) {
      return Optional.empty(); // the rounds report it
    }
  }

  private boolean holdsAll() throws IOException {
    return RestorePoint.areIn(folder) && !RestorePoints.areSetAside(folder);
  }

  /** Whether this node is the keeper, and has brought the folder up to date at least once. */
  public boolean hasBegun() {
    Archiver running = archiver;
    return running != null && running.hasBegun().getAsBoolean();
  }

  public Path folder() {
    return folder;
  }

  /** Whether {@link #close} was called. */
  public boolean isClosed() {
    return worker.isStopping();
  }

  @Override
  public boolean isKeeper() {
    return archiver != null;
  }

  @Override
  public Optional<KvException> problem() {
    return Optional.ofNullable(problem)
        .or(() -> Optional.ofNullable(archiver).flatMap(running -> running.problem().get()))
        .or(() -> Optional.ofNullable(lastingProblem))
        .or(() -> Optional.ofNullable(pruningProblem));
  }

  /** See {@link io.kvorum.raft.KvNode#backupStatus}. */
  public BackupStatus status() {
    Optional<BackupStatus> kept = Optional.ofNullable(archiver).map(own -> own.status().get());
    return new BackupStatus(
        kept.isPresent(), problem(), kept.flatMap(BackupStatus::fullBackupAge), every);
  }

  private void run() {
    while (!worker.isStopping()) {
      isStandingBy = false;
      try {
        round();
      } catch (IOException | RuntimeException e) {
        if (problem == null && !worker.isStopping()) {
          LOG.warn("{}: continuous backup to {} is failing: {}", node, folder, DiskError.reason(e));
        }
        problem = known(e);
      }
      boolean savesRequests = isStandingBy && BackupStorage.isBucket(folder);
      worker.rest(savesRequests ? 2 * ROUND_SECONDS : ROUND_SECONDS, TimeUnit.SECONDS);
    }
    resign("this node is stopping");
  }

  private KvException known(Exception e) {
    return e instanceof KvException known
        ? known
        : new KvException(
            "continuous backup to " + folder + " is failing: " + DiskError.reason(e), e);
  }

  private void round() throws IOException {
    boolean isReady = first.source().isReady();
    long now = scheduler.nanos();
    readyNanos = isReady ? now : readyNanos;
    if (lock == null && isReady && now - candidateNanos >= 0) {
      campaign();
    }
    isOfAll = isOfAll || hasAdditionalGroups(isReady);
    BackupStorage.Lock held = lock;
    if (held == null) {
      observe(isReady);
    } else if (now - readyNanos > UNREADY_NANOS) {
      resign("this node is not ready");
    } else if (now - committingNanos > FAILING_NANOS || now - soundNanos > FAILING_FULL_NANOS) {
      lastingProblem = problem().orElse(null);
      resign("backups keep failing on this node");
    } else if (isStillHeld(held)) {
      keep();
    }
  }

  /* A folder of all groups stays one when the last additional group is removed. */
  private boolean hasAdditionalGroups(boolean isReady) throws IOException {
    if (groups.get().knowsAdditionalGroups() || first.source().isSharded()) {
      return true;
    } else if (!isReady || scheduler.nanos() - searchNanos < 0) {
      return false;
    }
    searchNanos = scheduler.nanos() + SEARCH_NANOS;
    if (!groups.get().sources().isEmpty()) {
      return true;
    }
    return holdsAll()
        && LogRun.file(RestorePoint.ofFirst(folder)).read(LogRun::decode).stream()
            .anyMatch(run -> isOwn(run.history()));
  }

  private boolean isOwn(HistoryName history) {
    return first.source().lineage().histories().stream()
        .anyMatch(own -> own.id().equals(history.id()));
  }

  private void campaign() throws IOException {
    Path directory = folder.resolve("keeper");
    BackupStorage storage = BackupStorage.of(folder);
    storage.create(directory);
    try {
      lock = storage.lock(directory);
    } catch (StoreLockedException e) {
      lastingProblem = null; // another node is the keeper
      isStandingBy = true;
      return;
    }
    soundNanos = scheduler.nanos();
    committingNanos = soundNanos;
    pruneNanos = soundNanos;
    listNanos = soundNanos;
    searchNanos = soundNanos;
  }

  private boolean isStillHeld(BackupStorage.Lock held) throws IOException {
    try {
      held.check();
      return true;
    } catch (StoreLockedException e) {
      resign("it has lost the lock of the folder");
      return false;
    }
  }

  private void keep() throws IOException {
    Archiver running = archiver;
    if (running == null || (isOfAll && !running.isOfAll())) {
      try {
        archive();
      } catch (IOException | RuntimeException e) {
        resign("this node cannot start the backup"); // a node of another cluster must not keep the
        // owner out
        throw e;
      }
    } else if (running.commitsProblem().get().isEmpty()) {
      committingNanos = scheduler.nanos();
      boolean hasBegun = running.hasBegun().getAsBoolean();
      if (running.problem().get().isEmpty()) {
        soundNanos = committingNanos;
        if (hasBegun && !running.isBackupDue().getAsBoolean()) {
          lastingProblem = null;
        }
      }
      if (hasBegun) {
        readOldestIfDue();
        pruneIfDue();
      }
    } else if (!BackupStorage.isBucket(folder) && readRuns().isEmpty()) {
      listNanos = scheduler.nanos();
    }
    problem = null;
  }

  /* A store that gets additional groups goes on in its folder, beside the backups of its first group. */
  private void archive() throws IOException {
    closeArchiver();
    boolean holdsAll =
        RestorePoint.areIn(folder) && (isOfAll || !RestorePoints.areSetAside(folder));
    FolderOwner.checkKind(folder, isOfAll && holdsAll);
    BackupSource source = first.source();
    FolderOwner.checkHistory(
        new RestorePlan(
            holdsAll ? RestorePoint.ofFirst(folder) : folder, HistoryName.of(source.lineage())),
        source.lineage(),
        source.applied());
    if (isOfAll) {
      GroupsArchiver all = GroupsArchiver.ofKeeper(node, groups.get(), folder, every, scheduler);
      archiver =
          new Archiver(
              true,
              () -> all.reached().isPresent(),
              all::isBackupDue,
              all::problem,
              all::commitsProblem,
              all::status,
              all::close);
    } else {
      LogArchiver one = first.keepUntilSharded(folder, every);
      archiver =
          new Archiver(
              false,
              () -> !one.reached().equals(LogPosition.NONE),
              one::isBackupDue,
              one::problem,
              one::commitsProblem,
              one::status,
              one::close);
    }
    LOG.info(
        "{}: this node is now the backup keeper and will back up {} to {}",
        node,
        isOfAll ? "all groups" : "the store",
        folder);
  }

  /* The age of a node that stands by is that of the folder, so it rises without a keeper too. */
  private void observe(boolean isReady) throws IOException {
    Instant now = scheduler.now();
    BackupSource source = first.source();
    Commit applied = source.applied();
    List<LogRun> runs = readRuns();
    if (runs.isEmpty()) {
      return;
    }
    LogRun newest = runs.get(runs.size() - 1);
    if (!newest.history().equals(HistoryName.of(source.lineage()))) {
      if (!isReady) {
        return; // a node that joins has no history yet
      }
      throw new IOException(
          "the backup folder does not match this cluster: its newest commits were written"
              + " by another cluster, or before this cluster was restored or recovered");
    }
    long kept = isOfAll ? RestorePoints.newestTimestamp(folder) : newest.end().timestamp();
    if (!isOfAll) {
      first.restores(isReady && kept >= applied.timestamp() ? now : CommitTimes.time(kept));
    } else if (kept > seenMoment) {
      first.restores(CommitTimes.time(kept));
      groups.get().sources().values().forEach(group -> group.restores(CommitTimes.time(kept)));
      seenMoment = kept;
    }
    problem = null;
  }

  /* A folder that is away may come back, but an empty one restores nothing. */
  private List<LogRun> readRuns() throws IOException {
    List<LogRun> runs =
        LogRun.file(isOfAll ? RestorePoint.ofFirst(folder) : folder).read(LogRun::decode);
    if (runs.isEmpty() && first.knowsAge() && Files.isDirectory(folder)) {
      first.lost();
      first.setOldest(0);
      seenMoment = 0;
    }
    return runs;
  }

  /* Only for the diagnosis, so a failure is no problem of the backups. */
  private void readOldestIfDue() {
    if (scheduler.nanos() - listNanos >= 0) {
      listNanos = scheduler.nanos() + PRUNE_NANOS;
      try {
        List<BackupManifest> backups = new ArrayList<>(new RestorePlan(folder).backups());
        if (RestorePoint.areIn(folder)) {
          backups.addAll(new RestorePlan(RestorePoint.ofFirst(folder)).backups());
        }
        first.setOldest(backups.stream().mapToLong(BackupManifest::timestamp).min().orElse(0));
      } catch (IOException | KvException e) {
        LOG.debug("{}: cannot list the backups in {}", node, folder, e);
        first.setOldest(0);
      }
    }
  }

  /* In a thread of its own: verifying the oldest backup that stays may take hours. */
  private void pruneIfDue() {
    Retention limits = retention;
    if (limits != null && hasPruningEnded(0) && scheduler.nanos() - pruneNanos >= 0) {
      pruneNanos = scheduler.nanos() + Math.min(PRUNE_NANOS, TimeUnit.NANOSECONDS.convert(every));
      Worker next = scheduler.worker("kvorum-" + node + "-backup-pruning", () -> prune(limits));
      next.start();
      pruning = next;
    }
  }

  private boolean hasPruningEnded(long waitSeconds) {
    Worker newest = pruning;
    return newest == null || newest.awaitEnd(waitSeconds, TimeUnit.SECONDS);
  }

  private void prune(Retention limits) {
    try {
      long since = Folders.since(limits.olderThan(), scheduler);
      if (pruningProblem != null || Pruning.isDue(folder, limits.keep(), since)) {
        Folders.prune(folder, limits.keep(), limits.olderThan(), scheduler)
            .forEach(backup -> LOG.info("{}: deleted the old backup {}", node, backup));
      }
      listNanos = scheduler.nanos();
      pruningProblem = null;
    } catch (StoreLockedException e) {
      LOG.debug("{}: pruning of {} is postponed until the running backup finishes", node, folder);
    } catch (IOException | RuntimeException e) {
      if (isKeeper()) {
        LOG.warn(
            "{}: could not prune the old backups in {}: {}", node, folder, DiskError.reason(e));
        pruningProblem = known(e);
      }
    }
  }

  private void closeArchiver() {
    Archiver running = archiver;
    if (running != null) {
      running.close().run();
      archiver = null;
    }
  }

  private void resign(String why) {
    if (isKeeper()) {
      LOG.info("{}: stepping down as backup keeper for folder {} because {}", node, folder, why);
    }
    try (BackupStorage.Lock held = lock) {
      closeArchiver();
    } catch (IOException e) {
      LOG.debug("{}: closing {}", node, folder, e);
    } finally {
      lock = null;
      pruningProblem = null;
      first.setOldest(0);
      candidateNanos = scheduler.nanos() + SITTING_OUT_NANOS;
    }
  }

  /* A node that stands by has nothing to finish, so it waits for no slow request. */
  @Override
  public void close() {
    StackReserve.checkStep();
    worker.stop();
    var _ = worker.awaitEnd(isKeeper() ? CLOSE_SECONDS : 1, TimeUnit.SECONDS);
    if (!hasPruningEnded(CLOSE_SECONDS)) {
      LOG.warn(
          "{}: the node is closing before it has finished pruning the old backups in {};"
              + " the remaining backups are not affected",
          node,
          folder);
    }
  }
}
