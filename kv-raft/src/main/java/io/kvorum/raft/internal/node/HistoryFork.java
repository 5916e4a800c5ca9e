// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.LogPosition;
import io.kvorum.api.MvccStore;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.util.SizeInBytes;

/** Begins a new history on a store that was restored or recovered, while no replica runs on it. */
public final class HistoryFork {

  private HistoryFork() {}

  /**
   * Gives the store a new history, and the data directory an empty Raft log that begins with a
   * checkpoint of the store. Durable on return. Terms and timestamps of the new history are later
   * than those of the old one, also than those that were left out.
   *
   * <p>Transactions over several groups that were under way end. All groups of a backup are of one
   * moment: what was decided before it is committed everywhere, and the rest never was.
   *
   * @param store fsyncs its writes
   */
  public static void begin(CheckpointableStore store, Path root, String cluster)
      throws IOException {
    begin(store, root, cluster, store.lastCommitTs());
  }

  /**
   * The same for one of several groups.
   *
   * @param momentTs of all groups; a quiet group has left nothing out between its last commit and
   *     it
   */
  static void begin(CheckpointableStore store, Path root, String cluster, long momentTs)
      throws IOException {
    List<Request> ends = new ArrayList<>();
    StateReads.prepared(store).forEach(id -> ends.add(new Request.Abort(id)));
    StateReads.unsettled(store, Integer.MAX_VALUE).forEach(id -> ends.add(new Request.Settled(id)));
    fork(store, momentTs, 0, ends);
    beginLog(store, root, cluster);
  }

  /**
   * The same for a group whose cluster goes on. Its transactions over several groups stay as they
   * are, and end as their coordinators decide.
   */
  public static void beginInCluster(CheckpointableStore store, Path root, String cluster)
      throws IOException {
    beginInCluster(store, root, cluster, 0);
  }

  /** The same above the beginning of an earlier fork, which may lie ahead of this host's clock. */
  static void beginInCluster(CheckpointableStore store, Path root, String cluster, long forkedAt)
      throws IOException {
    fork(store, store.lastCommitTs(), forkedAt, List.of());
    beginLog(store, root, cluster);
  }

  /** Commits prepared transactions, on a store that gets a new history next. */
  public static void commit(CheckpointableStore store, List<TransactionId> prepared) {
    append(
        store,
        store.appliedPosition().term(),
        prepared.stream().map(id -> List.<Request>of(new Request.Commit(id))).toList());
  }

  private static void fork(
      CheckpointableStore store, long momentTs, long afterTs, List<Request> ends) {
    long now = Ticker.SYSTEM.epochMillis();
    Request fork =
        new Request.BeginHistory(UUID.randomUUID(), Math.max(LogTime.ofMillis(now), afterTs + 1));
    List<List<Request>> entries = new ArrayList<>();
    entries.add(
        momentTs > store.lastCommitTs()
            ? List.of(new Request.Clock(momentTs), fork)
            : List.of(fork));
    ends.forEach(end -> entries.add(List.of(end)));
    // In the old term the log of the old group may go on in another way.
    append(store, Math.max(store.appliedPosition().term() + 1, now), entries);
  }

  private static void append(CheckpointableStore store, long term, List<List<Request>> entries) {
    LogPosition last = store.appliedPosition();
    try (LogReplay replay = new LogReplay(store, MvccStore.LATEST)) {
      for (List<Request> requests : entries) {
        last = new LogPosition(term, last.index() + 1);
        boolean unused = replay.add(new LogReplay.Entry(last, Commands.of(requests)));
      }
      replay.finish();
    }
  }

  private static void beginLog(CheckpointableStore store, Path root, String cluster)
      throws IOException {
    Path group = DataDirectory.log(root, cluster).resolveSibling(".").normalize();
    Files.createDirectories(group);
    try (RaftStorage storage =
        RaftStorage.newBuilder()
            .setDirectory(group.toFile())
            .setOption(RaftStorage.StartupOption.RECOVER)
            .setLogCorruptionPolicy(CorruptionPolicy.getDefault())
            .setStorageFreeSpaceMin(SizeInBytes.valueOf(0))
            .build()) {
      storage.initialize();
      // No replica of the old group has been in this term, so its log cannot pass for this one's.
      long above = store.appliedPosition().term() + 1;
      storage.getMetadataFile().persist(RaftStorageMetadata.valueOf(above, null));
      CheckpointExport.begin(
          store,
          storage.getStorageDir().getStateMachineDir().toPath(),
          storage.getStorageDir().getTmpDir().toPath());
    }
    for (Path dir = group;
        !dir.equals(root.getParent());
        dir = dir.resolveSibling(".").normalize()) {
      DurableFiles.sync(dir);
    }
  }
}
