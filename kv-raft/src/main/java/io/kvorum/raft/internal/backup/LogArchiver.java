// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CancelledException;
import io.kvorum.api.Commit;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.fsm.checkpoint.CheckpointExport.Hold;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.internal.backup.folder.FolderOwner;
import io.kvorum.raft.internal.backup.format.BackupManifest;
import io.kvorum.raft.internal.backup.format.CommitTimes;
import io.kvorum.raft.internal.backup.format.HistoryName;
import io.kvorum.raft.internal.backup.format.LogFile;
import io.kvorum.raft.internal.backup.format.LogRun;
import io.kvorum.raft.internal.backup.format.Positions;
import io.kvorum.raft.internal.backup.format.RestorePlan;
import io.kvorum.raft.internal.backup.format.Stage;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import io.kvorum.raft.internal.backup.storage.ObjectStorage;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.raft.internal.runtime.Worker;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies every commit of one group into its folder, about a second after the source has applied it,
 * or at a bucket's commit interval. It continues the folder's log files if the source's log still
 * reaches that far, and otherwise begins with a full backup. It retries after an error.
 * Thread-safe.
 */
public final class LogArchiver implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(LogArchiver.class);

  private static final Duration HUNG = Duration.ofMinutes(10);
  private static final Duration SILENT = Duration.ofSeconds(5);
  static final Duration NEVER = Duration.ofDays(36_500);
  private static final int CLOSE_SECONDS = 30;
  private static final long ROUND_MILLIS = 500;
  private static final long AGAIN_MILLIS = 5_000;
  private static final int MOST_DOUBLINGS = 4;

  // Each request to a bucket costs money.
  private static final long BUCKET_POLL_NANOS = TimeUnit.SECONDS.toNanos(15);

  private final String replica;
  private final LogSource source;
  private final Path folder;
  private final RegularBackups regular;
  private final Progress progress;
  private final boolean isBridge;
  private final Consumer<Instant> whenKept;
  private final Worker worker;
  private final Scheduler scheduler;
  private final long intervalNanos;
  private final AtomicBoolean isAwaited = new AtomicBoolean();
  private final AtomicInteger beginnings = new AtomicInteger();

  private volatile LogPosition reached = LogPosition.NONE;
  private volatile LogPosition noted = LogPosition.NONE;
  private volatile long sinceTs; // set before a position of its run is reached
  private volatile boolean isAbandoned;
  private volatile boolean hasBackedUp;

  // Confined to the archiver's thread.
  private BackupStorage.@Nullable Lock lock;
  private long polledNanos;
  private long committedNanos;
  private boolean hasLostFile;
  private int failedBackups;
  private @Nullable ArchiveWriter log;
  private @Nullable Hold held;

  /**
   * @param every the interval of full backups. Null for a bridge, which continues the log files as
   *     far as that needs no full backup, and no new routes
   * @param whenKept is told each time up to which the folder holds the group
   */
  public LogArchiver(
      String replica,
      LogSource source,
      Path folder,
      @Nullable Duration every,
      Consumer<Instant> whenKept,
      Scheduler scheduler) {
    this.replica = replica;
    this.source = source;
    this.folder = folder;
    this.scheduler = scheduler;
    this.regular =
        new RegularBackups(
            replica,
            source,
            folder,
            Objects.requireNonNullElse(every, NEVER),
            this::isBrokenOff,
            scheduler);
    this.progress = new Progress(replica, "cannot archive commits in " + folder, folder, scheduler);
    this.intervalNanos =
        BackupStorage.of(folder) instanceof ObjectStorage bucket
            ? bucket.commitInterval().toNanos()
            : 0;
    this.committedNanos = scheduler.nanos() - intervalNanos;
    this.isBridge = every == null;
    this.whenKept = whenKept;
    this.worker = scheduler.worker("kvorum-" + replica + "-backup", Stage.observed(this::run));
  }

  /** Begins to archive, and returns this. */
  public LogArchiver start() {
    source.attach(this);
    worker.start();
    return this;
  }

  LogSource source() {
    return source;
  }

  RegularBackups fullBackups() {
    return regular;
  }

  /** The last entry that is durable in the folder; {@code NONE} if its files were lost. */
  public LogPosition reached() {
    return reached;
  }

  /** Why no commits are copied at the moment, or else why the last full backup has failed. */
  public Optional<KvException> problem() {
    return commitsProblem().or(regular.progress()::problem);
  }

  /** The {@link #problem}, unless it concerns only the regular full backups. */
  Optional<KvException> commitsProblem() {
    return progress.problem();
  }

  /** Whether the noted end has reached a position. If not, the next round waits for no interval. */
  boolean hasNoted(LogPosition position) {
    // Terms come first: a group that was recovered or restored goes back in its indexes.
    boolean has =
        !reached.equals(LogPosition.NONE) && Positions.ORDER.compare(noted, position) >= 0;
    if (!has) {
      isAwaited.set(true);
    }
    return has;
  }

  /** How often it has judged the folder anew, as after a gap or a new full backup. */
  int beginnings() {
    return beginnings.get();
  }

  /** Whether it has begun a run with a full backup. */
  boolean hasBackedUp() {
    return hasBackedUp;
  }

  /** Whether the commits from this timestamp up to {@link #reached} are archived without a gap. */
  boolean reachesBackTo(long ts) {
    return sinceTs <= ts;
  }

  /** A reason to stop waiting for commits to be archived. */
  Optional<KvException> commitsFailure() {
    return progress.failure().or(() -> progress.stall(HUNG));
  }

  public boolean isClosed() {
    return worker.isStopping();
  }

  /* Cancels a full backup, which may take longer than the caller of close can wait. */
  private boolean isBrokenOff() {
    return isClosed() || source.closing().isCancelled();
  }

  private void run() {
    while (!isClosed()) {
      long pause = ROUND_MILLIS;
      int failedBefore = failedBackups;
      try {
        follow();
        if (progress.failure().isPresent()) {
          LOG.info("{}: archiving of commits to {} has resumed", replica, folder);
          progress.clear();
        }
      } catch (IOException | RuntimeException e) {
        if (!isClosed()) {
          progress.fail(e);
        }
        letGo();
        // A full backup that fails again has sent files; but no commit is kept during the pause.
        pause =
            AGAIN_MILLIS
                << (failedBackups > failedBefore ? Math.min(failedBackups, MOST_DOUBLINGS) : 0);
      }
      progress.pause();
      worker.rest(pause, TimeUnit.MILLISECONDS);
    }
    try {
      if (log != null) {
        follow(); // the entries applied before the close
      }
    } catch (IOException | RuntimeException e) {
      progress.fail(e);
    }
    regular.breakOff();
    letGo();
    progress.pause();
  }

  private void follow() throws IOException {
    ArchiveWriter current = open();
    boolean isUrgent = isAwaited.getAndSet(false) || isClosed();
    if (isUrgent || scheduler.nanos() - committedNanos >= intervalNanos) {
      current = copy(current);
    }
    LogPosition end = current.run().end().position();
    current.note(isUrgent);
    noted = current.noted().end().position();
    reached = end;
    Hold behind = held;
    if (behind != null) {
      behind.reached(end.index());
    }
    if (!isClosed()) {
      regular.follow();
    }
  }

  /* Returns the writer, which is a new one after a gap. */
  private ArchiveWriter copy(ArchiveWriter open) throws IOException {
    ArchiveWriter current = open;
    Instant now = scheduler.now();
    boolean isCurrent = source.isReady();
    Commit applied = source.applied();
    if (current.last().index() < applied.position().index()) {
      committedNanos = scheduler.nanos();
    }
    while (current.last().index() < applied.position().index()) {
      progress.step();
      LogReplay.Entry entry = source.entry(current.last().index() + 1);
      if (isBridge && (entry == null || RestorePlan.changesRoutes(entry))) {
        throw endBridge();
      } else if (entry == null || !isKept(entry, current)) {
        LOG.warn(
            "{}: continuous backup has a gap after log position {}: a log entry or large"
                + " value was deleted before it could be archived. Starting a new full backup in"
                + " {}",
            replica,
            current.last(),
            folder);
        current = beginAnew();
        beginnings.incrementAndGet();
      }
    }
    if (!BackupStorage.isBucket(folder)) {
      checkInPlace(current); // a write to a bucket is conditional instead
    }
    HistoryName history = HistoryName.of(source.lineage()); // a remote log finds a fork by this
    if (current.last().index() == applied.position().index()) {
      current.commit(applied.timestamp(), history);
    }
    whenKept.accept(isCurrent ? now : CommitTimes.time(current.run().end().timestamp()));
    return current;
  }

  private boolean isKept(LogReplay.Entry entry, ArchiveWriter current) throws IOException {
    return current.add(entry, this::blob, stepping(() -> isAbandoned));
  }

  private InputStream blob(Blob blob) {
    try {
      return source.open(blob);
    } catch (UnavailableException e) {
      return InputStream.nullInputStream(); // the store may no longer refer to the blob
    }
  }

  private Cancellation stepping(Cancellation cancel) {
    return () -> {
      progress.step();
      return cancel.isCancelled();
    };
  }

  private void checkInPlace(ArchiveWriter current) throws IOException {
    if (!current.isInPlace()) {
      reached = LogPosition.NONE;
      throw new IOException("files in the backup folder were deleted, truncated or replaced");
    }
  }

  /* When backups come or files go, the folder is judged again: the folder may have a new owner. */
  private ArchiveWriter open() throws IOException {
    progress.step();
    ArchiveWriter current = log;
    if (lock != null) {
      lock.check();
    }
    if (current != null) {
      if (BackupStorage.isBucket(folder) && scheduler.nanos() - polledNanos < BUCKET_POLL_NANOS) {
        return current;
      }
      polledNanos = scheduler.nanos();
      checkInPlace(current);
      if (!current.hasOtherBackups()) {
        Optional<Path> lost = current.lostFile();
        if (lost.isEmpty()) {
          return current;
        }
        LOG.warn(
            "{}: the backup file {} was deleted; the archived commits that depend on it"
                + " cannot be restored",
            replica,
            lost.get());
        reached = LogPosition.NONE;
        hasLostFile = true;
      }
      current.note(true);
      closeLog();
    }
    if (lock == null) {
      BackupStorage storage = BackupStorage.of(folder);
      storage.create(LogFile.directory(folder));
      lock = storage.lock(LogFile.directory(folder));
      polledNanos = scheduler.nanos();
    }
    if (held == null) {
      held = source.hold(); // before checking how far the log reaches
    }
    ArchiveWriter begun = begin();
    hasLostFile = false;
    failedBackups = 0;
    beginnings.incrementAndGet();
    return begun;
  }

  /* Resumes at the end of the log files if the log continues there, or takes a full backup. */
  private ArchiveWriter begin() throws IOException {
    HistoryName history = HistoryName.of(source.lineage());
    boolean readsAll = hasLostFile || !BackupStorage.isBucket(folder);
    RestorePlan plan = readsAll ? new RestorePlan(folder) : new RestorePlan(folder, history);
    FolderOwner.checkHistory(plan, source.lineage(), source.applied());
    if (LostCommits.isReached(plan, source)) {
      LostCommits.check(plan, source);
    }
    Predicate<LogRun> isOwn =
        run -> history.isNone() || run.history().isNone() || run.history().equals(history);
    Optional<ArchiveTip> tip =
        (readsAll ? ArchiveTip.read(plan, stepping(() -> isAbandoned)) : ArchiveTip.near(plan))
            .filter(found -> isOwn.test(found.run()));
    if (tip.isPresent() && goesOnAt(tip.get(), history)) {
      BackupManifest newest = plan.current().get(plan.current().size() - 1);
      regular.found(ageOf(newest.path(), scheduler));
      sinceTs = newest.timestamp();
      ArchiveWriter resumed = new ArchiveWriter(plan, tip.get(), scheduler);
      log = resumed;
      return resumed;
    }
    LogPosition applied = source.applied().position();
    if (Stream.concat(
            tip.stream().map(ArchiveTip::last),
            plan.runs().stream().filter(isOwn).map(run -> run.end().position()))
        .anyMatch(end -> Positions.isBehind(applied, end))) {
      throw new UnavailableException(
          "cannot continue the backup: replica "
              + replica
              + " has not yet caught up with the commits archived in "
              + folder,
          null);
    }
    return beginAnew();
  }

  /* Positions alone do not prove one log: a group without an id, or a copied one, has the same. */
  private boolean goesOnAt(ArchiveTip tip, HistoryName history) throws IOException {
    if (tip.lastCommand().isPresent()) {
      LogReplay.Entry kept = tip.lastCommand().get();
      if (source.holds(kept.position()) && !kept.equals(source.entry(kept.position().index()))) {
        if (!history.isNone() && history.equals(tip.run().history())) {
          throw FolderOwner.lostCommits(folder, tip.run().end());
        }
        return false;
      }
    }
    return source.holds(tip.last());
  }

  /* A replica that restarts more often than the backup interval still gets its backups. */
  private static long ageOf(Path backup, Ticker ticker) throws IOException {
    long millis = ticker.epochMillis() - Files.getLastModifiedTime(backup).toMillis();
    return TimeUnit.MILLISECONDS.toNanos(Math.max(0, millis));
  }

  private CancelledException endBridge() {
    stop();
    return new CancelledException("the log files of the old layout end here");
  }

  private ArchiveWriter beginAnew() throws IOException {
    if (isBridge) {
      throw endBridge();
    } else if (log != null) {
      log.note(true);
    }
    closeLog();
    regular.breakOff();
    progress.pause();
    CheckpointExport.Source checkpoint = source.open(this::holdInstead);
    progress.step();
    Backup backup;
    try {
      backup = BackupWriter.write(checkpoint, folder, stepping(this::isBrokenOff), scheduler);
    } catch (KvException e) {
      failedBackups += BackupStorage.isBucket(folder) && RegularBackups.isCostly(e) ? 1 : 0;
      throw e;
    }
    failedBackups = 0;
    hasBackedUp = true;
    regular.found(0);
    BackupManifest base = BackupManifest.read(backup.path());
    sinceTs = base.timestamp();
    ArchiveWriter begun = ArchiveWriter.begin(folder, base, scheduler);
    log = begun;
    return begun;
  }

  private void holdInstead(Hold later) {
    try (Hold before = held) {
      held = later;
    }
  }

  private void closeLog() throws IOException {
    try (ArchiveWriter open = log) {
      log = null;
    }
  }

  private void letGo() {
    try (BackupStorage.Lock folderLock = lock;
        ArchiveWriter writer = log;
        Hold checkpoint = held) {
      // Closed in turn.
    } catch (IOException | RuntimeException e) {
      LOG.debug("{}: closing {}", replica, folder, e);
    }
    lock = null;
    log = null;
    held = null;
  }

  private void closeWhileBucketAnswers() {
    worker.stop();
    for (int second = 0; second < CLOSE_SECONDS; second++) {
      if (worker.awaitEnd(1, TimeUnit.SECONDS)
          || progress.stall(SILENT).or(() -> regular.progress().stall(SILENT)).isPresent()) {
        return;
      }
    }
  }

  /** Asks the archiver to end soon; {@link #close} waits for the end. */
  void stop() {
    worker.stop();
  }

  /** Copies the commits that are applied by now, and cancels a full backup. Idempotent. */
  @Override
  public void close() {
    if (BackupStorage.isBucket(folder)) {
      closeWhileBucketAnswers();
    } else {
      worker.close();
    }
    isAbandoned = true;
  }
}
