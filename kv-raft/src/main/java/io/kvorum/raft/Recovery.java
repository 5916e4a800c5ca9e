// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.fsm.interpret.BlobReads;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionState;
import io.kvorum.raft.internal.backup.format.BackupBlobs;
import io.kvorum.raft.internal.cluster.shard.Sharding;
import io.kvorum.raft.internal.group.Audit;
import io.kvorum.raft.internal.group.AuditEvent;
import io.kvorum.raft.internal.group.Origin;
import io.kvorum.raft.internal.group.blob.BlobStore;
import io.kvorum.raft.internal.group.log.StoredLog;
import io.kvorum.raft.internal.node.resources.DataDirectory;
import io.kvorum.raft.internal.node.resources.Environment;
import io.kvorum.raft.internal.node.resources.GroupFolder;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.node.resources.PeerAddress;
import io.kvorum.raft.internal.node.resources.ReplicaIdentity;
import io.kvorum.raft.internal.node.resources.StoppedReplica;
import io.kvorum.raft.internal.node.startup.HistoryFork;
import io.kvorum.raft.internal.ratis.RatisEnvironment;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.store.DirectoryLock;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers a group that has permanently lost a majority of its replicas. One surviving replica
 * becomes the only member of a new cluster, which others can join. This replica must not run
 * meanwhile.
 *
 * <p>The new cluster has another name, so old replicas that come back cannot reach it, and old and
 * new writes never mix. Acknowledged writes after {@link #last} are lost. So compare {@link #last}
 * of all surviving replicas, and choose the one with the highest position.
 *
 * <p>The additional groups of the node continue in the new cluster, each with this node as its only
 * member. To recover one additional group within a running cluster, see {@link #open(Path,
 * String)}.
 *
 * <pre>{@code
 * try (Recovery recovery = Recovery.open(dir)) {
 *   System.out.println("the log ends at " + recovery.last()); // take the replica with the highest
 *   recovery.begin("orders-2", address);
 * }
 * }</pre>
 */
