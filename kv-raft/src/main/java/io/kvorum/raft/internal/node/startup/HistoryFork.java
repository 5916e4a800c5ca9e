// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.startup;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.LogPosition;
import io.kvorum.api.MvccStore;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.raft.internal.group.log.NewLog;
import io.kvorum.raft.internal.group.log.StoredLog;
import io.kvorum.raft.internal.group.member.PeerIncarnations;
import io.kvorum.raft.internal.node.resources.DataDirectory;
import io.kvorum.raft.internal.node.resources.Environment;
import io.kvorum.raft.internal.node.resources.StoppedReplica;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Begins a new history on a store that was restored or recovered, while no replica runs on it. */
public final class HistoryFork {

  private static final String OLD_LOG = "old-log";

  /** One of the ways to begin a history in this class. */
  public interface Step {
    void begin(CheckpointableStore store, Path root, String cluster, Scheduler scheduler)
        throws IOException;
  }

  private HistoryFork() {}

  /**
   * Gives the store a new history, and the data directory an empty Raft log that begins with a
   * checkpoint of the store. Durable on return. Terms and timestamps of the new history are later
   * than those of the old history, including any that the restore left out.
   *
   * <p>Transactions over several groups that were under way end. All groups of a backup are of one
   * moment: transactions decided before that moment are committed everywhere, and the others were
   * never decided.
   *
   * @param store fsyncs its writes
   */
  public static void begin(
      CheckpointableStore store, Path root, String cluster, Scheduler scheduler)
      throws IOException {
    begin(store, root, cluster, store.lastCommitTs(), List.of(), scheduler);
  }

  /**
   * Begins a history for a restored group, which may be one of several.
   *
   * @param momentTs of all groups; a quiet group has left nothing out between its last commit and
   *     this moment
   * @param changes the first requests of the new history
   */
  public static void begin(
      CheckpointableStore store,
      Path root,
      String cluster,
      long momentTs,
      List<Request> changes,
      Scheduler scheduler)
      throws IOException {
    List<Request> ends = new ArrayList<>(changes);
    StateReads.prepared(store).forEach(id -> ends.add(new Request.Abort(id)));
    StateReads.unsettled(store, Integer.MAX_VALUE).forEach(id -> ends.add(new Request.Settled(id)));
    fork(store, momentTs, 0, ends, scheduler);
    beginLog(store, root, cluster);
  }

  /**
   * Begins a history for a group whose cluster goes on. Its transactions over several groups stay
   * as they are, and end as their coordinators decide.
   */
  public static void beginInCluster(
      CheckpointableStore store, Path root, String cluster, Scheduler scheduler)
      throws IOException {
    beginInCluster(store, root, cluster, 0, scheduler);
  }

  /**
   * Begins a history in a running cluster, above the beginning of an earlier fork, which may lie
   * ahead of this host's clock.
   */
  public static void beginInCluster(
      CheckpointableStore store, Path root, String cluster, long forkedAt, Scheduler scheduler)
      throws IOException {
    fork(store, store.lastCommitTs(), forkedAt, List.of(), scheduler);
    beginLog(store, root, cluster);
  }

  /**
   * Begins a history for a store whose time has gone on since its last commit of the old history.
   */
  static void beginAfter(
      CheckpointableStore store, Path root, String cluster, long parentTs, Scheduler scheduler)
      throws IOException {
    long now = scheduler.epochMillis();
    LogReplay.forkAfter(
        store,
        termAbove(store, now),
        new Request.BeginHistory(scheduler.uuid(), LogTime.ofMillis(now)),
        parentTs);
    beginLog(store, root, cluster);
  }

  /**
   * Applies the whole log of a data directory, drops it, and begins a history. After a crash in the
   * middle, the call can be repeated.
   */
  public static void replaceLog(
      Path root, Path log, String cluster, Step step, Scheduler scheduler, Environment environment)
      throws IOException {
    Path scratch = root.resolve(OLD_LOG);
    DurableFiles.deleteTree(scratch);
    DurableFiles.createClosed(scratch);
    try (CheckpointableStore store = StoppedReplica.openStore(root, environment)) {
      StoredLog.applyAll(log, store);
      // The store holds everything now. A rename leaves no half of a log behind.
      for (Path old : DurableFiles.list(root.resolve("raft"))) {
        DurableFiles.rename(old, scratch.resolve(old.getFileName()));
      }
      DurableFiles.sync(root.resolve("raft"));
      step.begin(store, root, cluster, scheduler);
      PeerIncarnations.forget(root);
    } finally {
      DurableFiles.deleteTree(scratch);
    }
  }

  /** Commits prepared transactions, on a store that gets a new history next. */
  public static void commit(CheckpointableStore store, List<TransactionId> prepared) {
    append(
        store,
        store.appliedPosition().term(),
        prepared.stream().map(id -> List.<Request>of(new Request.Commit(id))).toList());
  }

  private static void fork(
      CheckpointableStore store,
      long momentTs,
      long afterTs,
      List<Request> ends,
      Scheduler scheduler) {
    long now = scheduler.epochMillis();
    long beginTs = Math.max(LogTime.ofMillis(now), afterTs + 1);
    Request fork = new Request.BeginHistory(scheduler.uuid(), beginTs);
    List<List<Request>> entries = new ArrayList<>();
    entries.add(
        momentTs > store.lastCommitTs()
            ? List.of(new Request.Clock(momentTs), fork)
            : List.of(fork));
    ends.forEach(end -> entries.add(List.of(end)));
    append(store, termAbove(store, now), entries);
  }

  /* In the old term the log of the old group may go on in another way. */
  private static long termAbove(CheckpointableStore store, long clock) {
    return Math.max(store.appliedPosition().term() + 1, clock);
  }

  private static void append(CheckpointableStore store, long term, List<List<Request>> entries) {
    LogPosition last = store.appliedPosition();
    try (LogReplay replay = new LogReplay(store, MvccStore.LATEST)) {
      for (List<Request> requests : entries) {
        last = new LogPosition(term, last.index() + 1);
        var _ = replay.add(new LogReplay.Entry(last, Commands.of(requests)));
      }
      replay.finish();
    }
  }

  private static void beginLog(CheckpointableStore store, Path root, String cluster)
      throws IOException {
    Path group = DataDirectory.log(root, cluster).resolveSibling(".").normalize();
    DurableFiles.create(group);
    NewLog.begin(group, store);
    for (Path dir = group;
        !dir.equals(root.getParent());
        dir = dir.resolveSibling(".").normalize()) {
      DurableFiles.sync(dir);
    }
  }
}
