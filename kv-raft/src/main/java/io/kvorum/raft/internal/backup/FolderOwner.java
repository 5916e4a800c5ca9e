// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.LogPosition;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.fsm.interpret.LogTime;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Decides whether a group may write into a backup folder. The package gives the rules. */
final class FolderOwner {

  private FolderOwner() {}

  /**
   * Refuses a folder that holds something else than backups of this kind.
   *
   * @param ofAll whether the backups are of all groups of a store, or of one group
   * @throws InvalidArgumentException naming the folder
   */
  static void checkKind(Path folder, boolean ofAll) {
    checkNoDataDirectory(folder);
    if (!ofAll && RestorePoint.areIn(folder)) {
      throw refusal(folder, "holds backups of all groups of a store");
    } else if (ofAll && !RestorePoint.areIn(folder) && Folders.holdsBackups(folder)) {
      throw refusal(folder, "holds backups of one group");
    }
  }

  static void checkNoDataDirectory(Path folder) {
    if (Files.exists(folder.resolve("IDENTITY"))) {
      throw refusal(folder, "is a replica's data directory");
    }
  }

  /** As {@link #checkKind}, but leaves a bucket to the archiver's thread: it may not answer. */
  static void checkKindOnDisk(Path folder, boolean ofAll) {
    if (!BackupStorage.isBucket(folder)) {
      checkKind(folder, ofAll);
    }
  }

  /**
   * Refuses a group that does not continue the newest history of a folder.
   *
   * @param state the last commit of the replica that wants to write
   * @throws InvalidArgumentException naming the folder
   */
  static void checkHistory(RestorePlan plan, Lineage lineage, Commit state) throws IOException {
    List<Point> timestamps = new ArrayList<>();
    plan.backups().forEach(note -> timestamps.add(new Point(note.history(), note.backup().last())));
    plan.runs().forEach(run -> timestamps.add(new Point(run.history(), run.end())));
    if (timestamps.isEmpty()) {
      return;
    }
    Point newest =
        Collections.max(
            timestamps,
            Comparator.comparingLong((Point point) -> point.history().beginTs())
                .thenComparingLong(point -> point.commit().timestamp()));
    HistoryName owner = newest.history();
    HistoryName writer = HistoryName.of(lineage);
    boolean isRelated =
        (!owner.isNone() && owner.root().equals(writer.root()))
            || comesFromUnnamed(plan, lineage, state, owner.isNone());
    if (!isRelated) {
      throw refusal(
          plan.folder(),
          "holds the backups of another group, up to "
              + CommitTimes.time(newest.commit().timestamp())
              + ". If this group has lost its data, restore it from there");
    } else if (owner.equals(writer)) {
      if (!owner.isNone() && !areOfOneLog(newest.commit(), state)) {
        throw refusal(plan.folder(), "holds commits that this group has lost or never had");
      }
    } else if (!owner.isNone()
        && (writer.beginTs() <= owner.beginTs()
            || state.position().term() <= newest.commit().position().term())) {
      throw refusal(
          plan.folder(),
          "is continued by a group that was restored or recovered at "
              + CommitTimes.time(owner.beginTs()));
    }
  }

  /* False for a group that went on from an older copy of its data directories. */
  private static boolean areOfOneLog(Commit one, Commit other) {
    int byTime = Long.compare(one.timestamp(), other.timestamp());
    return byTime == 0 || byTime == Long.compare(one.position().index(), other.position().index());
  }

  /*
   * Backups from below feature level 3 have no id. The writer's last state without an id must lie
   * among their commits, or after them in both time and position. A group that began empty is later
   * in time and earlier in position.
   */
  private static boolean comesFromUnnamed(
      RestorePlan plan, Lineage lineage, Commit state, boolean isAllUnnamed) throws IOException {
    Optional<Lineage.History> root = lineage.histories().stream().findFirst();
    if (!isAllUnnamed && root.filter(Lineage.History::isFork).isEmpty()) {
      return false;
    }
    long ts =
        root.map(first -> first.isFork() ? first.parentTs() : first.beginTs())
            .orElse(state.timestamp());
    LogPosition position = root.map(Lineage.History::begin).orElse(state.position());
    Optional<BackupManifest> base =
        plan.base(ts, any -> {}).filter(note -> note.history().isNone());
    if (base.isEmpty()) {
      return isAllUnnamed && plan.backups().isEmpty();
    }
    Commit end = plan.walk(base.get(), (file, entry) -> true).end();
    if (LogTime.millisOf(ts) <= LogTime.millisOf(end.timestamp())) {
      return (ts > 0 || end.timestamp() == 0) && Positions.leadsTo(base.get().position(), position);
    }
    // A restore takes its term from the clock.
    boolean isRestored = position.term() >= CommitTimes.time(end.timestamp()).getEpochSecond();
    return isAllUnnamed && (isRestored || Positions.isBehind(end.position(), position));
  }

  private static InvalidArgumentException refusal(Path folder, String found) {
    return new InvalidArgumentException(
        folder + " " + found + "; choose another folder for these backups");
  }

  private record Point(HistoryName history, Commit commit) {}
}
