// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.fsm.interpret.BlobReads;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.backup.BackupBlobs;
import io.kvorum.raft.internal.blob.BlobStore;
import io.kvorum.raft.internal.log.RaftLogTail;
import io.kvorum.raft.internal.log.StoredLog;
import io.kvorum.raft.internal.member.PeerIncarnations;
import io.kvorum.raft.internal.member.StoredMembers;
import io.kvorum.raft.internal.node.DataDirectory;
import io.kvorum.raft.internal.node.GroupFolder;
import io.kvorum.raft.internal.node.HistoryFork;
import io.kvorum.raft.internal.node.Member;
import io.kvorum.raft.internal.node.NodeSettings;
import io.kvorum.raft.internal.node.ReplicaIdentity;
import io.kvorum.store.ArgumentChecks;
import io.kvorum.store.DirectoryLock;
import io.kvorum.store.DurableFiles;
import io.kvorum.store.rocks.RocksMvccStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Continues a group that has lost a majority of its replicas for good. One replica that is left
 * becomes the only member of a new cluster, which others can join. This replica must not run
 * meanwhile.
 *
 * <p>The new cluster has another name, so old replicas that come back cannot reach it, and old and
 * new writes never mix. Acknowledged writes after {@link #last} are lost. So compare {@link #last}
 * of all replicas that are left, and take the one with the highest.
 *
 * <pre>{@code
 * try (Recovery recovery = Recovery.open(dir)) {
 *   System.out.println("the log ends at " + recovery.last()); // take the replica with the highest
 *   recovery.begin("orders-2", address);
 * }
 * }</pre>
 */
public final class Recovery implements AutoCloseable {

  private static final String SCRATCH = "recovery";

  private final Path dir;
  private final DirectoryLock lock;
  private final ReplicaIdentity identity;
  private final Path log;
  private final SortedMap<String, String> members;
  private final LogPosition last;
  private final Instant written;

  private Recovery(Path dir, DirectoryLock lock) throws IOException {
    this.dir = dir;
    this.lock = lock;
    this.identity = ReplicaIdentity.read(dir);
    if (!identity.remembers()) {
      throw new InvalidArgumentException(
          "replica "
              + identity.replica()
              + " in "
              + dir
              + " was still getting its copy of the data: recover from another replica");
    }
    // An interrupted recovery leaves the old log, the new one, or none.
    this.log =
        DurableFiles.list(dir.resolve("raft")).stream()
            .map(group -> group.resolve("current"))
            .filter(Files::isDirectory)
            .findFirst()
            .orElse(DataDirectory.log(dir, identity.cluster()));
    this.members = new TreeMap<>(StoredMembers.read(log));
    RaftLogTail.Result unused = RaftLogTail.check(log, NodeSettings.LONGEST_ENTRY_BYTES);
    try (CheckpointableStore store = openStore(dir)) {
      LogPosition applied = store.appliedPosition();
      this.last = StoredLog.last(log).filter(entry -> entry.isAfter(applied)).orElse(applied);
      this.written = Instant.ofEpochMilli(store.lastCommitTs() >>> 16);
    }
  }

  /**
   * Opens the data directory of a replica, and changes nothing.
   *
   * @throws InvalidArgumentException if the directory is not that of a replica, or lacks a part of
   *     it
   * @throws io.kvorum.api.StoreLockedException if the replica runs
   * @throws io.kvorum.api.StoreCorruptException if the data is damaged
   * @throws StoreFailedException if it cannot be read
   */
  public static Recovery open(Path dataDir) {
    Path dir = dataDir.toAbsolutePath().normalize();
    if (!ReplicaCheck.isReplica(dir)) {
      throw new InvalidArgumentException(dir + " is no replica's data directory");
    }
    try {
      DirectoryLock lock = DirectoryLock.takeExisting(dir);
      try {
        return new Recovery(dir, lock);
      } catch (IOException | RuntimeException e) {
        lock.close();
        throw e;
      }
    } catch (IOException e) {
      throw DataDirectory.unusable(dir, e);
    }
  }

  /** The id of the replica. */
  public String replica() {
    return identity.replica();
  }

  /** The name of its cluster. */
  public String cluster() {
    return identity.recovers();
  }

  /** The address of each member of the old group, by name, as this replica knows them. */
  public SortedMap<String, String> members() {
    return new TreeMap<>(members);
  }

  /** The position of the last log entry on this replica. All entries up to it are kept. */
  public LogPosition last() {
    return last;
  }

  /** The approximate time of the newest write that this replica has applied. */
  public Instant written() {
    return written;
  }

  /**
   * The keys of large values whose bytes this replica lacks, in order. Such a value cannot be read
   * in the new group. Reads all large values.
   */
  public List<byte[]> incompleteValues() {
    return completeValues(List.of());
  }

  /**
   * Copies the bytes of large values that this replica lacks; durable on return. Nothing else
   * changes.
   *
   * @param sources data directories of other replicas, backups, or folders of backups
   * @return the values that are still incomplete, as {@link #incompleteValues}
   * @throws InvalidArgumentException if a source is no directory
   */
  public List<byte[]> completeValues(List<Path> sources) {
    ArgumentChecks.notNull(sources, "sources");
    try (Scratch scratch = Scratch.in(dir)) {
      List<Path> directories = new ArrayList<>();
      for (Path source : sources) {
        if (!Files.isDirectory(source)) {
          throw new InvalidArgumentException(source + " is neither a data directory nor a backup");
        }
        directories.addAll(BackupBlobs.in(source));
      }
      // On a copy: the end of the log counts as committed only when the recovery begins.
      Path checkpoint = scratch.path().resolve("checkpoint");
      try (CheckpointableStore store = openStore(dir)) {
        LogPosition unused = store.checkpoint(checkpoint);
      }
      try (CheckpointableStore copy = openStore(scratch.path())) {
        copy.installCheckpoint(checkpoint);
        StoredLog.applyAll(log, copy);
        return BlobReads.keys(copy, lackingAfterCopying(copy, directories));
      }
    } catch (IOException e) {
      throw DataDirectory.unusable(dir, e);
    }
  }

  private Set<Blob> lackingAfterCopying(CheckpointableStore store, List<Path> directories)
      throws IOException {
    BlobStore parts = BlobStore.open(dir.resolve("parts"));
    Set<Blob> wanted = new HashSet<>();
    long unused = BlobReads.visit(store, wanted::add);
    Set<Blob> lacking = new HashSet<>();
    for (Blob part : wanted) {
      if (parts.read(part) == null) {
        BackupBlobs.find(part, directories)
            .ifPresentOrElse(
                bytes -> parts.store(part, ByteBuffer.wrap(bytes)), () -> lacking.add(part));
      }
    }
    return lacking;
  }

  /**
   * Makes this replica the only member of a new cluster, with a new history; durable on return.
   * After a crash in the middle, the replica starts only when this call was repeated.
   *
   * @param cluster the name of the new cluster
   * @param address {@code host:port} at which the others will reach the replica
   * @throws InvalidArgumentException if the cluster keeps its old name, or the address is not of
   *     the form {@code host:port}
   */
  public void begin(String cluster, String address) {
    Member unused = Member.of(replica(), address);
    if (cluster.isBlank() || cluster.equals(cluster())) {
      throw new InvalidArgumentException(
          "the new cluster needs a name other than \"" + cluster() + "\"");
    }
    try (Scratch scratch = Scratch.in(dir);
        CheckpointableStore store = openStore(dir)) {
      identity.beginRecovery(cluster);
      StoredLog.applyAll(log, store);
      // The store holds everything now. A rename leaves no half of a log behind.
      for (Path group : DurableFiles.list(dir.resolve("raft"))) {
        DurableFiles.rename(group, scratch.path().resolve(group.getFileName()));
      }
      DurableFiles.sync(dir.resolve("raft"));
      HistoryFork.begin(store, dir, cluster);
      for (GroupFolder further : GroupFolder.all(dir)) {
        further.end(); // it belongs to the old cluster; its data stays
      }
      PeerIncarnations.forget(dir);
      identity.endRecovery();
    } catch (IOException e) {
      throw DataDirectory.unusable(dir, e);
    }
  }

  private static CheckpointableStore openStore(Path dir) {
    return RocksMvccStore.open(
        dir.resolve("store"), StoreOptions.defaults().withFsmSyncMode(SyncMode.SYNC));
  }

  @Override
  public void close() {
    try {
      lock.close();
    } catch (IOException e) {
      throw DataDirectory.unusable(dir, e);
    }
  }

  /* A directory for the length of one call. */
  private record Scratch(Path path) implements AutoCloseable {
    static Scratch in(Path dir) throws IOException {
      DurableFiles.deleteTree(dir.resolve(SCRATCH));
      return new Scratch(Files.createDirectory(dir.resolve(SCRATCH)));
    }

    @Override
    public void close() throws IOException {
      DurableFiles.deleteTree(path);
    }
  }
}
