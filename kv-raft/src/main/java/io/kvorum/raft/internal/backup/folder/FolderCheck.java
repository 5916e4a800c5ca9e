// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.folder;

import io.kvorum.api.Commit;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.backup.BackupReport;
import io.kvorum.raft.backup.BackupReport.Span;
import io.kvorum.raft.internal.backup.format.BackupBlobs;
import io.kvorum.raft.internal.backup.format.BackupManifest;
import io.kvorum.raft.internal.backup.format.CommitTimes;
import io.kvorum.raft.internal.backup.format.Histories;
import io.kvorum.raft.internal.backup.format.HistoryName;
import io.kvorum.raft.internal.backup.format.LogFile;
import io.kvorum.raft.internal.backup.format.Positions;
import io.kvorum.raft.internal.backup.format.RestorePlan;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.backup.format.RestorePoints;
import io.kvorum.raft.internal.backup.format.Stage;
import io.kvorum.raft.internal.backup.storage.ObjectStorage;
import io.kvorum.store.check.StoreCheck;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Reads everything that a restore from a folder could read. One use. */
public final class FolderCheck {

  private static final long NEAR_MILLIS = TimeUnit.MINUTES.toMillis(2);

  private final Map<Path, StoreCheck.Report> results = new LinkedHashMap<>();
  private final List<String> warnings = new ArrayList<>();
  private final Map<Path, List<Span>> groups = new HashMap<>();
  private final NavigableSet<Long> routeChanges = new TreeSet<>();

  public BackupReport run(Path dir) throws IOException {
    List<Span> spans;
    if (RestorePoint.areIn(dir)) {
      spans = new ArrayList<>(RestorePoints.hasEarlierBackups(dir) ? group(dir) : List.of());
      spans.addAll(allGroups(dir));
      spans = merged(spans);
    } else if (BackupManifest.isBackup(dir)) {
      spans = single(dir);
    } else {
      spans = group(dir);
    }
    return new BackupReport(results, spans, warnings);
  }

  private List<Span> single(Path dir) {
    try {
      BackupManifest backup = BackupManifest.read(dir);
      check(backup);
      return List.of(new Span(backup.timestamp(), backup.timestamp()));
    } catch (StoreCorruptException e) {
      problem(dir, String.valueOf(e.getMessage()));
      return List.of();
    }
  }

  private void check(BackupManifest backup) {
    results.put(backup.path(), backup.check());
    if (!backup.lostKeys().isEmpty()) {
      warnings.add(backup.path() + " " + BackupBlobs.lacking(backup.lostKeys()));
    }
  }

  private List<Span> group(Path folder) throws IOException {
    RestorePlan plan = new RestorePlan(folder);
    List<BackupManifest> backups = new ArrayList<>();
    try (Stage stage = Stage.begin("checking", "backups", plan.backups().size())) {
      for (BackupManifest backup : plan.backups()) {
        if (plan.passes(backup, this::check)) {
          backups.add(backup);
        }
        stage.advance(1);
      }
    }
    plan.damaged().forEach(this::problem);
    if (backups.isEmpty() && plan.damaged().isEmpty()) {
      problem(folder, "the backups of this group are missing");
    }
    List<Span> spans = new ArrayList<>();
    boolean isJoined = false;
    for (int i = 0; i < backups.size(); i++) {
      BackupManifest base = backups.get(i);
      BackupManifest next = i + 1 < backups.size() ? backups.get(i + 1) : null;
      Commit end = commits(plan, base, next);
      boolean reachesNext = next != null && end.position().equals(next.position());
      long last =
          next != null && (reachesNext || next.history().equals(base.history()))
              ? Math.min(end.timestamp(), next.timestamp())
              : end.timestamp();
      add(spans, base.timestamp(), Math.max(base.timestamp(), last), isJoined);
      isJoined = reachesNext;
    }
    spans.sort(Comparator.comparingLong(Span::first));
    warnOfRival(plan);
    return spans;
  }

