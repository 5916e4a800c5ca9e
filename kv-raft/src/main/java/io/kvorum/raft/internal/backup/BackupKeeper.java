// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import static io.kvorum.raft.internal.backup.format.RestorePoint.FIRST;

import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.StoreLockedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.raft.backup.BackupStatus;
import io.kvorum.raft.backup.ClusterBackup;
import io.kvorum.raft.internal.backup.folder.FolderOwner;
import io.kvorum.raft.internal.backup.folder.Pruning;
import io.kvorum.raft.internal.backup.format.BackupManifest;
import io.kvorum.raft.internal.backup.format.CommitTimes;
import io.kvorum.raft.internal.backup.format.HistoryName;
import io.kvorum.raft.internal.backup.format.LogRun;
import io.kvorum.raft.internal.backup.format.RestorePlan;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.backup.format.RestorePoints;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.internal.runtime.Worker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/*
 * Implementation notes. The election is the lock of keeper/ in the folder, not a lease in the log.
 * So a node that cannot reach the folder cannot win, a quiet group stays quiet, and a change of
 * leader cancels no full backup. The archivers of the groups take their own locks.
 */
/** Runs the archiver of a cluster while this node is its keeper. Thread-safe. */
public final class BackupKeeper extends ClusterBackup {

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

  private static final long PRUNE_NANOS = TimeUnit.HOURS.toNanos(1);
  private static final long OLDEST_NANOS = TimeUnit.SECONDS.toNanos(15);

  private static final Duration SHORTEST_INTERVAL = Duration.ofMinutes(1);

  /** Outlasts the lock of a keeper that has died. */
  private static final Duration FOR_THE_BRIDGE = Duration.ofMinutes(1);

  /** The node of a keeper. Thread-safe. */
  public interface Host extends ClusterGroups {
    /** The replicas that can answer, by the name of their group; also that of the first group. */
    Map<String, BackupSource> replicas();

    /** Whether the store has additional groups with routes, as far as the node knows. */
    boolean hasRoutedGroups();

    /** Stops the node for good. */
    void fail(StoreFailedException reason);
  }

  private final String node;
  private final BackupSource first;
  private final Supplier<Host> hosts;
  private final Host host;
  private final Path folder;
  private final Duration every;
  private final @Nullable Pruning retention;
  private final Scheduler scheduler;
  private final Worker worker;
  private final Worker pruning; // verifying the oldest backup that stays may take hours
  private final Progress rounds;
  private final Progress prunes;

  /** Ends with the first comparison of the replicas and the folder, or when the start gives up. */
  private final CompletableFuture<Boolean> firstComparison = new CompletableFuture<>();

  private volatile @Nullable GroupsArchiver archiver;
  // Why this node has resigned. It stays until all is kept again, or another node is the keeper.
  private volatile @Nullable KvException lastingProblem;
  private volatile long listNanos;
  private @Nullable Path oldestManifest; // of the worker's thread
  private long oldestNanos; // likewise

  // Confined to the worker.
  private BackupStorage.@Nullable Lock lock;
  private long readyNanos;
  private long soundNanos;
  private long committingNanos;
  private long candidateNanos;
  private long pruneNanos;
  private long seenMoment;
  private boolean isStandingBy;
  private final Set<String> compared = new HashSet<>();
  private @Nullable LogArchiver bridge;
  private Deadline bridgeEnd;

  /**
   * Checks the arguments, and asks no bucket.
   *
   * @param hosts each archiver gets its own, because it may outlast its close
   * @param retention null: nothing is pruned
   */
  public BackupKeeper(
      String node,
      Supplier<Host> hosts,
      Path folder,
      Duration every,
      @Nullable Pruning retention,
      Scheduler scheduler) {
    Preconditions.notNull(every, "every");
    if (every.compareTo(SHORTEST_INTERVAL) < 0) {
      throw new InvalidArgumentException(
          "the backup interval (every) is " + every + ", but must be at least a minute");
    }
    if (!BackupStorage.isBucket(folder)) {
      FolderOwner.checkKind(folder);
    }
    this.node = node;
    this.hosts = hosts;
    this.host = hosts.get();
    this.first = Objects.requireNonNull(host.replicas().get(FIRST));
    this.folder = folder;
    this.every = every;
    this.retention = retention;
    this.scheduler = scheduler;
    this.rounds =
        new Progress(node, "continuous backup to " + folder + " is failing", folder, scheduler);
    this.prunes =
        new Progress(node, "could not prune the old backups in " + folder, folder, scheduler);
    this.candidateNanos = scheduler.nanos();
    this.bridgeEnd = scheduler.passed();
    this.worker = scheduler.worker("kvorum-" + node + "-backup-keeper", this::run);
    this.pruning = scheduler.worker("kvorum-" + node + "-backup-pruning", this::prune);
  }

