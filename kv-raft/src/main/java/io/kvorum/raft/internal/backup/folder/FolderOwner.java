// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.folder;

import io.kvorum.api.Commit;
import io.kvorum.api.DiskError;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.internal.backup.format.Assignment;
import io.kvorum.raft.internal.backup.format.BackupManifest;
import io.kvorum.raft.internal.backup.format.CommitTimes;
import io.kvorum.raft.internal.backup.format.Histories.Point;
import io.kvorum.raft.internal.backup.format.HistoryName;
import io.kvorum.raft.internal.backup.format.LogFile;
import io.kvorum.raft.internal.backup.format.LogRun;
import io.kvorum.raft.internal.backup.format.Positions;
import io.kvorum.raft.internal.backup.format.RestorePlan;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.backup.format.RestorePoints;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import io.kvorum.raft.internal.runtime.Ticker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/** Decides whether a group may write into a backup folder. The parent package gives the rules. */
public final class FolderOwner {

  private FolderOwner() {}

  /**
   * Refuses a data directory, and a part of a folder of backups.
   *
   * @throws InvalidArgumentException naming the folder
   */
  public static void checkKind(Path folder) {
    if (Files.exists(folder.resolve("IDENTITY"))) {
      throw refusal(folder, "cannot be used for backups: it is a replica's data directory");
    } else if (!storeOf(folder).equals(folder)) {
      throw refusal(folder, "holds only one group of the backups in " + storeOf(folder));
    }
  }

  /**
   * Refuses a group that neither owns a folder nor may take it over.
   *
   * @param state the last commit of the replica that wants to write
   * @throws InvalidArgumentException naming the folder
   */
  public static void checkHistory(RestorePlan plan, Lineage lineage, Commit state)
      throws IOException {
    Point newest = ownerOfSameOrigin(plan, lineage, state).orElse(null);
    if (newest == null) {
      return;
    }
    HistoryName owner = newest.history();
    HistoryName writer = HistoryName.of(lineage);
    if (isGivenBack(plan) && !plan.histories().isAssignedTo(writer)) {
      throw unassigned(plan.folder(), writer, "was reassigned to another cluster");
    } else if (owner.equals(writer)) {
      if (!owner.isNone() && !areOfOneLog(newest.commit(), state)) {
        throw lostCommits(plan.folder(), newest.commit());
      }
    } else if (!owner.isNone()) {
      checkSuccessor(plan, owner, new Point(writer, state));
    }
  }

  /**
   * Refuses a group that does not own a folder, was not assigned it, and was not restored or
   * recovered since the owner began. Such a group may serve other data than its users expect.
   *
   * @throws InvalidArgumentException naming the folder
   */
  public static void checkNotOutdated(RestorePlan plan, Lineage lineage, Commit state)
      throws IOException {
    HistoryName owner =
        ownerOfSameOrigin(plan, lineage, state).map(Point::history).orElse(HistoryName.NONE);
    HistoryName writer = HistoryName.of(lineage);
    if (!owner.isNone()
        && !owner.equals(writer)
        && writer.beginTs() <= owner.beginTs()
        && !plan.histories().isAssignedTo(writer)) {
      throw unassigned(
          plan.folder(), writer, takenOver(owner) + " (kv restore gives you that group's data)");
    }
  }

  /** The refusal of a group that lacks a commit of its own history. */
  public static InvalidArgumentException lostCommits(Path group, Commit kept) {
    return new InvalidArgumentException(
        group
            + " holds commits that this store has lost or never had, up to "
            + CommitTimes.time(kept.timestamp())
            + ". This happens when nodes are started from old copies of their data directories."
            + " Stop all nodes. Then put the newer directories back, or run kv restore "
            + storeOf(group)
            + " into an empty directory. To give those commits up instead, run kv recover, which"
            + " begins a new history");
  }

  /* Empty if the folder has no owner. Throws if the owner does not share the writer's root. */
  private static Optional<Point> ownerOfSameOrigin(RestorePlan plan, Lineage lineage, Commit state)
      throws IOException {
    Optional<Point> owner = plan.histories().owner();
    HistoryName history = owner.map(Point::history).orElse(HistoryName.NONE);
    if (owner.isPresent()
        && (history.isNone() || !history.root().equals(HistoryName.of(lineage).root()))
        && !comesFromUnnamed(plan, lineage, state, history.isNone())) {
      throw new InvalidArgumentException(
          plan.folder()
              + " holds the backups of another group, up to "
              + CommitTimes.time(owner.get().commit().timestamp())
              + ". If this group has lost its data, stop it and run kv restore into an empty"
              + " directory. Otherwise choose another folder for its backups: kv backups assign"
              + " moves a folder only between a cluster and its restored copies");
    }
    return owner;
  }

  private static String takenOver(HistoryName owner) {
    return "is now used by a group that was restored or recovered at "
        + CommitTimes.time(owner.beginTs());
  }

  private static boolean isGivenBack(RestorePlan plan) throws IOException {
    Path store = storeOf(plan.folder());
    return plan.folder().equals(RestorePoint.ofFirst(store)) && RestorePoints.areSetAside(store);
  }

