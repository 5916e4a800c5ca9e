// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.format;

import io.kvorum.api.Commit;
import io.kvorum.api.LogPosition;
import io.kvorum.api.MvccStore;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.backup.format.Histories.Point;
import io.kvorum.raft.internal.backup.storage.BackupListing;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import io.kvorum.raft.internal.backup.storage.NoteFile;
import io.kvorum.raft.internal.backup.storage.ObjectStorage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Decides which backup and which log files of a folder restore a point in time. Restore, check,
 * prune and the writers all follow this plan. One thread.
 *
 * <p>Invariants: (1) a point in time is restored from the last sound backup, in the order of
 * histories and timestamps, that is not after it, and not of a later history than the one that has
 * kept the point in time. (2) Commits that end before the point in time restore it only if the
 * folder knows of no later commits.
 */
public final class RestorePlan {

  private final Path folder;
  private final List<BackupManifest> backups = new ArrayList<>();
  private final SortedMap<Path, String> damaged = new TreeMap<>();
  private final List<LogRun> runs = new ArrayList<>();
  private final List<Path> listing;
  private final Histories histories;

  // Read at the first question.
  private @Nullable LogListing files;
  private @Nullable List<LogRun> keptRuns;

  /** Reads the names and notes of a folder. */
  public RestorePlan(Path folder) throws IOException {
    this(folder, HistoryName.NONE);
  }

  /**
   * A plan for a writer. If that has a backup in the folder, the plan may lack the backups before
   * its newest one: they cannot change the owner or the newest state.
   */
  public RestorePlan(Path folder, HistoryName writer) throws IOException {
    this.folder = folder;
    NoteFile end = LogRun.file(folder); // first: a writer notes it last
    try {
      runs.addAll(end.read(LogRun::decode));
    } catch (StoreCorruptException e) {
      damaged.put(end.path(), String.valueOf(e.getMessage()));
    }
    Map<Path, UnavailableException> denied = new TreeMap<>();
    List<Assignment> assignments = Assignment.read(folder);
    boolean mayStop =
        !writer.isNone()
            && (assignments.isEmpty()
                || assignments.get(assignments.size() - 1).history().equals(writer.id()));
    listing = listing(folder);
    for (Path path : listing) {
      try {
        BackupManifest backup = BackupManifest.read(path);
        backups.add(backup);
        if (mayStop && backup.history().equals(writer)) {
          break;
        }
      } catch (StoreCorruptException e) {
        if (!BackupListing.isEmptyPrefix(path)) {
          damaged.put(path, String.valueOf(e.getMessage()));
        }
      } catch (UnavailableException e) {
        if (!ObjectStorage.isDenied(e)) {
          throw e;
        }
        denied.put(path, e);
      }
    }
    backups.sort(
        Comparator.comparingLong((BackupManifest backup) -> backup.history().beginTs())
            .thenComparingLong(BackupManifest::timestamp)
            .thenComparing(BackupManifest::position, Positions.ORDER));
    histories = new Histories(backups, runs, assignments);
    denied.forEach(this::passOver);
  }

  /** The {@link BackupListing#names} of a folder, the highest position first. */
  public static List<Path> listing(Path folder) throws IOException {
    return BackupListing.names(folder).stream()
        .sorted(Comparator.comparing(RestorePlan::position, Positions.ORDER.reversed()))
        .toList();
  }

  /** The position of a backup, by its name. */
  public static LogPosition position(Path backup) {
    return CheckpointExport.position(backup).orElseThrow();
  }

  /** The {@link #listing(Path)} from which this plan was made. */
  public List<Path> listing() {
    return listing;
  }

  /* The newest backup is never passed over: it tells the owner, and the keys may be wrong. */
  private void passOver(Path backup, UnavailableException why) {
    LogPosition position = position(backup);
    boolean isOld =
        histories.isSetAside(position)
            || current().stream()
                .anyMatch(other -> Positions.ORDER.compare(other.position(), position) > 0);
    if (!isOld || !ObjectStorage.isDenied(why)) {
      throw why;
    }
    damaged.put(backup, String.valueOf(why.getMessage()));
  }

  public Histories histories() {
    return histories;
  }