  /* Releases before 0.5 let any restored copy take a folder. */
  private void warnOfRival(RestorePlan plan) {
    Histories histories = plan.histories();
    HistoryName owner = histories.owner().map(Histories.Point::history).orElse(HistoryName.NONE);
    histories.points().stream()
        .filter(point -> point.history().beginTs() < owner.beginTs())
        .filter(point -> point.commit().timestamp() > owner.beginTs())
        .map(Histories.Point::history)
        .filter(history -> !history.isNone())
        .distinct()
        .forEach(history ->
            warnings.add(
                "the newest state in "
                    + plan.folder()
                    + " is that of a copy from "
                    + CommitTimes.time(owner.beginTs())
                    + ", and lacks later commits of history "
                    + history.id()
                    + "; kv backups assign gives the folder back"));
  }

  /* Checks the commits from one backup to the next. A gap before that is no damage, unless its
   * commits were archived. */
  private Commit commits(RestorePlan plan, BackupManifest base, @Nullable BackupManifest next)
      throws IOException {
    RestorePlan.Walk walk;
    try {
      walk =
          plan.walk(
              base,
              (file, entry) ->
                  (next == null || !Positions.isBehind(next.position(), entry.position()))
                      && hasBlobs(file, entry));
    } catch (UnavailableException e) {
      if (next == null || !ObjectStorage.isDenied(e)) {
        throw e;
      }
      problem(plan.folder(), String.valueOf(e.getMessage())); // later times do not need that file
      return base.backup().last();
    }
    boolean isLast =
        next == null
            || (plan.histories().isSetAside(next.position())
                && !plan.histories().isSetAside(base.position()));
    if (isLast && !walk.isStopped()) {
      walk.gap().ifPresent(gap -> problem(plan.folder(), gap));
    } else {
      walk.damage().ifPresent(damage -> problem(plan.folder(), damage));
    }
    routeChanges.addAll(walk.routeChanges());
    return walk.end();
  }

  private boolean hasBlobs(LogFile file, LogReplay.Entry entry) throws IOException {
    try {
      for (Blob blob : BackupBlobs.wanted(entry)) {
        var _ = BackupBlobs.read(blob, List.of(BackupBlobs.directory(file)));
      }
      return true;
    } catch (StoreCorruptException e) {
      problem(file.path(), String.valueOf(e.getMessage()));
      return false;
    }
  }

  private List<Span> allGroups(Path folder) throws IOException {
    RestorePoints restorePoints = new RestorePoints(folder);
    restorePoints.damage().forEach(damage -> problem(folder, damage));
    if (restorePoints.all().isEmpty()) {
      problem(folder, RestorePoints.file(folder) + " lists no restore point");
    }
    if (!restorePoints.omitted().isEmpty()) {
      warnings.add(
          folder + " does not hold these groups of the keeper's node: " + restorePoints.omitted());
    }
    List<RestorePoint> points = restorePoints.all();
    Path first = RestorePoint.ofFirst(folder);
    List<Span> spans = new ArrayList<>();
    long joinsUpTo = -1;
    for (int i = 0; i < points.size(); i++) {
      RestorePoint point = points.get(i);
      RestorePoint next = i + 1 < points.size() ? points.get(i + 1) : null;
      boolean hasFirst = covers(first, spans(first), point.firstTs(), next == null);
      boolean hasOthers = true;
      for (String name : point.groups()) {
        hasOthers &= covers(folder, name, point, next == null);
      }
      boolean isCut = !point.isInOneGroup() && hasFirst && hasOthers;
      if (isCut) {
        add(spans, point.ts(), point.ts(), point.ts() <= joinsUpTo);
      } else if (point.isInOneGroup() && hasOthers) {
        long from = i == 0 && point.groups().isEmpty() ? 0 : point.ts();
        addCommits(spans, spans(first), from, until(point, next, spans(first)));
      }
      joinsUpTo = isCut ? LogTime.after(point.ts(), NEAR_MILLIS) : -1;
    }
    List<Span> all = merged(spans);
    if (!points.isEmpty()) {
      points.getLast().behind().forEach(name -> tellBehind(folder, name, points.getLast()));
      points.getLast().apart().forEach(name -> warnOfGaps(folder, name, all));
    }
    return all;
  }