  private static void checkSuccessor(RestorePlan plan, HistoryName owner, Point writer)
      throws IOException {
    Path folder = plan.folder();
    HistoryName history = writer.history();
    String continued = takenOver(owner);
    if (history.isNone()
        || !plan.histories().points().stream().allMatch(point -> areOrdered(point, writer))) {
      throw refusal(folder, continued);
    } else if (plan.histories().isAssignedTo(history)) {
      return;
    } else if (history.beginTs() <= owner.beginTs()) {
      throw unassigned(folder, history, continued);
    }
    long kept = newestTimestamp(plan);
    if (kept >= history.beginTs()) {
      throw unassigned(
          folder,
          history,
          "cannot be used for backups: it belongs to another cluster, which was still"
              + " writing backups at "
              + CommitTimes.time(kept)
              + ", after this cluster was restored or recovered");
    }
  }

  /* A position names one entry in the whole folder only if later histories have higher terms. */
  private static boolean areOrdered(Point one, Point other) {
    int byTerm = Long.compare(one.commit().position().term(), other.commit().position().term());
    return one.history().isNone()
        || one.history().equals(other.history())
        || (byTerm != 0
            && byTerm == Long.compare(one.history().beginTs(), other.history().beginTs()));
  }

  /* The first group is checked first, and answers for all groups of its store. */
  private static long newestTimestamp(RestorePlan plan) throws IOException {
    Path folder = plan.folder();
    Path store = storeOf(folder);
    List<Point> points = plan.histories().points();
    long own =
        Stream.concat(points.stream().map(Point::commit), plan.keptRuns().stream().map(LogRun::end))
            .mapToLong(Commit::timestamp)
            .max()
            .orElse(0);
    if (folder.equals(store)) {
      return own;
    } else if (folder.equals(RestorePoint.ofFirst(store))) {
      return new RestorePoints(store)
          .all().stream().mapToLong(RestorePoint::ts).reduce(own, Math::max);
    }
    return points.get(points.size() - 1).history().beginTs();
  }

  /* The folder of all groups in which a group's folder lies; else that folder itself. */
  private static Path storeOf(Path folder) {
    Path parent = folder.getParent();
    if (parent != null && folder.endsWith("first") && RestorePoint.areIn(parent)) {
      return parent;
    }
    Path above = parent != null && parent.endsWith("groups") ? parent.getParent() : null;
    return above != null && RestorePoint.areIn(above) ? above : folder;
  }

  /** See {@link io.kvorum.raft.backup.BackupFolder#assign}. */
  public static void assign(Path folder, UUID history, Ticker ticker) {
    if (history.equals(HistoryName.NONE.id())) {
      throw new InvalidArgumentException(history + " is not a valid history id");
    }
    Folders.checkFolder(folder);
    Path store = folder.endsWith("first") ? storeOf(folder) : folder;
    boolean hasPoints = RestorePoint.areIn(store);
    try {
      if (!hasPoints || RestorePoints.isOfOldLayout(store)) {
        assignGroup(store, history, ticker);
      }
      if (hasPoints) {
        assignGroup(RestorePoint.ofFirst(store), history, ticker);
        assignAdditional(store, new RestorePlan(RestorePoint.ofFirst(store)), history, ticker);
      }
    } catch (IOException e) {
      throw new KvException(
          "could not assign the backup folder " + folder + ": " + DiskError.reason(e), e);
    }
  }

  private static void assignGroup(Path group, UUID history, Ticker ticker) throws IOException {
    BackupStorage.of(group).create(LogFile.directory(group));
    try (BackupStorage.Lock log = BackupStorage.awaitLock(LogFile.directory(group), ticker);
        BackupStorage.Lock backups = BackupStorage.awaitLock(group, ticker)) {
      Assignment.write(group, new RestorePlan(group).histories().assignedTo(history));
    }
  }

  /* Each additional group goes back to the history that it had at the cluster's last restore
   * point. */
  private static void assignAdditional(Path store, RestorePlan first, UUID history, Ticker ticker)
      throws IOException {
    List<RestorePoint> moments = new RestorePoints(store).all();
    Set<Long> asked = new HashSet<>();
    RestorePoint last = null;
    for (int i = moments.size() - 1; i >= 0 && last == null; i--) {
      long ts = moments.get(i).firstTs();
      if (asked.add(ts)
          && first.keptBy(ts).filter(keeper -> keeper.id().equals(history)).isPresent()) {
        last = moments.get(i);
      }
    }
    if (last == null) {
      return;
    }
    for (String name : last.groups()) {
      Path group = RestorePoint.of(store, name);
      Optional<HistoryName> own = new RestorePlan(group).keptBy(last.ts());
      if (own.isPresent()) {
        assignGroup(group, own.get().id(), ticker);
      }
    }
  }

  private static InvalidArgumentException unassigned(Path group, HistoryName writer, String found) {
    Path folder = storeOf(group);
    return new InvalidArgumentException(
        folder
            + " "
            + found
            + "; choose another folder for these backups. To give the folder to this cluster"
            + " instead, stop the other cluster and run: kv backups assign "
            + folder
            + " "
            + writer.id());
  }

  /* False for a group that went on from an older copy of its data directories. Only whole
   * milliseconds count, because the end of a run may be an estimate. */
  private static boolean areOfOneLog(Commit one, Commit other) {
    int byTime =
        Long.compare(LogTime.millisOf(one.timestamp()), LogTime.millisOf(other.timestamp()));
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
        plan.base(ts, any -> {}).filter(manifest -> manifest.history().isNone());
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
}
