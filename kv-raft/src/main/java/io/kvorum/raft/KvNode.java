// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.api.Commit;
import io.kvorum.api.GroupMember;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.MvccStore;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.backup.BackupStatus;
import io.kvorum.raft.backup.ClusterBackup;
import io.kvorum.raft.internal.backup.folder.Pruning;
import io.kvorum.raft.internal.cluster.services.NodeServices;
import io.kvorum.raft.internal.node.NodeLifecycle;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.observe.HealthAnswer;
import io.kvorum.raft.observe.NodeListener;
import io.kvorum.raft.observe.NodeStatistics;
import io.kvorum.raft.observe.TimeObserver;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One replica of a replicated store, embedded in this process.
 *
 * <pre>{@code
 * KvNode.Builder settings = KvNode.builder().dataDir(dir).seeds(seeds).replicas(3);
 * try (KvNode node = settings.address(address).start()) {
 *   node.kv().put(key, value);
 *   return node.kv().get(key);
 * }
 * }</pre>
 *
 * <p>Start three nodes, usually in three processes, with the same {@link Builder#seeds seeds} and
 * {@link Builder#replicas replicas(3)}. Beyond loopback, found the cluster once with {@code kv init
 * --at}. Later nodes join it. Then read and write through {@link #kv()} on any node. Without a
 * majority of the replicas, calls end with UnavailableException. A process that holds no replica
 * uses a {@link KvorumClient}.
 *
 * <p><b>Durability.</b> An acknowledged write is fsynced in the Raft log of a majority, in every
 * sync mode. It survives killed processes and power loss as long as a majority of the directories
 * survives.
 *
 * <p><b>Failure.</b> When the disk or the data of a replica fails, the replica stops permanently,
 * and the others continue without it. {@link #failure()} returns the reason, and reads and writes
 * throw StoreFailedException. Close the node, fix the cause, and start it again.
 *
 * <p><b>Threads.</b> All methods may be called from any thread. Nodes of one process share only the
 * threads of Netty and RocksDB.
 */
public final class KvNode implements AutoCloseable {

  private final NodeLifecycle<NodeServices> lifecycle;
  private final KvGroups groups;

  KvNode(GroupSettings settings) {
    this.lifecycle =
        NodeLifecycle.start(
            settings,
            (context, replicas) ->
                new NodeServices(context, replicas, view -> new ClusterStatus(view).lines()));
    this.groups = new KvGroups(lifecycle.node().extension());
  }

  /**
   * Starts a single node for trying Kvorum out, in a directory that is created if it is missing.
   * The node listens on a free port of the loopback interface. The usual way to start is {@link
   * Builder#seeds seeds} with {@link Builder#replicas replicas(3)}; a later start of that kind on
   * this directory, without an id, keeps the data. This method throws the same exceptions as {@link
   * Builder#start}.
   */
  public static KvNode open(Path dir) {
    return builder().dataDir(dir).start();
  }

  /** Returns a builder for a node. */
  public static Builder builder() {
    JarVersions.check();
    return new NodeBuilder();
  }

  /** Returns this replica's id within its group. */
  public String id() {
    return lifecycle.node().context().id();
  }

  /**
   * Returns the replicated store, with the builder's request timeout. This is the usual way to read
   * and write. The store is the first group, until you {@link KvGroups#FIRST shard} it over
   * additional groups.
   */
  public ReplicatedKv kv() {
    return lifecycle.node().kv();
  }

  /**
   * Returns the additional groups of this node. Each has its own log, store, write order and
   * leader. Most services need only {@link #kv()}.
   */
  public KvGroups groups() {
    StackReserve.check();
    return groups;
  }

  /** Returns the API for cluster status and replica placement. */
  public KvCluster cluster() {
    return groups().cluster();
  }

  /**
   * Returns a store that belongs to this replica alone, for data that your service keeps on each
   * host. It is never replicated, and nothing that the leader sends changes it. Write to it with
   * the direct methods, such as {@code applyMutations}; every write is fsynced, or refused with
   * DiskFullException while {@link #isDiskLow}. The methods that apply Raft log entries are
   * refused. Closing the store does nothing; the node closes it. The usual, replicated store is
   * {@link #kv()}.
   */
  public MvccStore localStore() {
    return lifecycle.localStore();
  }

  /**
   * Returns a read-only view of this replica's copy of the replicated key space, as far as the
   * replica has applied the log. It reads at any timestamp, and is not linearizable. Every write is
   * refused. Closing the view does nothing. The usual way to read and write is {@link #kv()}.
   */
  public MvccStore store() {
    return first().store();
  }

  /** Returns the id of the current leader, or empty if this replica knows of none. */
  public Optional<String> leader() {
    return first().leader();
  }

  /**
   * Waits until the group has a leader that a majority follows. From then on the group accepts
   * calls, until that leader is lost.
   *
   * @return the id of the leader
   * @throws UnavailableException if there is no leader before the timeout; the message says why
   */
  public String awaitLeader(Duration timeout) {
    return first().awaitLeader(timeout);
  }

  /** Returns whether this replica was elected and is ready to accept writes, as far as it knows. */
  public boolean isLeader() {
    return first().isLeader();
  }

  /**
   * Transfers leadership to a replica, from whichever replica is the leader. Returns when this
   * replica knows that peer as the leader, at once if it leads already.
   *
   * <p>The transfer blocks writes for at most one election timeout. It rejects a target that is
   * unreachable, unfit to lead, or more than 1,000 entries behind.
   *
   * @throws io.kvorum.api.InvalidArgumentException if the peer is not in the group
   * @throws UnavailableException if that peer does not lead before the timeout; the message says
   *     why
   */
  public void transferLeadership(String peerId, Duration timeout) {
    first().transferLeadership(peerId, timeout);
  }

  /**
   * Returns the members of the group by id, with their status as the leader sees it. If no leader
   * answers within an election timeout, returns this replica's own view. Each voter is also
   * queried, for up to 2 s; if it is not {@link #ready}, {@link GroupMember#trouble} gives the
   * reason.
   */
  public SortedMap<String, GroupMember> members() {
    return first().members();
  }

  /**
   * Adds a replica to the group. The replica must already be running, with a {@link Builder#group}
   * that names it and all members; a replica that was started with {@link Builder#seeds} does not
   * need this call. Call it on any member. The new replica first gets the data, while the others
   * continue without it. The call returns when it is a member and has caught up, as defined by
   * {@link #ready}.
   *
   * <p>A future voter remains a learner until it has caught up, and a group admits one at a time.
   * To cancel, stop it: the leader drops it after a minute, or after 10 s if another change is
   * waiting. Permanent learners are added immediately, and block nothing.
   *
   * @throws io.kvorum.api.InvalidArgumentException if another member has that address, or the
   *     replica there cannot join in its current state
   * @throws UnavailableException if that takes longer than the timeout; the message says why. The
   *     replica may still become a member, and the call can be repeated
   */
  public void addMember(String id, String address, Duration timeout) {
    first().addMember(id, address, timeout);
  }

  /**
   * Replaces a replica with a new one, for example after a host is lost. Calls {@link #addMember},
   * then {@link #removeMember}. The old one stays until the new one has caught up. A replica that
   * comes back under its own name, on an empty directory or at another address, needs no
   * replacement: start it.
   *
   * @param old the name of the replica that leaves
   * @throws io.kvorum.api.InvalidArgumentException as the two calls do, and if both names are equal
   * @throws UnavailableException as the two calls do; the call can be repeated
   */
  public void replaceMember(String old, String id, String address, Duration timeout) {
    first().replaceMember(old, id, address, timeout);
  }

  /**
   * Removes a replica from the group, running or not. Call it on any member. It returns when the
   * replica does not vote any more, at once if it is not a member. A removed replica that is
   * running stops, and cannot start again on its directory. A majority of the others must have
   * caught up. A node that does not answer is removed from its {@link #groups additional groups}
   * too.
   *
   * <p>For an unreachable node, the call fails while one of its groups has no majority. It also
   * fails if no replica of some group with routes responds, because the unreachable node might hold
   * that group. In that case start a node with the old name and address, empty if necessary, and
   * remove it while it runs. Then {@link KvGroups#restore restore} the lost keys from a backup.
   *
   * @throws io.kvorum.api.InvalidArgumentException if it is the last member, if it runs and is a
   *     member of additional groups, or if an additional group may need it for a majority; the
   *     message names the groups
   * @throws UnavailableException if that takes longer than the timeout; the message says why, for
   *     example that no reachable majority would remain
   */
  public void removeMember(String id, Duration timeout) {
    first().removeMember(id, timeout);
  }

  /**
   * Returns the cluster's feature level, which is 5 soon after the first election. A later release
   * may add a level. The cluster rises to it once all nodes support it, unless a node {@link
   * Builder#holdFeatureLevel holds} it, and then no node can go back. Additional groups follow the
   * first one.
   */
  public int featureLevel() {
    return first().featureLevel();
  }

  /** Returns the last log entry that can be read in {@link #store()}. */
  public LogPosition appliedPosition() {
    return first().appliedPosition();
  }

  /**
   * Waits until the log entry with this index can be read in {@link #store()}.
   *
   * @return the last applied entry, at or above the index
   * @throws UnavailableException if the entry is not applied before the timeout
   */
  public LogPosition awaitApplied(long index, Duration timeout) {
    return first().awaitApplied(index, timeout);
  }

  /**
   * Reads and hashes the whole replicated key space of this replica. Replicas at equal positions
   * have equal hashes. Old versions below the watermark are garbage-collected first. The call takes
   * as long as reading everything does; writes continue meanwhile.
   */
  public ReplicaHash hash() {
    return first().hash();
  }

  /**
   * Takes a checkpoint now, so that the log below it can be purged. The log keeps a tail for
   * replicas that are behind. Does nothing when nothing was applied since the last checkpoint.
   *
   * @return the last entry in the newest checkpoint, which is durable
   * @throws UnavailableException if there is none before the timeout
   */
  public LogPosition checkpoint(Duration timeout) {
    return first().checkpoint(timeout);
  }

  /**
   * Writes a full backup of every group of the cluster into a folder, while reads and writes
   * continue. On any node, it holds every write that was acknowledged before this call. A group
   * without a replica here is copied from another node. Files that are unchanged since the previous
   * backup are shared with it. {@link Builder#restore} reads the folder.
   *
   * <p>The folder may be that of {@link #keepClusterBackups}. With additional groups, the call then
   * waits for the keeper's next restore point.
   *
   * <p>A backup does not hold the node-local stores, the members, and groups of one member that
   * several nodes keep under the same name; {@code kv check} lists those groups. A group that was
   * {@link KvGroups#add added} while the first group had no majority is unknown to the other nodes
   * until one of its members has reached that majority.
   *
   * @throws UnavailableException if a group has no majority; the message names the group
   * @throws io.kvorum.api.InvalidArgumentException if the folder belongs to another cluster, or
   *     holds commits that this one has lost
   * @throws io.kvorum.api.StoreLockedException if another backup is being written to the folder
   * @throws io.kvorum.api.CancelledException if the node is closed meanwhile
   * @throws KvException if it cannot be written; the folder's earlier states stay restorable
   */
  public Backup backup(Path folder) {
    StackReserve.check();
    return lifecycle.node().extension().backup(folder).take(true);
  }

  /**
   * Saves what this node has, although its groups may have lost their majority. <b>The backup may
   * lack acknowledged writes</b>, parts of transactions over several groups, and the groups without
   * a replica here. Its check and its restore say so. Prefer {@link #backup}.
   *
   * @param folder must hold no backups
   * @throws KvException if it cannot be written
   */
  public Backup backupWithoutMajority(Path folder) {
    StackReserve.check();
    return lifecycle.node().extension().backup(folder).take(false);
  }

  /**
   * Makes the cluster archive every commit of all its groups in a folder that all nodes reach, such
   * as a bucket. Call it on every node, at each start. One node then archives the commits, so that
   * {@link Builder#restore(Path, Instant)} can restore any time since the first backup, or one
   * restore point per minute if the store is sharded. Another node takes over when that one is
   * lost. Every node reports the folder's {@link #backupAge}. The node stops taking part when the
   * node or the result is closed. Pass the same folder to {@link
   * Builder#checkBackupsBeforeFounding}.
   *
   * <p>The call first checks whose backups the folder holds, for ten seconds at most. A folder that
   * cannot be read becomes a {@link ClusterBackup#problem}. If the node finds only later that its
   * store lacks the folder's last commit, it stops with a {@link #failure}.
   *
   * @param every time between two full backups, 1 minute or more
   * @throws io.kvorum.api.InvalidArgumentException if the folder belongs to another history, and
   *     this store was not restored or recovered from it; or if it holds commits that this store
   *     has lost. The store may have lost its data, so do not serve it
   */
  public ClusterBackup keepClusterBackups(Path folder, Duration every) {
    StackReserve.check();
    return lifecycle.node().extension().keepClusterBackups(folder, every, null);
  }

  /**
   * As {@link #keepClusterBackups(Path, Duration)}, and prunes the folder from time to time, with
   * the limits of {@link io.kvorum.raft.backup.BackupFolder#prune}.
   */
  public ClusterBackup keepClusterBackups(
      Path folder, Duration every, int keep, Duration olderThan) {
    StackReserve.check();
    return lifecycle
        .node()
        .extension()
        .keepClusterBackups(folder, every, new Pruning(keep, olderThan));
  }

  /**
   * Returns the age of the newest state that can be restored from this replica's backups. It does
   * not grow in an idle group while this replica is ready and archives every commit. Until the
   * first backup is written, it counts from the first call of {@link #keepClusterBackups}. A
   * restart does not reset it. Empty if this replica has run no backup since it started. Never
   * blocks.
   *
   * <p>Without a continuous backup, only the backups that this node has written since its start
   * count. Those of {@code kv backup} do not.
   */
  public Optional<Duration> backupAge() {
    return first().backupAge();
  }

  /**
   * Returns the status of this node's part in {@link #keepClusterBackups}. Empty while none runs.
   * Never blocks.
   */
  public Optional<BackupStatus> backupStatus() {
    StackReserve.check();
    return lifecycle.node().extension().backupStatus();
  }

  /**
   * Returns how often leases have lost locks since this replica's start, by reason. Each loss is
   * also logged. Leases of {@link KvGroups#sharded} count here, too.
   *
   * <ul>
   *   <li>{@code not_renewed}: a lease of this node could not confirm a renewal in time.
   *   <li>{@code expired}: the group has ended a lease because it was not renewed. The leader
   *       counts that, and so does the owner if it still considered its locks held.
   *   <li>{@code revoked}: an operator has forced the release of a lock of this node.
   * </ul>
   */
  public SortedMap<String, Long> lostLeases() {
    return first().lostLeases();
  }

  /**
   * Returns how many calls on this node are waiting for a lock or a permit, excluding election
   * candidates.
   */
  public int lockWaiters() {
    return first().lockWaiters();
  }

  /**
   * Returns whether this replica's disk has less free space than the reserve. While that is so,
   * writes submitted to this node, or that this replica would append as the leader, are refused
   * with DiskFullException, except deletes of replicated keys. Entries that the leader sends are
   * still appended.
   */
  public boolean isDiskLow() {
    StackReserve.check();
    return lifecycle.node().context().reserve().isLow();
  }

  /**
   * Returns the last log entry whose effect would still be in this replica's store after a power
   * loss. A restart replays the entries between it and {@link #appliedPosition} from the log.
   */
  public LogPosition durablePosition() {
    return first().durablePosition();
  }

  /** Returns which part of the log this replica keeps, and which part a restart would replay. */
  public LogBacklog logBacklog() {
    return first().logBacklog();
  }

  /**
   * Returns whether this replica is alive. If not, it is closed or has failed permanently, and must
   * be restarted. Use this for your service's liveness probe.
   */
  public HealthAnswer live() {
    return first().live();
  }

  /**
   * Returns whether calls on this replica can be expected to succeed now: it reaches its leader,
   * has caught up in every group of the node (the log, the bytes of large values, the right to
   * vote), makes progress, and its disk is healthy. A replica that is low on space stays ready for
   * reads unless a majority of the group has healthy disks; see {@link #isDiskLow}. Use this for
   * your service's readiness probe, and wait for it before replacing the next disk or host. The
   * answer comes from memory, without a request, and never waits for the disk or the log.
   *
   * <p>A replica does not wait for large values that no member has, for example after a recovery.
   * The log and the answer report their number.
   */
  public HealthAnswer ready() {
    return first().ready();
  }

  /**
   * Returns the statistics of this replica and its group. They are cheap enough to be read every
   * second.
   *
   * @throws UnavailableException if the replica is closed
   */
  public NodeStatistics statistics() {
    return first().statistics();
  }

  /** Registers an observer for the durations of calls. */
  public void addTimeObserver(TimeObserver observer) {
    first().addTimeObserver(observer);
  }

  /** Removes an observer. Does nothing if it is not registered. */
  public void removeTimeObserver(TimeObserver observer) {
    first().removeTimeObserver(observer);
  }

  /**
   * Returns the reason why this replica has stopped; empty while it runs.
   *
   * <p>An {@code Error} of the JVM has these effects:
   *
   * <ul>
   *   <li>In your code, such as a transaction body, codec or listener, it does not affect the node.
   *       The call fails, or the error is logged.
   *   <li>A call needs 24 KiB of its thread's stack. With less it throws StackOverflowError before
   *       it starts, and so does {@link #close}. An overflow during the first use of a class can
   *       leave that class unusable.
   *   <li>If any thread runs out of heap, the node tests itself, and stops if the test fails.
   *   <li>An error during a write, a read or a background task stops the node. So does one that
   *       kills a thread of Raft.
   *   <li>If a thread cannot be created, callbacks and background tasks are delayed. The node stops
   *       if Raft or the store needs the thread.
   *   <li>If an OutOfMemoryError leaves a lock of Ratis locked, the node stops. A call that already
   *       waits for that lock does not return before the process is restarted.
   * </ul>
   */
  public Optional<Throwable> failure() {
    return first().failure();
  }

  /**
   * Closes the replica. It refuses new calls, hands leadership over if it leads (for up to 3 s),
   * fails pending calls, and stops. Afterwards the directory can be opened again. The call is
   * bounded and may be repeated; a second caller waits for the first. An interrupted thread still
   * closes the replica, and stays interrupted. A callback or subscriber of this replica may call
   * it: the call then returns at once, and the replica closes in the background.
   *
   * @throws KvException if the replica could not be stopped in time
   */
  @Override
  public void close() {
    StackReserve.check();
    lifecycle.close();
  }

  /** The first group does the operations that every group has. */
  KvGroup first() {
    return new KvGroup(lifecycle.node().first());
  }

  /**
   * The settings of a node. The usual node needs {@link #dataDir}, {@link #seeds} and {@link
   * #replicas replicas(3)}, and between hosts also {@link #tls}. Nodes that share a host each need
   * {@link #peer(String, String)} too. {@link #group} and {@link #init} are for operators who
   * manage the members by hand.
   */
  public interface Builder {

    /** Sets the directory in which the replica keeps everything. Required. */
    Builder dataDir(Path dir);

    /**
     * Sets the id of this node, and the address at which the other nodes reach it. With {@link
     * #seeds}, both have defaults. A node with this setting alone founds a group of one. <b>Do not
     * let that group grow</b>, because a lost disk can then split the cluster. Add {@link #seeds}
     * and {@link #replicas replicas(3)}, or use {@link KvNode#open} for a single node.
     *
     * <p>On loopback, a node with this setting alone forms a second group if it restarts empty
     * while the other members are unreachable. That group accepts writes and grants locks. When the
     * original group reaches the node, the node stops, and refuses to restart. Save its writes with
     * {@code kv export --dir DIR}, move the directory away, and start it again. With TLS, only a
     * host that may join can make it stop.
     */
    Builder peer(String id, String address);

    /**
     * Sets the id of this node. Its address comes from {@link #address} or the default of {@link
     * #seeds}, or from {@link #group}.
     */
    Builder peer(String id);

    /**
     * Sets the address at which the other nodes reach a node with {@link #seeds}, {@code
     * host:port}. The id comes from {@link #peer(String)}, or has the default that {@link #seeds}
     * describes.
     */
    default Builder address(String address) {
      throw new UnsupportedOperationException(
          "this builder does not support address(...); use peer(id, address)");
    }

    /**
     * Sets the address to listen on, such as {@code 0.0.0.0:7101}, if it is not the one that other
     * nodes connect to. Anything but loopback needs {@link #tls} or {@link #insecureTransport}.
     *
     * <p>The port serves only nodes, clients and the {@code kv} command. It rejects the clients of
     * Ratis.
     */
    Builder bind(String address);

    /**
     * Sets how long {@link #start} waits with {@link #seeds} and {@link #replicas}: for DNS to
     * resolve this host, and again for the cluster. From 1 ms to 1 hour; 5 minutes by default.
     */
    Builder startTimeout(Duration timeout);

    /**
     * Names all replicas by hand, this one included: {@code n1=host:port,n2=host:port,...}. Each
     * node also needs its own {@link #peer(String)}. The usual way is {@link #seeds} with {@link
     * #replicas replicas(3)} instead.
     *
     * <p>Editing this setting does not change the members. A node refuses to start if the ids
     * differ from those in its directory. Use host names, which each new connection resolves again:
     * without seeds, nodes cannot find each other if all their IP addresses change at once.
     */
    Builder group(String peers);

    /**
     * Sets the addresses of some or all nodes, {@code host:port,host:port}. Together with {@link
     * #replicas replicas(3)}, this is the usual way to start. Give every node the same seeds at
     * every start. A DNS name with several addresses stands for all of them.
     *
     * <p>A node on an empty directory joins the cluster of the seeds. With {@link #replicas}, seeds
     * that are all empty form a new cluster, see {@link #founding}. Without that setting they never
     * do: a cluster then begins by {@link #init}, {@link #restore} or {@link Recovery}, and {@link
     * #start} throws UnavailableException if no seed answers within the request timeout.
     *
     * <p>The default {@link #address} of a node is its host name with the port of the seeds. The
     * default {@link #peer(String) id} is the first label of the host name. A directory of a
     * standalone node, as after {@link KvNode#open}, keeps its id and its data instead, and the
     * other nodes join it. Only one such directory can grow into a cluster. On that host the node
     * keeps the id from then on, even after a lost disk.
     *
     * <p>A node contacts its seeds at its start, every second while a peer is missing, and every
     * ten seconds otherwise.
     *
     * <ul>
     *   <li>An empty seed joins the cluster of a node with data that contacts it.
     *   <li>If the seeds belong to different histories, a node is ready only if more seeds share
     *       its history than do not. An unreachable seed counts with its last response. {@link
     *       KvNode#ready} names the differing seeds; the node still serves calls.
     *   <li>An id can move to another address or directory only after its old address has been
     *       unreachable for 2 s. Until then, an empty node with that id fails to start, and a
     *       copied directory stays unready.
     *   <li>To start, a learner needs a voter among its seeds, and its directory must know one
     *       current member.
     * </ul>
     */
    Builder seeds(String addresses);

    /**
     * Sets the number of voting replicas that the cluster keeps of each group, 1 to 7; 3 is usual.
     * Without this setting, members change only by calls such as {@link KvNode#addMember}.
     *
     * <p>With {@link #seeds}, the cluster can be {@linkplain #founding founded} once every seed
     * runs on an empty directory and no member of an earlier cluster responds. A DNS name must
     * resolve to at least this many nodes. {@link #start} waits until the cluster is founded, so
     * start the nodes concurrently. The cluster accepts no writes until it can store the usual
     * number of copies, and the start of a seed waits up to 30 s for that. Within that time it
     * waits up to 5 s for the remaining seeds to vote, so that the cluster survives a failover.
     *
     * <p>The seed with the lowest id founds the cluster, and begins as its only voter. A node that
     * was prepared by {@link #init}, a restore or a recovery accepts writes alone.
     */
    Builder replicas(int count);

    /**
     * Sets whether nodes on empty directories found a cluster by themselves. They cannot
     * distinguish a first start from the loss of all disks. So by default only a standalone node
     * does, and initial members that are all on loopback and have all answered that they are empty.
     * Any other cluster waits for {@code kv init --at}.
     *
     * <p>With false, nodes on loopback wait too; one such seed is enough. True is for tests: it
     * founds on any address, and with a majority of a {@link #group}.
     *
     * <p>A waiting node still joins a cluster that appears. With {@link #seeds}, {@link #start}
     * blocks, and throws UnavailableException after the {@link #startTimeout}. Members of a {@link
     * #group} start, and stay unready. A node that would run alone throws, and needs {@link #init}.
     *
     * <p>A seed keeps the request of {@code kv init --at} only in memory, and drops it when a
     * condition for founding fails. The command repeats its request until its timeout.
     */
    Builder founding(boolean allowed);

    /**
     * Prevents a {@link #founding}, also on request, while a folder holds backups, because they
     * show that the cluster has had data. Pass the folder of {@link KvNode#keepClusterBackups};
     * this setting writes no backups. No cluster is founded while the folder cannot be read. A
     * missing folder counts as empty.
     */
    Builder checkBackupsBeforeFounding(Path folder);

    /**
     * Lets this node answer reads from its own store, without a message, in each group that it has
     * a replica of. That holds for {@link io.kvorum.api.ReadOptions#lease()}, for reads that name
     * no options, and for read-only transactions. They stay linearizable under the assumptions
     * about clocks that {@code lease()} names. An explicit {@link
     * io.kvorum.api.ReadOptions#linearizable()} still asks a majority. Off by default.
     *
     * <p>In return each write waits until this node has logged it, while the node is being read. If
     * the node crashes or pauses, writes wait once, for up to 0.8 s. Nodes may differ in this
     * setting.
     *
     * <p>A node renews its read lease about seven times a second, in each group that it has read in
     * the last 10 s. A node that keeps delaying writes loses that lease. The leader adds up each
     * delay of more than 50 ms, and ends the lease when the sum reaches 1 s. While the node answers
     * in time, the sum falls by 0.1 s each second. The node can get a new lease after 1 s. That
     * wait doubles with each further loss, up to 64 s. An occasional pause of up to 0.45 s does not
     * cost a node its lease, and the pauses of the leader never count against it.
     *
     * @since 0.7
     */
    Builder localReads(boolean isOn);

    /**
     * Keeps the cluster from rising above this {@link KvNode#featureLevel feature level}
     * automatically, so that an upgrade can be rolled back after the last node. One node with this
     * setting holds the whole cluster; give it to all, so that the hold outlasts the removal of any
     * node. {@link KvCluster#raiseFeatureLevel} overrides it. It never lowers the current level.
     *
     * @param level up to the newest level of this release; a level below 5 counts as 5
     */
    Builder holdFeatureLevel(int level);

    /**
     * Founds a new group: prepares the data directory of its first replica, durably on return. Call
     * it once, for one replica, and never as part of every startup: after a lost disk it could
     * found a second group. The usual way, {@link #seeds} with {@link #replicas replicas(3)}, needs
     * no such call.
     *
     * @throws io.kvorum.api.InvalidArgumentException if the directory holds a replica's data, one
     *     of the {@link #seeds} is a member of this cluster, or {@link #group} names other
     *     replicas; nothing was changed
     */
    void init();

    /**
     * Sets a function that looks up the other members' addresses, for example in a service
     * registry. It is called with each member's id, once a second, in a thread of its own, and may
     * block. It may return any address at which the member answers, and overrides the address that
     * the member announces. With TLS, the member's certificate must cover that host. While it
     * throws or returns nothing, the last known address is used, initially the one from {@link
     * #group}. Host names need no lookup: each new connection asks the JVM, which caches its
     * answers. A replica that starts with another address announces it to the others automatically.
     */
    Builder addresses(Function<String, Optional<String>> lookup);

    /**
     * Sets the name of the cluster, "kvorum" by default; replicas of different clusters do not talk
     * to each other.
     */
    Builder cluster(String name);

    /** Sets the options of the replicated store and the node-local store. */
    Builder storeOptions(StoreOptions options);

    /**
     * Sets whether the state machine fsyncs. Unless it is null, this setting overrides the store
     * options.
     */
    Builder fsmSyncMode(@Nullable SyncMode mode);

    /** Sets the default timeout of calls, from 1 ms to 1 hour; 10 s by default. */
    Builder requestTimeout(Duration timeout);

    /**
     * Sets how long a replica waits for an unresponsive leader before it starts an election, chosen
     * at random between these bounds; 600 ms to 1.1 s by default. Replacing a dead leader takes up
     * to two such waits. A leader that pauses for longer than the lower bound may be replaced.
     */
    Builder electionTimeout(Duration min, Duration max);

    /**
     * Sets the maximum number of log entries between two checkpoints, 1 or more; 100,000 by
     * default.
     */
    Builder checkpointEvery(long entries);

    /**
     * Sets the maximum number of log bytes between two checkpoints, 1 MiB or more; 256 MiB by
     * default. A checkpoint is due when this or {@link #checkpointEvery} is reached. Below a
     * checkpoint the log keeps up to half of both bounds, and 10,000 entries at most. It is purged
     * in whole segments of 4 MiB, or of one longer entry. So the log on disk seldom exceeds one and
     * a half times this setting. While a replica is receiving a copy of the data, the log written
     * meanwhile is also retained, as long as the disk has room.
     *
     * <p>The groups of a node share both bounds. When their logs together reach either bound, the
     * group with the longest log takes a checkpoint.
     */
    Builder checkpointBytes(long bytes);

    /**
     * Sets how many writes, and how many bytes of them, may be in flight on this node; 4,096 and 64
     * MiB by default. Further writes are refused with OverloadedException. The groups of a node
     * share both limits, but each group may always have one write in flight, and may always use
     * 1/32 of each limit. The same limits bound the transactions that wait for a contended key,
     * which are counted apart.
     */
    Builder maxInFlight(int requests, long bytes);

    /**
     * Sets the free disk space below which writes are refused with DiskFullException, until space
     * is free again. The default is 712 MiB: three times the bytes that may be in flight, 256 MiB
     * for a flush and a checkpoint, two segments of the log, and 256 MiB for a compaction. With a
     * smaller reserve the writes that were accepted already may fill the disk, which stops the
     * replica.
     */
    Builder diskReserve(long bytes);

    /**
     * Sets how long overwritten and deleted values can still be read and watched: 10 minutes by
     * default, 1 s to 36,500 days (effectively forever). A transaction, a paged scan or a slow
     * watch that lasts longer fails. A longer retention takes more disk for old versions. It is
     * measured in log time, and the leader's setting applies, so give all replicas the same value.
     * Old versions are deleted in the background, from about 10 s after this time.
     */
    Builder retention(Duration time);

    /**
     * Sets how long deleted, overwritten and expired data may stay in the files of the members: 30
     * days by default, 10 s to 36,500 days. The cluster {@linkplain KvCluster#erase erases} by
     * itself, and leaves a fifth of this time for the work. That never shortens the {@link
     * #retention}: if the retention is not shorter than this time, the bound is their sum. The
     * leader's setting applies, so give all replicas the same value.
     *
     * @since 0.12
     */
    Builder eraseWithin(Duration time);

    /**
     * Sets how long the outcomes of this node's writes are remembered after the node was last
     * active, from 1 s to 24 h; 1 h by default. For that long, {@link ReplicatedKv#outcomeOf} can
     * still answer after the node was killed.
     *
     * @since 0.6
     */
    Builder outcomeTimeToLive(Duration timeToLive);

    /**
     * Sets how long the group keeps the uploaded data of an interrupted {@link
     * ReplicatedKv#putStream}, from 1 s to 24 h; 10 minutes by default. A stream that stalls for
     * longer between two chunks ends with UnavailableException.
     */
    Builder uploadTimeToLive(Duration timeToLive);

    /**
     * Encrypts the messages between replicas, which authenticate each other with certificates. All
     * replicas of the group need this setting. With it, addresses may be other than loopback. This
     * replica's certificate must be for its host, as the group names it.
     */
    Builder tls(TlsOptions options);

    /**
     * Allows addresses that are not loopback without {@link #tls}, and admits all users of this
     * host. Replicas neither encrypt nor authenticate their messages, so everybody who reaches the
     * port must be trusted.
     */
    Builder insecureTransport();

    /**
     * Sets a listener that is notified of failures and leader changes in all groups, and of low
     * disk space.
     */
    Builder listener(NodeListener listener);

    /**
     * Fills the data directory, which must be empty or missing, with the newest state in a backup.
     * Call it once before the first {@link #start}, on one of the seeds, which becomes a new
     * cluster of one node. Start it and then the other nodes, on empty directories, with {@link
     * #seeds} and {@link #replicas} as usual. A running cluster is never changed.
     *
     * @param source a folder of backups; or one group's folder or backup in it, which becomes the
     *     first group; or a file with a backup stream of a release up to 0.11
     * @return the last commit that was restored
     * @throws io.kvorum.api.InvalidArgumentException if the directory is not empty, or there is no
     *     such backup; nothing was changed
     * @throws io.kvorum.api.StoreCorruptException if a file of the backup was truncated, modified
     *     or lost; the message names it, and the directory stays empty
     */
    default Commit restore(Path source) {
      return restore(source, MvccStore.LATEST);
    }

    /**
     * As {@link #restore(Path)}, but restores the state at a point in time, by the group's clock. A
     * time between two backups requires the commits archived by {@link KvNode#keepClusterBackups},
     * and is refused without them. A time after the last known commit restores the state at that
     * commit.
     */
    default Commit restore(Path source, Instant time) {
      Preconditions.notNull(time, "time");
      return restore(source, LogTime.ofMillis(time.toEpochMilli() + 1) - 1);
    }

    /** As {@link #restore(Path, Instant)}, with the state that a read at this timestamp saw. */
    Commit restore(Path source, long commitTs);

    /**
     * Starts the replica. When this throws, nothing is left open. Its threads do not keep the
     * process alive: when {@code main} has ended, or thrown, and no thread of yours is left, the
     * process ends, as if it was killed; so keep a thread running, or close the node before
     * exiting. An interrupt does not abort a start that has begun; the thread stays interrupted.
     * Only while the JVM shuts down does an interrupt end the wait, with UnavailableException.
     *
     * <p>A replica that is configured without other members, at a fixed address and on an empty
     * directory, first listens for three election timeouts, 3 to 30 seconds. If a group contacts
     * the replica as its member, the replica joins that group. Otherwise the replica founds a group
     * of one, if {@link #founding} allows that.
     *
     * @throws UnavailableException if the calling thread is interrupted already, or the cluster of
     *     the seeds is not found in time
     * @throws io.kvorum.api.StoreLockedException if the directory is open already
     * @throws io.kvorum.api.AddressInUseException if it cannot listen on its address
     * @throws io.kvorum.api.StoreCorruptException if the files in the directory are damaged
     * @throws io.kvorum.api.StoreFailedException if the directory cannot be used
     * @throws io.kvorum.api.InvalidArgumentException if the configuration is incomplete or
     *     contradicts itself, or the directory belongs to another replica or cluster
     */
    KvNode start();
  }
}