  /**
   * Begins to take part; call once.
   *
   * @param timeout how long to wait for the folder, and for a new node to learn its history. What
   *     is not known by then becomes a {@link #problem}
   * @throws InvalidArgumentException if the folder shows that this store is not the current one, or
   *     has lost commits
   */
  public void start(Duration timeout) {
    Deadline deadline = scheduler.deadline(timeout).atMost(CHECK_MILLIS);
    checkOwner(deadline);
    first.age().expect();
    worker.start();
    try {
      var _ =
          Blocking.join(
              scheduler.completeOnTimeout(
                  firstComparison, false, deadline.remainingMillis(), TimeUnit.MILLISECONDS));
    } catch (CompletionException e) {
      throw Waiting.forCaller(CompletionCause.of(e));
    }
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
    while (plan != null && plan.histories().owner().isPresent()) {
      boolean isCurrent = first.isReady();
      Lineage lineage = first.lineage();
      try {
        FolderOwner.checkNotOutdated(plan, lineage, first.applied());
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
      return Optional.of(new RestorePlan(RestorePoints.current(folder, FIRST)));
    } catch (IOException | RuntimeException e) {
      return Optional.empty(); // the rounds report it
    }
  }

  /** Whether this node is the keeper, and has brought the folder up to date at least once. */
  public boolean hasBegun() {
    GroupsArchiver running = archiver;
    return running != null && running.hasBegun();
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
    return rounds
        .failure()
        .or(() -> Optional.ofNullable(archiver).flatMap(GroupsArchiver::problem))
        .or(() -> Optional.ofNullable(lastingProblem))
        .or(prunes::failure);
  }

  /** See {@link io.kvorum.raft.KvNode#backupStatus}. */
  public BackupStatus status() {
    Optional<GroupsArchiver> running = Optional.ofNullable(archiver);
    return new BackupStatus(
        running.isPresent(), problem(), running.flatMap(GroupsArchiver::fullBackupAge), every);
  }

  private void run() {
    while (!worker.isStopping()) {
      isStandingBy = false;
      try {
        round();
      } catch (IOException | RuntimeException e) {
        if (!worker.isStopping()) {
          rounds.fail(e);
        }
      }
      boolean savesRequests = isStandingBy && BackupStorage.isBucket(folder);
      worker.rest(savesRequests ? 2 * ROUND_SECONDS : ROUND_SECONDS, TimeUnit.SECONDS);
    }
    resign("this node is stopping");
  }

  private void round() throws IOException {
    if (!compare()) {
      return;
    }
    boolean isReady = first.isReady();
    long now = scheduler.nanos();
    readyNanos = isReady ? now : readyNanos;
    if (lock == null && isReady && now - candidateNanos >= 0) {
      campaign();
    }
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

  /*
   * Compares each replica with the folder, once. A node that lacks archived commits would give out
   * their ids again, so it is stopped if its start could not wait for this. False while the first
   * group cannot be compared.
   */
  private boolean compare() throws IOException {
    try {
      for (Map.Entry<String, BackupSource> replica : host.replicas().entrySet()) {
        String name = replica.getKey();
        BackupSource source = replica.getValue();
        if (!compared.contains(name) && (name.equals(FIRST) || source.isReady())) {
          Path own = RestorePoints.current(folder, name);
          RestorePlan plan = new RestorePlan(own, HistoryName.of(source.lineage()));
          if (!passes(plan, source)) {
            return compared.contains(FIRST) && !worker.isStopping();
          } else if (compared.contains(FIRST) || plan.histories().owner().isPresent()) {
            compared.add(name); // a folder that is away may look empty
          }
        }
      }
      return true;
    } finally {
      firstComparison.complete(true);
    }
  }

  private boolean passes(RestorePlan plan, BackupSource source) throws IOException {
    try {
      if (!LostCommits.isReached(plan, source)) {
        source.catchUp(scheduler.deadline(Duration.ofMillis(CHECK_MILLIS)));
      }
      LostCommits.check(plan, source);
      return true;
    } catch (UnavailableException | OutcomeUnknownException e) {
      return false; // the group has no majority yet
    } catch (InvalidArgumentException refusal) {
      worker.stop();
      rounds.fail(refusal, false);
      if (!firstComparison.completeExceptionally(refusal)) {
        host.fail(new StoreFailedException(String.valueOf(refusal.getMessage()), refusal));
      }
      return false;
    }
  }

  /** The lock that makes its holder the folder's keeper; null if another writer has it. */
  static BackupStorage.@Nullable Lock tryLock(Path folder) throws IOException {
    Path directory = folder.resolve("keeper");
    BackupStorage storage = BackupStorage.of(folder);
    storage.create(directory);
    try {
      return storage.lock(directory);
    } catch (StoreLockedException e) {
      return null;
    }
  }

  private void campaign() throws IOException {
    lock = tryLock(folder);
    if (lock == null) {
      lastingProblem = null; // another node is the keeper
      isStandingBy = true;
      return;
    }
    soundNanos = scheduler.nanos();
    committingNanos = soundNanos;
    pruneNanos = soundNanos;
    listNanos = soundNanos;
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
    GroupsArchiver running = archiver;
    if (running == null) {
      try {
        archive();
      } catch (IOException | RuntimeException e) {
        // A node of another cluster must not keep the owner out.
        resign("this node cannot start the backup");
        throw e;
      }
    } else if (running.commitsProblem().isEmpty()) {
      committingNanos = scheduler.nanos();
      boolean hasBegun = running.hasBegun();
      if (running.problem().isEmpty()) {
        soundNanos = committingNanos;
        if (hasBegun && !running.isBackupDue()) {
          lastingProblem = null;
        }
      }
      if (hasBegun) {
        endBridgeIfDone();
        readOldestIfDue();
        pruneIfDue();
      }
    } else if (!BackupStorage.isBucket(folder) && readRuns().isEmpty()) {
      listNanos = scheduler.nanos();
    }
    rounds.clear();
  }

  private void archive() throws IOException {
    FolderOwner.checkKind(folder);
    RestorePlan plan =
        new RestorePlan(RestorePoints.current(folder, FIRST), HistoryName.of(first.lineage()));
    FolderOwner.checkHistory(plan, first.lineage(), first.applied());
    // Log files at the top, from release 0.11, go on until the new layout has a restore point.
    if (plan.folder().equals(folder) && !plan.runs().isEmpty() && !host.hasRoutedGroups()) {
      bridge = new LogArchiver(node, first, folder, null, first::restores, scheduler).start();
      bridgeEnd = scheduler.deadline(FOR_THE_BRIDGE);
    }
    GroupsArchiver begun = new GroupsArchiver(node, hosts.get(), folder, every, scheduler);
    begun.start();
    archiver = begun;
    LOG.info("{}: this node is now the backup keeper and will back up to {}", node, folder);
  }

  private void endBridgeIfDone() {
    LogArchiver old = bridge;
    if (old != null && (old.hasNoted(LogPosition.NONE) || bridgeEnd.hasPassed())) {
      bridge = null;
      old.close();
    }
  }

  /* The age of a node that stands by is that of the folder, so it rises without a keeper too. */
  private void observe(boolean isReady) throws IOException {
    Instant now = scheduler.now();
    Commit applied = first.applied();
    List<LogRun> runs = readRuns();
    if (runs.isEmpty()) {
      return;
    }
    LogRun newest = runs.get(runs.size() - 1);
    if (!newest.history().equals(HistoryName.of(first.lineage()))) {
      if (!isReady) {
        return; // a node that joins has no history yet
      }
      throw new IOException(
          "the backup folder does not match this cluster: its newest commits were written"
              + " by another cluster, or before this cluster was restored or recovered");
    }
    boolean isByPoints = host.hasRoutedGroups();
    if (!isByPoints) {
      long kept = newest.end().timestamp();
      first.restores(isReady && kept >= applied.timestamp() ? now : CommitTimes.time(kept));
    }
    Map<String, BackupSource> replicas = host.replicas();
    long point = isByPoints || replicas.size() > 1 ? RestorePoints.newestTimestamp(folder) : 0;
    if (point > seenMoment) {
      for (Map.Entry<String, BackupSource> replica : replicas.entrySet()) {
        List<LogRun> own = readRuns(RestorePoint.of(folder, replica.getKey()));
        if (!own.isEmpty()) {
          long end = replica.getKey().equals(FIRST) ? point : own.getLast().end().timestamp();
          replica.getValue().restores(CommitTimes.time(Math.min(point, end)));
        }
      }
      seenMoment = point;
    }
    rounds.clear();
  }

  /* A folder that is away may come back, but an empty one restores nothing. */
  private List<LogRun> readRuns() throws IOException {
    List<LogRun> runs = readRuns(RestorePoint.ofFirst(folder));
    if (runs.isEmpty()) {
      runs = readRuns(folder); // of a keeper of release 0.11
    }
    if (runs.isEmpty() && first.age().isKnown() && Files.isDirectory(folder)) {
      first.age().lost();
      first.age().setOldest(0);
      seenMoment = 0;
    }
    return runs;
  }

  private static List<LogRun> readRuns(Path group) throws IOException {
    return LogRun.file(group).read(LogRun::decode);
  }

  /* Only for the diagnosis, so a failure is no problem of the backups. */
  private void readOldestIfDue() {
    if (scheduler.nanos() - listNanos >= 0 || isOldestGone()) {
      listNanos = scheduler.nanos() + PRUNE_NANOS;
      oldestNanos = scheduler.nanos() + OLDEST_NANOS;
      try {
        List<BackupManifest> backups = new ArrayList<>(new RestorePlan(folder).backups());
        if (RestorePoint.areIn(folder)) {
          backups.addAll(new RestorePlan(RestorePoint.ofFirst(folder)).backups());
        }
        Optional<BackupManifest> oldest =
            backups.stream().min(Comparator.comparingLong(BackupManifest::timestamp));
        oldestManifest =
            oldest.map(found -> found.path().resolve(BackupManifest.FILE)).orElse(null);
        first.age().setOldest(oldest.map(BackupManifest::timestamp).orElse(0L));
      } catch (IOException | KvException e) {
        LOG.debug("{}: cannot list the backups in {}", node, folder, e);
        first.age().setOldest(0);
      }
    }
  }

  /* Another process may prune. One request finds that out, while a listing reads all manifests. */
  private boolean isOldestGone() {
    if (oldestManifest == null || scheduler.nanos() - oldestNanos < 0) {
      return false;
    }
    oldestNanos = scheduler.nanos() + OLDEST_NANOS;
    return Files.notExists(oldestManifest);
  }

  private void pruneIfDue() {
    if (retention != null
        && pruning.awaitEnd(0, TimeUnit.SECONDS)
        && scheduler.nanos() - pruneNanos >= 0) {
      pruneNanos = scheduler.nanos() + Math.min(PRUNE_NANOS, TimeUnit.NANOSECONDS.convert(every));
      pruning.start();
    }
  }

  private void prune() {
    Pruning limits = Objects.requireNonNull(retention);
    try {
      if (prunes.failure().isPresent() || limits.isDue(folder, scheduler)) {
        limits
            .run(folder, scheduler)
            .forEach(backup -> LOG.info("{}: deleted the old backup {}", node, backup));
      }
      listNanos = scheduler.nanos();
      prunes.clear();
    } catch (StoreLockedException e) {
      LOG.debug("{}: pruning of {} is postponed until the running backup finishes", node, folder);
    } catch (IOException | RuntimeException e) {
      if (isKeeper()) {
        prunes.fail(e, true);
      }
    }
  }

  private void resign(String why) {
    if (isKeeper()) {
      LOG.info("{}: stepping down as backup keeper for folder {} because {}", node, folder, why);
    }
    try (BackupStorage.Lock _ = lock;
        LogArchiver _ = bridge;
        GroupsArchiver _ = archiver) {
      // Closed in turn.
    } catch (IOException e) {
      LOG.debug("{}: closing {}", node, folder, e);
    } finally {
      archiver = null;
      bridge = null;
      lock = null;
      prunes.clear();
      first.age().setOldest(0);
      candidateNanos = scheduler.nanos() + SITTING_OUT_NANOS;
    }
  }

  /* A node that stands by has nothing to finish, so it waits for no slow request. */
  @Override
  public void close() {
    StackReserve.checkStep();
    worker.stop();
    var _ = worker.awaitEnd(isKeeper() ? CLOSE_SECONDS : 1, TimeUnit.SECONDS);
    if (!pruning.awaitEnd(CLOSE_SECONDS, TimeUnit.SECONDS)) {
      LOG.warn(
          "{}: the node is closing before it has finished pruning the old backups in {};"
              + " the remaining backups are not affected",
          node,
          folder);
    }
  }
}