public final class Recovery implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Recovery.class);
  private static final String SCRATCH = "recovery";

  private final Path dir;
  private final Scheduler scheduler;
  private final Environment environment;
  private final DirectoryLock lock;
  private final ReplicaIdentity node;
  private final @Nullable String group;
  private final StoppedReplica lost;
  private final SortedMap<String, StoppedReplica> additional = new TreeMap<>();

  private Recovery(
      Path dir,
      DirectoryLock lock,
      @Nullable String group,
      Scheduler scheduler,
      Environment environment)
      throws IOException {
    this.dir = dir;
    this.scheduler = scheduler;
    this.environment = environment;
    this.lock = lock;
    this.node = ReplicaIdentity.read(dir);
    this.group = group;
    if (group == null) {
      this.lost = StoppedReplica.read(dir, environment);
      for (GroupFolder folder : GroupFolder.all(dir)) {
        try {
          additional.put(folder.name(), readAdditional(folder));
        } catch (InvalidArgumentException | StoreCorruptException e) {
          LOG.warn(
              "the recovery will skip group {}, because its replica on this node is"
                  + " unusable: {}",
              folder.name(),
              e.getMessage());
        }
      }
    } else if (node.isRecovering()) {
      throw new InvalidArgumentException(
          "cannot recover the group: an earlier recovery of the node in "
              + dir
              + " was interrupted; repeat that recovery first");
    } else {
      this.lost = readAdditional(GroupFolder.of(dir, group));
    }
  }

  private StoppedReplica readAdditional(GroupFolder folder) throws IOException {
    if (!ReplicaCheck.isReplica(folder.path())) {
      throw new InvalidArgumentException(dir + " holds no replica of group " + folder.name());
    }
    StoppedReplica replica = StoppedReplica.read(folder.path(), environment);
    ReplicaIdentity identity = replica.identity();
    String cluster = GroupSettings.clusterOf(node.cluster(), folder.name());
    if (!node.isRecovering() && !cluster.equals(identity.cluster())) {
      throw new InvalidArgumentException(
          folder.path() + " holds the data of " + identity.cluster() + ", not of " + cluster);
    } else if (!replica.members().isEmpty()
        && !identity.isRecovering()
        && !replica.members().containsKey(identity.replica())) {
      throw new InvalidArgumentException(
          "replica "
              + identity.replica()
              + " was removed from group "
              + folder.name()
              + ": recover from another replica");
    }
    return replica;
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
    return open(dataDir, null, Scheduler.SYSTEM, new RatisEnvironment());
  }

  /**
   * Opens a node's replica of an additional group, for {@link #begin()}. All other methods then
   * refer to that group. Changes nothing, and throws as {@link #open(Path)}.
   *
   * @param dataDir the data directory of the node
   */
  public static Recovery open(Path dataDir, String group) {
    KvGroups.checkName(group);
    return open(dataDir, group, Scheduler.SYSTEM, new RatisEnvironment());
  }

  static Recovery open(
      Path dataDir, @Nullable String group, Scheduler scheduler, Environment environment) {
    Path dir = dataDir.toAbsolutePath().normalize();
    if (!ReplicaCheck.isReplica(dir)) {
      throw new InvalidArgumentException(dir + " is not a replica's data directory");
    }
    environment.checkLibraries();
    try {
      DirectoryLock lock = DirectoryLock.takeExisting(dir);
      try {
        return new Recovery(dir, lock, group, scheduler, environment);
      } catch (IOException | RuntimeException e) {
        lock.close();
        throw e;
      }
    } catch (IOException e) {
      throw DataDirectory.unusable(dir, e);
    }
  }

  /** Returns the id of the replica. */
  public String replica() {
    return node.replica();
  }

  /** Returns the name of its cluster. */
  public String cluster() {
    return node.recovers();
  }

  /**
   * Returns the address of each voter and learner of the old group, by name, as this replica knows
   * them.
   */
  public SortedMap<String, String> members() {
    return new TreeMap<>(lost.members());
  }

  /** Returns the position of the last log entry on this replica. All entries up to it are kept. */
  public LogPosition last() {
    return lost.last();
  }

  /** Returns the approximate time of the newest write that this replica has applied. */
  public Instant written() {
    return lost.written();
  }

  /**
   * Returns the additional groups that continue in the new cluster, each with its {@link #last}
   * entry. A replica that is damaged, was removed, or was still getting its copy is not among them;
   * its files are kept.
   */
  public SortedMap<String, LogPosition> groups() {
    SortedMap<String, LogPosition> ends = new TreeMap<>();
    additional.forEach((name, replica) -> ends.put(name, replica.last()));
    return ends;
  }

  /**
   * Returns the additional groups that hold keys of the store and are not among {@link #groups}.
   * Their keys cannot be used in the new cluster until they are {@link KvGroups#restore restored}.
   * To keep such a group, first copy its folder {@code groups/NAME} from another node's directory.
   */
  public SortedSet<String> missingGroups() {
    try (CheckpointableStore store = StoppedReplica.openStore(lost.dir(), environment)) {
      SortedSet<String> missing = new TreeSet<>(Sharding.groupsWithKeys(store));
      missing.removeAll(additional.keySet());
      return missing;
    }
  }

  /**
   * Returns the keys of large values whose bytes this replica lacks, in order. Such a value cannot
   * be read in the new group. Reads all large values, those of {@link #groups} too.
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
   * @throws InvalidArgumentException if a source is not a directory
   */
  public List<byte[]> completeValues(List<Path> sources) {
    Preconditions.notNull(sources, "sources");
    try {
      List<Path> directories = new ArrayList<>();
      for (Path source : sources) {
        if (!Files.isDirectory(source)) {
          throw new InvalidArgumentException(source + " is neither a data directory nor a backup");
        }
        directories.addAll(BackupBlobs.in(source));
      }
      SortedSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
      keys.addAll(completeValues(lost, directories));
      for (StoppedReplica replica : additional.values()) {
        keys.addAll(completeValues(replica, directories));
      }
      return List.copyOf(keys);
    } catch (IOException e) {
      throw DataDirectory.unusable(dir, e);
    }
  }

  /* On a copy: the end of the log counts as committed only when the recovery begins. */
  private List<byte[]> completeValues(StoppedReplica replica, List<Path> directories)
      throws IOException {
    try (Scratch scratch = Scratch.in(replica.dir())) {
      Path checkpoint = scratch.path().resolve("checkpoint");
      try (CheckpointableStore store = StoppedReplica.openStore(replica.dir(), environment)) {
        var _ = store.checkpoint(checkpoint);
      }
      try (CheckpointableStore copy = StoppedReplica.openStore(scratch.path(), environment)) {
        copy.installCheckpoint(checkpoint);
        StoredLog.applyAll(replica.log(), copy);
        return BlobReads.keys(copy, lackingAfterCopying(copy, directories));
      }
    }
  }

  private Set<Blob> lackingAfterCopying(CheckpointableStore store, List<Path> directories)
      throws IOException {
    BlobStore blobs = BlobStore.open(dir.resolve("parts"));
    Set<Blob> wanted = new HashSet<>();
    long _ = BlobReads.visit(store, wanted::add);
    Set<Blob> lacking = new HashSet<>();
    for (Blob blob : wanted) {
      if (blobs.read(blob) == null) {
        BackupBlobs.find(blob, directories)
            .ifPresentOrElse(
                bytes -> blobs.store(blob, ByteBuffer.wrap(bytes)), () -> lacking.add(blob));
      }
    }
    return lacking;
  }

  /**
   * Makes this node the only member of a new cluster and of its {@link #groups}, with new
   * histories; durable on return. After a crash in the middle, the replica starts only after this
   * call is repeated.
   *
   * @param cluster the name of the new cluster
   * @param address {@code host:port} at which the others will reach the replica
   * @throws InvalidArgumentException if the cluster keeps its old name, or the address is not of
   *     the form {@code host:port}
   */
  public void begin(String cluster, String address) {
    if (group != null) {
      throw new InvalidArgumentException(
          "cannot recover additional group "
              + group
              + " into a new cluster; call begin() without arguments to recover it within its"
              + " existing cluster");
    }
    var _ = PeerAddress.of(replica(), address);
    if (cluster.isBlank() || cluster.equals(cluster())) {
      throw new InvalidArgumentException(
          "the new cluster needs a name other than \"" + cluster() + "\"");
    }
    try {
      node.beginRecovery(cluster);
      for (GroupFolder folder : GroupFolder.all(dir)) {
        if (!additional.containsKey(folder.name())) {
          folder.end(); // it belongs to the old cluster; its data stays
        }
      }
      commitDecided(cluster);
      for (Map.Entry<String, StoppedReplica> each : additional.entrySet()) {
        fork(each.getValue(), GroupSettings.clusterOf(cluster, each.getKey()), HistoryFork::begin);
        endAdditional(each.getKey(), each.getValue());
      }
      fork(lost, cluster, HistoryFork::begin);
      audit(cluster);
      node.endRecovery();
    } catch (IOException e) {
      throw DataDirectory.unusable(dir, e);
    }
  }

  /**
   * Makes this node the only member of the additional group, with a new history; durable on return.
   * The group keeps its name and its routes. After a crash in the middle, it starts only after this
   * call is repeated.
   *
   * <p>If the group has routes, the other nodes set their old replicas aside once this node runs
   * again. Otherwise delete them before these nodes {@link KvGroups#join join} the group. Old
   * replicas never mix with the new ones, but a majority of them would serve the old data.
   *
   * @throws InvalidArgumentException unless this was opened by {@link #open(Path, String)}
   */
  public void begin() {
    if (group == null) {
      throw new InvalidArgumentException(
          "a cluster name and an address are required, because recovering the first group"
              + " creates a new cluster: call begin(cluster, address)");
    }
    String cluster = GroupSettings.clusterOf(cluster(), group);
    try {
      lost.identity().beginRecovery(cluster, replica());
      fork(lost, cluster, HistoryFork::beginInCluster);
      audit(cluster);
      endAdditional(group, lost);
    } catch (IOException e) {
      throw DataDirectory.unusable(dir, e);
    }
  }

  private void audit(String cluster) throws IOException {
    new Audit(replica(), cluster, scheduler)
        .logFor(dir, AuditEvent.of("recover", Origin.here()).with("written", written()));
  }

  /*
   * The id of a transaction names its coordinator in the old cluster, so none can end later. Those
   * that a coordinator here has committed are committed everywhere, before any fork aborts the rest.
   */
  private void commitDecided(String cluster) throws IOException {
    for (Map.Entry<String, StoppedReplica> each : additional.entrySet()) {
      each.getValue()
          .identity()
          .beginRecovery(GroupSettings.clusterOf(cluster, each.getKey()), replica());
    }
    List<StoppedReplica> all = new ArrayList<>(additional.values());
    all.add(lost); // it may have routes, too
    Set<TransactionId> prepared = new HashSet<>();
    for (StoppedReplica replica : all) {
      try (CheckpointableStore store = StoppedReplica.openStore(replica.dir(), environment)) {
        StoredLog.applyAll(replica.log(), store);
        prepared.addAll(StateReads.prepared(store));
      }
    }
    if (prepared.isEmpty()) {
      return;
    }
    Set<TransactionId> committed = new HashSet<>();
    for (StoppedReplica replica : all) {
      try (CheckpointableStore store = StoppedReplica.openStore(replica.dir(), environment)) {
        prepared.stream().filter(id -> isCommitted(store, id)).forEach(committed::add);
      }
    }
    for (StoppedReplica replica : all) {
      try (CheckpointableStore store = StoppedReplica.openStore(replica.dir(), environment)) {
        HistoryFork.commit(
            store, StateReads.prepared(store).stream().filter(committed::contains).toList());
      }
    }
  }

  /* In the coordinator, or in a participant that has heard from it. */
  private static boolean isCommitted(CheckpointableStore store, TransactionId id) {
    return StateReads.transaction(store, id)
        .filter(state -> state instanceof TransactionState.Ended end && end.isCommitted())
        .isPresent();
  }

  private void fork(StoppedReplica replica, String cluster, HistoryFork.Step step)
      throws IOException {
    HistoryFork.replaceLog(replica.dir(), replica.log(), cluster, step, scheduler, environment);
  }

  private void endAdditional(String name, StoppedReplica replica) throws IOException {
    GroupFolder.of(dir, name).beginRecovered();
    replica.identity().endRecovery();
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
      DurableFiles.createClosed(dir.resolve(SCRATCH));
      return new Scratch(dir.resolve(SCRATCH));
    }

    @Override
    public void close() throws IOException {
      DurableFiles.deleteTree(path);
    }
  }
}
