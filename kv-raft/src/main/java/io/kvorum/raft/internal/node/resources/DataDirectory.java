// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import io.kvorum.api.DiskError;
import io.kvorum.api.StoreFailedException;
import io.kvorum.raft.internal.group.Audit;
import io.kvorum.raft.internal.group.log.RaftLogTail;
import io.kvorum.raft.internal.group.log.StoredMembers;
import io.kvorum.raft.internal.group.member.PeerIncarnations;
import io.kvorum.store.DirectoryLock;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directory of one replica, locked while it is open:
 *
 * <pre>
 * LOCK      held by the process that has it open
 * IDENTITY  the owner of the data, see {@link ReplicaIdentity}
 * PEERS     the known starts of the other replicas, see {@link PeerIncarnations}
 * AUDIT     lines that wait for the next start, if there are any, see {@link Audit}
 * raft/     the Raft log, votes and checkpoints, as Ratis lays them out
 * store/    the replicated key space
 * local/    the node-local key space: a database of its own, so no install touches it
 * parts/    bytes of large values of all groups, see {@code io.kvorum.raft.internal.group.blob}
 * </pre>
 */
public final class DataDirectory implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);

  private final Path root;
  private final DirectoryLock lock;
  private final ReplicaIdentity identity;
  private final PeerIncarnations incarnations;

  private DataDirectory(
      Path root, DirectoryLock lock, ReplicaIdentity identity, PeerIncarnations incarnations) {
    this.root = root;
    this.lock = lock;
    this.identity = identity;
    this.incarnations = incarnations;
  }

  /**
   * Makes the directory and its missing parts, durably, and locks it.
   *
   * @throws io.kvorum.api.InvalidArgumentException if it holds the data of another replica
   * @throws io.kvorum.api.StoreLockedException if it is open already, here or in another process
   * @throws StoreFailedException if it cannot be used
   */
  public static DataDirectory open(GroupSettings settings) {
    Path root = settings.dataDir().toAbsolutePath().normalize();
    try {
      DurableFiles.create(root);
      DirectoryLock lock = DirectoryLock.take(root);
      try {
        ReplicaIdentity identity = ReplicaIdentity.claim(root, lock, settings);
        DataDirectory opened = new DataDirectory(root, lock, identity, PeerIncarnations.open(root));
        if (!identity.isAdmitted() && identity.members().size() > 1) {
          opened.setAsideIfAlone(settings);
        }
        DurableFiles.create(opened.raft());
        Audit.logWaiting(root);
        DurableFiles.sync(root);
        return opened;
      } catch (IOException | RuntimeException e) {
        lock.close();
        throw e;
      }
    } catch (IOException e) {
      throw unusable(root, e);
    }
  }

  /*
   * A founder that gets its lost data back passes through the time when it was the only member. If
   * it stops there, Ratis would elect it at the next start without asking for a vote. So the
   * founder begins anew. The store goes first: after a crash in between, the log still asks for
   * this step.
   */
  private void setAsideIfAlone(GroupSettings settings) throws IOException {
    Path log = log(settings);
    if (!Files.exists(log)) {
      return;
    }
    var _ = RaftLogTail.check(log, settings.maxEntryBytes());
    if (StoredMembers.newest(log).equals(Set.of(identity.replica()))) {
      Path aside = Files.createTempDirectory(root, "unfinished-copy-");
      for (Path part : List.of(store(), raft())) {
        if (Files.exists(part)) {
          DurableFiles.rename(part, aside.resolve(part.getFileName()));
          DurableFiles.sync(root);
        }
      }
      LOG.warn(
          "{}: fetching the data from the other replicas again, because the previous attempt did"
              + " not finish. The incomplete files were moved to {}, which you can delete once"
              + " the replica is ready",
          identity.replica(),
          aside);
    }
  }

  /** The error for a data directory that cannot be read or written. */
  public static StoreFailedException unusable(Path root, IOException e) {
    return new StoreFailedException(
        "the data directory " + root + " cannot be used: " + DiskError.reason(e), e);
  }

  /** Where Ratis keeps the log of the group, in the data directory with that path. */
  public static Path log(Path root, GroupSettings settings) {
    return log(root, settings.cluster());
  }

  /** The log directory for the cluster with this name. */
  public static Path log(Path root, String cluster) {
    String group = GroupSettings.idOf(cluster).toString();
    return root.resolve("raft").resolve(group).resolve("current");
  }

  public Path root() {
    return root;
  }

  /** The identity that the directory records. */
  public ReplicaIdentity identity() {
    return identity;
  }

  public PeerIncarnations incarnations() {
    return incarnations;
  }

  /** Where Ratis keeps the log of the group. */
  public Path log(GroupSettings settings) {
    return log(root, settings);
  }

  /** Where Raft keeps log, votes and checkpoints. */
  public Path raft() {
    return root.resolve("raft");
  }

  public Path store() {
    return root.resolve("store");
  }

  /** Where the bytes of large values are. */
  public Path blobs() {
    return root.resolve("parts");
  }

  Path local() {
    return root.resolve("local");
  }

  /** Unlocks the directory. */
  @Override
  public void close() {
    try {
      lock.close();
    } catch (IOException e) {
      throw new StoreFailedException("unlocking " + root, e);
    }
  }
}