  /** The {@link #backups} that are not set aside. */
  public List<BackupManifest> current() {
    return backups.stream().filter(backup -> !histories.isSetAside(backup.position())).toList();
  }

  public Path folder() {
    return folder;
  }

  /** The backups that are not known to be damaged, the oldest first. */
  public List<BackupManifest> backups() {
    return List.copyOf(backups);
  }

  /** The backups and notes that are known to be damaged or denied, each with the reason. */
  public SortedMap<Path, String> damaged() {
    return damaged;
  }

  /** The runs as they are noted. */
  public List<LogRun> runs() {
    return runs;
  }

  /** The only run that a writer may have continued beyond its noted end. */
  public Optional<LogRun> lastRun() {
    return runs.stream().reduce((earlier, later) -> later);
  }

  /** The runs with the files that follow the noted end; the last timestamp is then an estimate. */
  public List<LogRun> keptRuns() throws IOException {
    if (keptRuns == null) {
      List<LogRun> kept = new ArrayList<>(runs);
      if (!kept.isEmpty()) {
        LogRun last = kept.remove(kept.size() - 1);
        Commit end = follow(last.end(), (file, entry) -> true);
        kept.add(new LogRun(last.begin(), end, last.history()));
      }
      keptRuns = kept;
    }
    return keptRuns;
  }

  /** The last commit that is kept and not set aside, as in {@link #keptRuns}. */
  public Optional<Point> newest() throws IOException {
    return Stream.concat(
            backups.stream().map(backup -> new Point(backup.history(), backup.backup().last())),
            keptRuns().stream().map(run -> new Point(run.history(), run.end())))
        .filter(point -> !histories.isSetAside(point.commit().position()))
        .max(Comparator.comparing(point -> point.commit().position(), Positions.ORDER));
  }

  /** Reads on through the files that begin exactly where the one before ends. Lists nothing. */
  public Commit follow(Commit from, LogFile.Visitor visitor) throws IOException {
    AtomicLong timestamp = new AtomicLong(from.timestamp());
    LogPosition last = from.position();
    while (true) {
      LogFile file = LogFile.at(folder, last);
      try {
        last =
            file.read(
                    (same, entry) -> {
                      timestamp.set(estimate(timestamp.get(), entry));
                      return visitor.visit(file, entry);
                    })
                .last();
      } catch (NoSuchFileException e) {
        // The files end here.
      }
      if (last.equals(file.begin())) {
        return new Commit(timestamp.get(), last);
      }
    }
  }

  /*
   * The timestamp after an entry. It may be some ticks high: a refused request takes none. It is too
   * low while a leader whose clock is behind commits above the ceiling of an earlier leader.
   */
  private static long estimate(long before, LogReplay.Entry entry) {
    long ts = before;
    ByteString bytes = entry.command();
    if (bytes != null) {
      Command command = Commands.decode(bytes);
      for (Request request : command.requests()) {
        long atLeast = request instanceof Request.Clock clock ? clock.atLeast() : 0;
        ts = Math.max(ts + 1, Math.max(atLeast, command.clockHint()));
      }
    }
    return ts;
  }

  /** Whether an entry replaces the catalog of routes. */
  public static boolean changesRoutes(LogReplay.Entry entry) {
    ByteString bytes = entry.command();
    return bytes != null
        && Commands.decode(bytes).requests().stream()
            .map(Request::unnumbered)
            .anyMatch(request -> request instanceof Request.Routes routes && !routes.placement());
  }

  public LogListing files() throws IOException {
    if (files == null) {
      files = new LogListing(folder);
    }
    return files;
  }

  /** Checks a backup. If it is damaged, or old and denied, the plan goes on without it. */
  public boolean passes(BackupManifest backup, Consumer<BackupManifest> check) {
    try {
      check.accept(backup);
      return true;
    } catch (StoreCorruptException e) {
      damaged.put(backup.path(), String.valueOf(e.getMessage()));
    } catch (UnavailableException e) {
      passOver(backup.path(), e);
    }
    backups.remove(backup);
    return false;
  }

