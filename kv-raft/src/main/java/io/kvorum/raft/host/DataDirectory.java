// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.host;

import io.kvorum.api.DiskError;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.raft.member.Acquaintances;
import io.kvorum.store.DirectoryLock;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The directory of one replica, locked while it is open:
 *
 * <pre>
 * LOCK      held by the process that has it open
 * IDENTITY  whose data it is, see {@link ReplicaIdentity}
 * PEERS     what was seen of the other replicas, see {@link Acquaintances}
 * raft/     the Raft log, votes and checkpoints, as Ratis lays them out
 * store/    the replicated key space
 * local/    the node-local key space: a database of its own, so no install touches it
 * parts/    bytes of large values of all groups, see {@code io.kvorum.raft.parts}
 * </pre>
 */
public final class DataDirectory implements AutoCloseable {

  private final Path root;
  private final DirectoryLock lock;
  private final ReplicaIdentity identity;
  private final Acquaintances acquaintances;

  private DataDirectory(
      Path root, DirectoryLock lock, ReplicaIdentity identity, Acquaintances acquaintances) {
    this.root = root;
    this.lock = lock;
    this.identity = identity;
    this.acquaintances = acquaintances;
  }

  /**
   * Makes the directory and what is missing in it, durably, and locks it.
   *
   * @throws io.kvorum.api.InvalidArgumentException if it holds the data of another replica
   * @throws io.kvorum.api.StoreLockedException if it is open already, here or in another process
   * @throws StoreFailedException if it cannot be used
   */
  static DataDirectory open(NodeSettings settings) {
    Path root = settings.dataDir().toAbsolutePath().normalize();
    try {
      DurableFiles.create(root);
      DirectoryLock lock = DirectoryLock.take(root);
      try {
        ReplicaIdentity identity = ReplicaIdentity.claim(root, lock, settings);
        DataDirectory opened = new DataDirectory(root, lock, identity, Acquaintances.open(root));
        DurableFiles.create(opened.raft());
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

  /** The error for a data directory that cannot be read or written. */
  public static StoreFailedException unusable(Path root, IOException e) {
    return new StoreFailedException(
        "the data directory " + root + " cannot be used: " + DiskError.reason(e), e);
  }

  /**
   * Prepares the directory of the first replica of a new group; durable on return.
   *
   * @throws InvalidArgumentException if it holds a replica's data, a seed answers, or the settings
   *     name a group; nothing was changed
   */
  public static void init(NodeSettings settings) {
    if (!settings.mayFound()) {
      throw new InvalidArgumentException(
          "a group is founded by one replica: give it seeds(...), and neither group nor join");
    }
    if (ReplicaIdentity.find(settings.dataDir()).isPresent()) {
      throw new InvalidArgumentException(
          settings.dataDir()
              + " holds the data of a replica already; a group is founded once, not at each start");
    }
    Joining.checkNoGroup(settings);
    open(settings).close();
  }

  /** Where Ratis keeps the log of the group, in the data directory with that path. */
  static Path log(Path root, NodeSettings settings) {
    return log(root, settings.cluster());
  }

  /** The same by the name of the cluster. */
  public static Path log(Path root, String cluster) {
    String group = NodeSettings.idOf(cluster).toString();
    return root.resolve("raft").resolve(group).resolve("current");
  }

  public Path root() {
    return root;
  }

  /** What it says of itself. */
  public ReplicaIdentity identity() {
    return identity;
  }

  public Acquaintances acquaintances() {
    return acquaintances;
  }

  /** Where Ratis keeps the log of the group. */
  public Path log(NodeSettings settings) {
    return log(root, settings);
  }

  Path raft() {
    return root.resolve("raft");
  }

  public Path store() {
    return root.resolve("store");
  }

  /** Where the bytes of large values are. */
  public Path parts() {
    return root.resolve("parts");
  }

  Path local() {
    return root.resolve("local");
  }

  /** Unlocks it. */
  @Override
  public void close() {
    try {
      lock.close();
    } catch (IOException e) {
      throw new StoreFailedException("unlocking " + root, e);
    }
  }
}