  private List<Span> spans(Path group) throws IOException {
    List<Span> own = groups.get(group);
    if (own == null) {
      own = group(group);
      groups.put(group, own);
    }
    return own;
  }

  /* How far the commits of the first group restore by themselves, after a point in one group. */
  private long until(RestorePoint point, @Nullable RestorePoint next, List<Span> ofFirst) {
    if (next != null && next.isInOneGroup()) {
      return Math.max(point.ts(), next.ts());
    }
    long end =
        ofFirst.stream()
            .filter(span -> span.first() <= point.ts())
            .mapToLong(Span::last)
            .max()
            .orElse(0);
    return point.inOneGroupUntil(routeChanges, next == null ? end : Math.min(end, next.ts()));
  }

  private static void addCommits(List<Span> spans, List<Span> ofFirst, long from, long to) {
    ofFirst.stream()
        .filter(span -> span.first() <= to && from <= span.last())
        .forEach(
            span -> spans.add(new Span(Math.max(from, span.first()), Math.min(to, span.last()))));
  }

  private static List<Span> merged(List<Span> spans) {
    List<Span> merged = new ArrayList<>();
    for (Span span : spans.stream().sorted(Comparator.comparingLong(Span::first)).toList()) {
      long end = merged.isEmpty() ? -1 : merged.getLast().last();
      add(merged, span.first(), Math.max(end, span.last()), span.first() <= end);
    }
    return merged;
  }

  private void tellBehind(Path folder, String name, RestorePoint point) {
    Path group = RestorePoint.of(folder, name);
    List<Span> own = groups.getOrDefault(group, List.of());
    problem(
        group,
        "group "
            + name
            + " is behind, and may lack acknowledged writes: "
            + (point.behind().contains(RestorePoint.FIRST)
                ? "the backup was taken without a majority"
                : "it could not be backed up")
            + (own.isEmpty()
                ? ", and a restore leaves it out"
                : ", and its commits end at " + CommitTimes.describe(own.getLast().last())));
  }

  private void warnOfGaps(Path folder, String name, List<Span> ofStore) {
    List<Span> own = merged(groups.getOrDefault(RestorePoint.of(folder, name), List.of()));
    for (int i = 1; i < own.size(); i++) {
      long from = own.get(i - 1).last();
      long to = own.get(i).first();
      if (ofStore.stream()
          .anyMatch(span -> Math.max(span.first(), from) < Math.min(span.last(), to))) {
        warnings.add(
            "group " + name + " is behind in a restore to a time from " + new Span(from, to));
      }
    }
  }

  /* A group without routes that was behind needs only an earlier state. */
  private boolean covers(Path folder, String name, RestorePoint point, boolean isNewest)
      throws IOException {
    Path group = RestorePoint.of(folder, name);
    List<Span> own = spans(group);
    boolean isBehind = point.apart().contains(name) && point.behind().contains(name);
    return (isBehind && own.stream().anyMatch(span -> span.first() <= point.ts()))
        || covers(group, own, point.ts(), isNewest);
  }

  /* A restore point from before the oldest backup was given up with the backups that were
   * deleted. */
  private boolean covers(Path group, List<Span> spans, long ts, boolean isNewest) {
    if (spans.stream().anyMatch(span -> span.first() <= ts && ts <= span.last())) {
      return true;
    }
    boolean isGivenUp = !isNewest && spans.stream().allMatch(span -> ts < span.first());
    if (!isGivenUp && !results.containsKey(group)) {
      problem(group, "the restore point at " + CommitTimes.describe(ts) + " is missing");
    }
    return false;
  }

  private static void add(List<Span> spans, long first, long last, boolean isJoined) {
    spans.add(new Span(isJoined ? spans.remove(spans.size() - 1).first() : first, last));
  }

  private void problem(Path path, String problem) {
    Set<String> all = new LinkedHashSet<>();
    Optional.ofNullable(results.get(path)).ifPresent(old -> all.addAll(old.problems()));
    all.add(problem);
    results.put(path, new StoreCheck.Report(0, 0, List.copyOf(all)));
  }
}
