// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tools;

import io.kvorum.api.DiskError;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreFailedException;
import io.kvorum.raft.internal.group.Audit;
import io.kvorum.raft.internal.group.log.RaftLogTail;
import io.kvorum.raft.internal.group.log.StoredLog;
import io.kvorum.raft.internal.group.log.StoredMembers;
import io.kvorum.raft.internal.node.resources.DataDirectory;
import io.kvorum.raft.internal.node.resources.DivergenceNote;
import io.kvorum.raft.internal.node.resources.GroupFolder;
import io.kvorum.raft.internal.node.resources.NodeSettings;
import io.kvorum.raft.internal.node.resources.ReplicaIdentity;
import io.kvorum.raft.internal.runtime.Ticker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The files beside the store in a replica's data directory. */
public final class ReplicaFiles {

  private final Path dir;
  private final ReplicaIdentity.Owner owner;
  private final Audit audit;

  private ReplicaFiles(Path dir, ReplicaIdentity.Owner owner) {
    this.dir = dir;
    this.owner = owner;
    this.audit = new Audit(owner.replica(), owner.cluster(), Ticker.SYSTEM);
  }

  public static ReplicaFiles of(Path dir) throws IOException {
    return new ReplicaFiles(dir, ReplicaIdentity.ownerOf(dir));
  }

  public static boolean existIn(Path dir) {
    return Files.exists(dir.resolve(ReplicaIdentity.FILE));
  }

  public static boolean hasDiverged(Path dir) {
    return new DivergenceNote(dir).exists();
  }

  public static List<String> additionalGroups(Path dir) throws IOException {
    return GroupFolder.all(dir).stream().map(GroupFolder::name).toList();
  }

  /** The history of an additional group, or with null of the first group. */
  public static @Nullable UUID history(Path dir, @Nullable String group) throws IOException {
    return ReplicaIdentity.read(group == null ? dir : GroupFolder.of(dir, group).path()).history();
  }

  public String cluster() {
    return owner.cluster();
  }

  public String replica() {
    return owner.replica();
  }

  /**
   * The members in the log, if it has any: members change after the start that IDENTITY records.
   */
  public Set<String> members() {
    try {
      Set<String> members =
          new TreeSet<>(StoredMembers.read(DataDirectory.log(dir, owner.cluster())).keySet());
      if (members.isEmpty()) {
        return owner.members();
      }
      members.add(owner.replica()); // the replica may have left, or have no vote yet
      return members;
    } catch (IOException e) {
      throw new StoreFailedException(
          "the log in " + dir + " cannot be read: " + DiskError.reason(e), e);
    }
  }

  /** Checks the log of a stopped replica, and returns the position of its last entry. */
  public Optional<LogPosition> endOfLog() throws IOException {
    Path log = DataDirectory.log(dir, owner.cluster());
    var _ = RaftLogTail.check(log, NodeSettings.MAX_ENTRY_BYTES);
    return StoredLog.last(log);
  }

  /** See {@link Audit#logFor}. */
  public void audit(CommandEvent event) throws IOException {
    audit.logFor(dir, event.event());
  }
}