  /** The backup from which a point in time is restored, among those that pass a check. */
  public Optional<BackupManifest> base(long ts, Consumer<BackupManifest> check) throws IOException {
    Optional<HistoryName> keeper = ts == MvccStore.LATEST ? Optional.empty() : keptBy(ts);
    List<BackupManifest> candidates = keeper.map(this::upTo).orElseGet(this::current);
    for (int i = candidates.size() - 1; i >= 0; i--) {
      BackupManifest backup = candidates.get(i);
      if (backup.timestamp() <= ts && passes(backup, check)) {
        return Optional.of(backup);
      }
    }
    return Optional.empty();
  }

  private List<BackupManifest> upTo(HistoryName last) {
    return backups.stream().filter(backup -> backup.history().beginTs() <= last.beginTs()).toList();
  }

  /**
   * The history that has kept a point in time; empty for a point in time after all that is kept.
   * One history keeps commits at a time. Runs overlap only because a new owner's first backup has
   * the timestamp of its last commit, which may be old; so the run that ends first has the commits
   * of that time. A backup has its own timestamp unless a kept commit of another history has it
   * too: the backup can still be restored by its path, and the commit in no other way.
   */
  public Optional<HistoryName> keptBy(long ts) throws IOException {
    Optional<HistoryName> ofBackup =
        backups.stream()
            .filter(backup -> CommitTimes.names(ts, backup.timestamp()))
            .map(BackupManifest::history)
            .reduce((earlier, later) -> later);
    Optional<HistoryName> ofRun =
        keptRuns().stream()
            .filter(run -> mayCover(run, ts))
            .min(Comparator.comparingLong(run -> run.end().timestamp()))
            .map(LogRun::history);
    boolean isContested = ofBackup.isPresent() && ofRun.isPresent() && !ofBackup.equals(ofRun);
    return isContested && hasCommit(ofRun.get(), ts) ? ofRun : ofBackup.or(() -> ofRun);
  }

  private boolean hasCommit(HistoryName history, long ts) throws IOException {
    long millis = LogTime.millisOf(ts);
    Optional<BackupManifest> base =
        upTo(history).stream()
            .filter(backup -> backup.timestamp() <= ts)
            .reduce((earlier, later) -> later);
    if (base.isEmpty()) {
      return false;
    }
    AtomicLong reached = new AtomicLong(base.get().timestamp());
    Walk _ =
        walk(
            base.get(),
            (file, entry) -> {
              long next = estimate(reached.get(), entry);
              if (LogTime.millisOf(next) <= millis) {
                reached.set(next);
              }
              return LogTime.millisOf(next) <= millis;
            });
    return LogTime.millisOf(reached.get()) == millis
        && (reached.get() >= ts || CommitTimes.names(ts, reached.get()));
  }

  private boolean mayCover(LogRun run, long ts) {
    long end = run.end().timestamp();
    return (ts <= end || CommitTimes.names(ts, end))
        && backups.stream()
            .noneMatch(backup -> backup.position().equals(run.begin()) && backup.timestamp() > ts);
  }

  /** Visits the archived entries after a backup, until they end or the visitor refuses one. */
  public Walk walk(BackupManifest base, LogFile.Visitor visitor) throws IOException {
    try (Stage stage = Stage.begin("reading the log", "entries", Stage.UNKNOWN)) {
      Walk walk =
          new Walk(
              base,
              files(),
              (file, entry) -> {
                stage.advance(1);
                return visitor.visit(file, entry);
              });
      walk.run();
      return walk;
    }
  }

  /** The way from a backup through the log files. */
  public final class Walk {

    private final BackupManifest base;
    private final LogListing listed;
    private final LogFile.Visitor visitor;
    private final NavigableSet<Long> routeChanges = new TreeSet<>();
    private LogPosition position;
    private long timestamp;
    private boolean isStopped;
    private Path lastRead;
    private @Nullable String damage;
    private boolean isEndUnknown;

    private Walk(BackupManifest base, LogListing listed, LogFile.Visitor visitor) {
      this.base = base;
      this.listed = listed;
      this.visitor = visitor;
      this.position = base.position();
      this.timestamp = base.timestamp();
      this.lastRead = base.path();
    }

