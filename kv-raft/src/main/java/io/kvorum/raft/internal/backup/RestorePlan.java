// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.api.Commit;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Decides which backup and which log files of a folder restore a moment. Restore, check, prune and
 * the writers all follow this plan. One thread.
 *
 * <p>Invariants: (1) a moment is restored from the last sound backup, in the order of histories and
 * timestamps, that is not after it, and not of a later history than the one that has kept the
 * moment. (2) Commits that end before the moment restore it only if the folder knows of no later
 * commits.
 */
final class RestorePlan {

  private final Path folder;
  private final List<BackupManifest> backups = new ArrayList<>();
  private final SortedMap<Path, String> damaged = new TreeMap<>();
  private final List<LogRun> runs = new ArrayList<>();
  private final List<LogFile> files;
  private final Histories histories;

  /** Reads the names and notes of a folder. The end comes first: a writer notes it last. */
  RestorePlan(Path folder) throws IOException {
    this.folder = folder;
    NoteFile end = LogRun.file(folder);
    try {
      runs.addAll(end.read(LogRun::decode));
    } catch (StoreCorruptException e) {
      damaged.put(end.path(), String.valueOf(e.getMessage()));
    }
    Map<Path, UnavailableException> denied = new TreeMap<>();
    for (Path path : CheckpointExport.copies(folder)) {
      try {
        backups.add(BackupManifest.read(path));
      } catch (StoreCorruptException e) {
        damaged.put(path, String.valueOf(e.getMessage()));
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
    files = LogFile.in(folder);
    histories = new Histories(backups, runs, Assignment.read(folder));
    denied.forEach(this::passOver);
  }

  /* The newest backup is never passed over: it tells the owner, and the keys may be wrong. */
  private void passOver(Path backup, UnavailableException why) {
    LogPosition position = CheckpointExport.position(backup).orElseThrow();
    boolean isOld =
        histories.isSetAside(position)
            || current().stream()
                .anyMatch(other -> Positions.ORDER.compare(other.position(), position) > 0);
    if (!isOld || !ObjectStorage.isDenied(why)) {
      throw why;
    }
    damaged.put(backup, String.valueOf(why.getMessage()));
  }

  Histories histories() {
    return histories;
  }

  /** The {@link #backups} that are not set aside. */
  List<BackupManifest> current() {
    return backups.stream().filter(backup -> !histories.isSetAside(backup.position())).toList();
  }

  Path folder() {
    return folder;
  }

  /** The backups that are not known to be damaged, the oldest first. */
  List<BackupManifest> backups() {
    return List.copyOf(backups);
  }

  /** The backups and notes that are known to be damaged or denied, each with the reason. */
  SortedMap<Path, String> damaged() {
    return damaged;
  }

  List<LogRun> runs() {
    return runs;
  }

  List<LogFile> files() {
    return files;
  }

  /** Checks a backup. If it is damaged, or old and denied, the plan goes on without it. */
  boolean passes(BackupManifest backup, Consumer<BackupManifest> check) {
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

  /** The backup from which a moment is restored, among those that pass a check. */
  Optional<BackupManifest> base(long ts, Consumer<BackupManifest> check) {
    List<BackupManifest> candidates =
        keptBy(ts)
            .map(
                keeper ->
                    backups.stream()
                        .filter(backup -> backup.history().beginTs() <= keeper.beginTs())
                        .toList())
            .orElseGet(this::current);
    for (int i = candidates.size() - 1; i >= 0; i--) {
      BackupManifest backup = candidates.get(i);
      if (backup.timestamp() <= ts && passes(backup, check)) {
        return Optional.of(backup);
      }
    }
    return Optional.empty();
  }

  /**
   * The history that has kept a moment; empty for a moment after all that is kept. One history
   * keeps commits at a time. Runs overlap only because a new owner's first backup has the timestamp
   * of its last commit, which may be old; so the run that ends first has the commits of that time.
   */
  Optional<HistoryName> keptBy(long ts) {
    return backups.stream()
        .filter(backup -> CommitTimes.names(ts, backup.timestamp()))
        .map(BackupManifest::history)
        .reduce((earlier, later) -> later)
        .or(
            () ->
                runs.stream()
                    .filter(run -> mayCover(run, ts))
                    .min(Comparator.comparingLong(run -> run.end().timestamp()))
                    .map(LogRun::history));
  }

  private boolean mayCover(LogRun run, long ts) {
    long end = run.end().timestamp();
    return (ts <= end || CommitTimes.names(ts, end))
        && backups.stream()
            .noneMatch(backup -> backup.position().equals(run.begin()) && backup.timestamp() > ts);
  }

  /** The only file in which the entry after a position can be. */
  Optional<LogFile> fileAfter(LogPosition position) {
    int found = Collections.binarySearch(files, LogFile.at(folder, position), LogFile.ORDER);
    for (int i = found < 0 ? -found - 2 : found; i >= 0; i--) {
      if (Positions.leadsTo(files.get(i).begin(), position)) {
        return Optional.of(files.get(i));
      }
    }
    return Optional.empty();
  }

  /** Visits the archived entries after a backup, until they end or the visitor refuses one. */
  Walk walk(BackupManifest base, LogFile.Visitor visitor) throws IOException {
    Walk walk = new Walk(base, visitor);
    walk.run();
    return walk;
  }

  /** The way from a backup through the log files. */
  final class Walk {

    private final BackupManifest base;
    private final LogFile.Visitor visitor;
    private LogPosition position;
    private long timestamp;
    private boolean isStopped;
    private Path lastRead;
    private @Nullable String damage;
    private boolean isEndUnknown;

    private Walk(BackupManifest base, LogFile.Visitor visitor) {
      this.base = base;
      this.visitor = visitor;
      this.position = base.position();
      this.timestamp = base.timestamp();
      this.lastRead = base.path();
    }

    private void run() throws IOException {
      Optional<LogFile> next = fileAfter(position);
      while (next.isPresent() && !isStopped) {
        LogFile file = next.get();
        judge(file, file.read(this::visit));
        next = fileAfter(position).filter(other -> !other.equals(file));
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

    private boolean visit(LogFile file, LogReplay.Entry entry) throws IOException {
      if (entry.position().index() <= position.index()) {
        return Positions.leadsTo(entry.position(), position);
      }
      isStopped = !visitor.visit(file, entry);
      if (!isStopped) {
        position = entry.position();
        timestamp = timestampAfter(entry);
        lastRead = file.path();
      }
      return !isStopped;
    }

    /*
     * Exact at a noted end. Elsewhere the result may be some ticks high: a refused request takes
     * none. The result is too low while a leader whose clock is behind commits above the ceiling of
     * an earlier leader.
     */
    private long timestampAfter(LogReplay.Entry entry) {
      long ts = timestamp;
      ByteString bytes = entry.command();
      if (bytes != null) {
        Command command = Commands.decode(bytes);
        for (Request request : command.requests()) {
          long atLeast = request instanceof Request.Clock clock ? clock.atLeast() : 0;
          ts = Math.max(ts + 1, Math.max(atLeast, command.clockHint()));
        }
      }
      for (LogRun run : runs) {
        if (run.end().position().equals(entry.position())) {
          return run.end().timestamp();
        }
      }
      return ts;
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
    Commit end() {
      return new Commit(timestamp, position);
    }

    /** Whether the visitor has refused an entry. */
    boolean isStopped() {
      return isStopped;
    }

    /** Says where the walk has ended, for a message. */
    String ends() {
      return lastRead + " ends at " + CommitTimes.describe(timestamp);
    }

    /** The reason why the walk has ended before the last commit that was archived. */
    Optional<String> damage() {
      return Optional.ofNullable(damage);
    }

    /** The reason why the end of the walk is not the newest state of the folder; empty if it is. */
    Optional<String> gap() {
      return damage()
          .or(
              () ->
                  later()
                      .map(
                          path ->
                              ends()
                                  + ", and "
                                  + path
                                  + " is of a later time: the commits in between are missing"))
          .or(
              () ->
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
      files.forEach(file -> known.put(file.begin(), file.path()));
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
