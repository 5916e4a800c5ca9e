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
    long now = Ticker.SYSTEM.epochMillis();
    Request fork = new Request.BeginHistory(UUID.randomUUID(), LogTime.ofMillis(now));
    List<List<Request>> entries = new ArrayList<>();
    entries.add(
        momentTs > store.lastCommitTs()
            ? List.of(new Request.Clock(momentTs), fork)
            : List.of(fork));
    StateReads.prepared(store).forEach(id -> entries.add(List.of(new Request.Abort(id))));
    StateReads.unsettled(store, Integer.MAX_VALUE)
        .forEach(id -> entries.add(List.of(new Request.Settled(id))));
    LogPosition last = store.appliedPosition();
    // In the old term the log of the old group may go on in another way.
    long term = Math.max(last.term() + 1, now);
    try (LogReplay replay = new LogReplay(store, MvccStore.LATEST)) {
      for (List<Request> requests : entries) {
        last = new LogPosition(term, last.index() + 1);
        boolean unused = replay.add(new LogReplay.Entry(last, Commands.of(requests)));
      }
      replay.finish();
    }
    beginLog(store, root, cluster);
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
