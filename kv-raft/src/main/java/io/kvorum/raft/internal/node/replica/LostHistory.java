// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KvException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.log.RaftLogTail;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.node.resources.NodeContext;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a lone replica whose store is lost, and whose log ends before its history began. It would
 * come up without its data, and take writes under a second history. Other replicas get the history
 * from their leader.
 *
 * @param history the history that only a checkpoint can bring back; null if there is no such need
 */
record LostHistory(Path directory, @Nullable UUID history) {

  /** Reads the log, which must not be open yet, if the store lacks the directory's history. */
  static LostHistory find(NodeContext context, CheckpointableStore store, Path logDir) {
    GroupSettings group = context.group();
    UUID history = context.directory().identity().history();
    boolean isLone = group.members().size() == 1 && group.join().isEmpty();
    boolean isLost =
        isLone && history != null && !holds(store, history) && !isInLog(history, logDir, group);
    return new LostHistory(context.directory().root(), isLost ? history : null);
  }

  /** To be called once the newest checkpoint is installed. */
  void check(CheckpointableStore store, RaftGroup.Configuration members) {
    // A founder keeps its settings when its cluster grows.
    boolean isStillLone = members.voters().size() <= 1;
    if (history != null && isStillLone && !holds(store, history)) {
      throw new StoreCorruptException(
          directory
              + " belongs to history "
              + history
              + ", but neither its store nor its Raft log holds that history: the store was lost,"
              + " and the log is an older copy. Put the newer files back, or restore a backup into"
              + " an empty directory",
          null);
    }
  }

  private static boolean holds(CheckpointableStore store, UUID history) {
    return Lineage.of(store).current().filter(now -> now.id().equals(history)).isPresent();
  }

  private static boolean isInLog(UUID history, Path logDir, GroupSettings group) {
    AtomicBoolean isFound = new AtomicBoolean();
    RaftLogTail.Result _ =
        RaftLogTail.check(
            logDir,
            group.maxEntryBytes(),
            (index, command) -> isFound.set(isFound.get() || begins(history, command)));
    return isFound.get();
  }

  private static boolean begins(UUID history, ByteString command) {
    try {
      return Commands.decode(command).requests().stream()
          .anyMatch(request ->
              request instanceof Request.BeginHistory begin && begin.id().equals(history));
    } catch (KvException | IllegalArgumentException noWholeCommand) {
      return false; // such as a change of members, or one part of a long command
    }
  }
}
