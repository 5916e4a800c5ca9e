// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.format;

import io.kvorum.api.Commit;
import io.kvorum.api.LogPosition;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The histories of a folder, and which of them owns it. A history that began after the owner is
 * <i>set aside</i>: its commits restore, but it has no part in the newest state. Immutable.
 */
public final class Histories {

  /** A backup, or the end of a run. */
  public record Point(HistoryName history, Commit commit) {}

  private final List<Point> points = new ArrayList<>(); // by history, then by time
  private final List<Assignment> assignments;
  private final Optional<Point> owner;
  private final long firstTermAside;

  Histories(List<BackupManifest> backups, List<LogRun> runs, List<Assignment> noted) {
    backups.forEach(note -> points.add(new Point(note.history(), note.backup().last())));
    runs.forEach(run -> points.add(new Point(run.history(), run.end())));
    points.sort(
        Comparator.comparingLong((Point point) -> point.history().beginTs())
            .thenComparingLong(point -> point.commit().timestamp()));
    assignments = noted.stream().filter(each -> each.newestTs() >= newestTs()).toList();
    owner =
        assignments.stream()
            .flatMap(each -> last(each.history()).stream())
            .reduce((earlier, later) -> later)
            .or(() -> points.stream().reduce((earlier, later) -> later));
    long ownerTs = owner.map(point -> point.history().beginTs()).orElse(0L);
    firstTermAside =
        Stream.concat(
                points.stream()
                    .filter(point -> point.history().beginTs() > ownerTs)
                    .map(point -> point.commit().position()),
                runs.stream().filter(run -> run.history().beginTs() > ownerTs).map(LogRun::begin))
            .mapToLong(LogPosition::term)
            .min()
            .orElse(Long.MAX_VALUE);
  }

  public List<Point> points() {
    return List.copyOf(points);
  }

  /** The last point of the owner; empty in an empty folder. */
  public Optional<Point> owner() {
    return owner;
  }

  /** The last point of a history. */
  public Optional<Point> last(UUID history) {
    return points.stream()
        .filter(point -> point.history().id().equals(history))
        .reduce((earlier, later) -> later);
  }

  public boolean isSetAside(LogPosition position) {
    return position.term() >= firstTermAside;
  }

  /** Whether the last assignment names this history. */
  public boolean isAssignedTo(HistoryName history) {
    return !assignments.isEmpty()
        && assignments.get(assignments.size() - 1).history().equals(history.id());
  }

  /** The lines that give the folder to a history. The owner stays until that one has a backup. */
  public List<Assignment> assignedTo(UUID history) {
    return Stream.concat(owner.stream().map(point -> point.history().id()), Stream.of(history))
        .map(id -> new Assignment(id, newestTs()))
        .toList();
  }

  private long newestTs() {
    return points.isEmpty() ? 0 : points.get(points.size() - 1).history().beginTs();
  }
}