    private void run() throws IOException {
      try (BackupStorage.Reader reader = BackupStorage.of(folder).reader()) {
        Optional<LogFile> next = listed.after(position);
        while (next.isPresent() && !isStopped) {
          LogFile file = next.get();
          Stream<Path> later = listed.above(file.begin()).map(LogFile::path);
          judge(file, file.read(reader.open(file.path(), later), this::visit));
          next =
              listed
                  .after(position)
                  .filter(other -> LogFile.ORDER.compare(other, file) > 0)
                  .or(() -> unlisted(file));
        }
      }
      if (isStopped) {
        damage = null;
      } else if (damage == null && isCutShort()) {
        damage =
            ends()
                + ", but later commits were kept: it was cut, or "
                + LogFile.at(folder, position).path()
                + " is lost";
      }
    }

    /* A listing is no snapshot: it may have a new file, and lack the one before. */
    private Optional<LogFile> unlisted(LogFile last) {
      return Optional.of(LogFile.at(folder, position))
          .filter(file -> !isStopped && !file.equals(last))
          .filter(file -> listed.above(position).findFirst().isPresent())
          .filter(file -> Files.exists(file.path()));
    }

    private boolean visit(LogFile file, LogReplay.Entry entry) throws IOException {
      if (entry.position().index() <= position.index()) {
        return Positions.leadsTo(entry.position(), position);
      }
      isStopped = !visitor.visit(file, entry);
      if (!isStopped) {
        position = entry.position();
        timestamp = timestampAfter(entry);
        lastRead = file.path();
        if (changesRoutes(entry)) {
          routeChanges.add(timestamp);
        }
      }
      return !isStopped;
    }

    /* Exact at a noted end. */
    private long timestampAfter(LogReplay.Entry entry) {
      for (LogRun run : runs) {
        if (run.end().position().equals(entry.position())) {
          return run.end().timestamp();
        }
      }
      return estimate(timestamp, entry);
    }

    /* Behind a noted end, a power loss may have left any bytes. */
    private void judge(LogFile file, LogFile.End end) {
      boolean isNoted =
          end.version() != 1
              && runs.stream().anyMatch(run -> Positions.leadsTo(run.begin(), file.begin()));
      isEndUnknown = !isNoted && end.version() > 1 && end.last().equals(position);
      damage =
          end.isDamaged() && (!isNoted || isCutShort())
              ? ends() + ": the log file " + file.path() + " is damaged at offset " + end.bytes()
              : null;
    }

    private boolean isCutShort() {
      return runs.stream().anyMatch(run -> run.goesOnAfter(position));
    }

    /** The last entry that was taken. */
    public Commit end() {
      return new Commit(timestamp, position);
    }

    /** The estimated timestamps of the entries that have replaced the routes. */
    public NavigableSet<Long> routeChanges() {
      return routeChanges;
    }

    /** Whether the visitor has refused an entry. */
    public boolean isStopped() {
      return isStopped;
    }

    /** Says where the walk has ended, for a message. */
    public String ends() {
      return lastRead + " ends at " + CommitTimes.describe(timestamp);
    }

    /** The reason why the walk has ended before the last commit that was archived. */
    public Optional<String> damage() {
      return Optional.ofNullable(damage);
    }

    /** The reason why the end of the walk is not the newest state of the folder; empty if it is. */
    public Optional<String> gap() {
      return damage()
          .or(() ->
              later()
                  .map(path ->
                      ends()
                          + ", and "
                          + path
                          + " is of a later time: the commits in between are missing"))
          .or(() ->
              isEndUnknown
                  ? Optional.of(
                      ends()
                          + ", and later commits may be lost: "
                          + LogRun.file(folder).path()
                          + " is missing or damaged")
                  : Optional.empty());
    }

    private Optional<Path> later() {
      NavigableMap<LogPosition, Path> known = new TreeMap<>(Positions.ORDER);
      runs.forEach(run -> known.put(run.end().position(), LogRun.file(folder).path()));
      listed.above(position).findFirst().ifPresent(file -> known.put(file.begin(), file.path()));
      damaged
          .keySet()
          .forEach(path -> CheckpointExport.position(path).ifPresent(at -> known.put(at, path)));
      known.keySet().removeIf(histories::isSetAside);
      return backups.stream()
          .skip(backups.indexOf(base) + 1L)
          .filter(backup -> !histories.isSetAside(backup.position()))
          .map(BackupManifest::path)
          .findFirst()
          .or(() -> Optional.ofNullable(known.higherEntry(position)).map(Map.Entry::getValue));
    }
  }
}
