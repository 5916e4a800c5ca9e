// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import static io.kvorum.api.internal.time.Timestamps.LOGICAL_BITS;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.raft.internal.group.log.RaftLogTail;
import io.kvorum.raft.internal.group.log.StoredLog;
import io.kvorum.raft.internal.group.log.StoredMembers;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The content of a stopped replica's directory, in any group.
 *
 * @param log the directory of its Raft log
 * @param members the address of each member, by name; empty if its log names none
 * @param last its last log entry
 * @param written the time of the newest write in its store
 */
public record StoppedReplica(
    Path dir,
    ReplicaIdentity identity,
    Path log,
    SortedMap<String, String> members,
    LogPosition last,
    Instant written) {

  /**
   * Reads a directory for a recovery.
   *
   * @throws InvalidArgumentException if the replica does not have its copy of the data yet
   * @throws io.kvorum.api.StoreCorruptException if the data is damaged, or has diverged
   */
  public static StoppedReplica read(Path dir, Environment environment) throws IOException {
    new DivergenceNote(dir).checkAbsent();
    ReplicaIdentity identity = ReplicaIdentity.read(dir);
    if (!identity.isAdmitted()) {
      throw new InvalidArgumentException(
          "replica "
              + identity.replica()
              + " in "
              + dir
              + " cannot be used for recovery because it was still receiving its copy of the"
              + " data; recover from another replica");
    }
    // An interrupted recovery leaves the old log, the new one, or none.
    Path log =
        DurableFiles.list(dir.resolve("raft")).stream()
            .map(group -> group.resolve("current"))
            .filter(Files::isDirectory)
            .findFirst()
            .orElse(DataDirectory.log(dir, identity.cluster()));
    SortedMap<String, String> members = new TreeMap<>(StoredMembers.readWithLearners(log));
    var _ = RaftLogTail.check(log, NodeSettings.MAX_ENTRY_BYTES);
    try (CheckpointableStore store = openStore(dir, environment)) {
      LogPosition applied = store.appliedPosition();
      LogPosition last =
          StoredLog.last(log).filter(entry -> entry.isAfter(applied)).orElse(applied);
      return new StoppedReplica(
          dir,
          identity,
          log,
          members,
          last,
          Instant.ofEpochMilli(store.lastCommitTs() >>> LOGICAL_BITS));
    }
  }

  /** Opens the replicated store in such a directory; it fsyncs every write. */
  public static CheckpointableStore openStore(Path dir, Environment environment) {
    return environment.store(
        dir.resolve("store"), StoreOptions.defaults().withFsmSyncMode(SyncMode.SYNC));
  }
}
