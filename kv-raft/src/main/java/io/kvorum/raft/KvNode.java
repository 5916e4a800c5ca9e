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
import io.kvorum.api.internal.StackReserve;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.backup.BackupStatus;
import io.kvorum.raft.backup.ClusterBackup;
import io.kvorum.raft.backup.ContinuousBackup;
import io.kvorum.raft.internal.backup.BackupKeeper;
import io.kvorum.raft.internal.cluster.services.NodeServices;
import io.kvorum.raft.internal.node.NodeLifecycle;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.observe.HealthAnswer;
import io.kvorum.raft.observe.NodeListener;
import io.kvorum.raft.observe.NodeStatistics;
import io.kvorum.raft.observe.TimeObserver;
import io.kvorum.store.ArgumentChecks;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.atomic.AtomicReference;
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
 * {@link Builder#replicas replicas(3)}. The nodes form the cluster by themselves, and later nodes
 * join it. Then read and write through {@link #kv()} on any node. Without a majority of the
 * replicas, calls end with UnavailableException. A process that holds no replica uses a {@link
 * KvorumClient}.
 *
 * <p><b>Durability.</b> An acknowledged write is fsynced in the Raft log of a majority, in every
 * sync mode. It survives killed processes and lost power as long as a majority of the directories
 * survives.
 *
 * <p><b>Failure.</b> When the disk or the data of a replica fails, the replica stops for good, and
 * the others go on without it. {@link #failure()} tells the reason, and reads and writes throw
 * StoreFailedException. Close the node, fix the cause, and start it again.
 *
 * <p><b>Threads.</b> All methods may be called from any thread. Nodes of one process share only the
 * threads of Netty and RocksDB.
 */
public final class KvNode implements AutoCloseable {

  private final NodeLifecycle<NodeServices> lifecycle;
  private final AtomicReference<@Nullable KvGroups> groups = new AtomicReference<>();

  KvNode(GroupSettings settings) {
    this.lifecycle =
        NodeLifecycle.start(
            settings,
            (context, replicas) ->
                new NodeServices(context, replicas, view -> new ClusterStatus(view).lines()));
  }

  /**
   * Starts a single node for a first try, in a directory that is created if it is missing. The node
   * listens on a free port of the loopback interface. The usual way to start is {@link
   * Builder#seeds seeds} with {@link Builder#replicas replicas(3)}; a later start of that kind on
   * this directory, without an id, keeps the data. This method throws the same as {@link
   * Builder#start}.
   */
  public static KvNode open(Path dir) {
    return builder().dataDir(dir).start();
  }

  /** Starts describing a replica. */
  public static Builder builder() {
    JarVersions.check();
    return new NodeBuilder();
  }

  /** This replica's name within its group. */
  public String id() {
    return lifecycle.node().context().id();
  }

  /**
   * The replicated store, with the builder's request timeout. This is the usual way to read and
   * write. The store is the first group, until you {@link KvGroups#FIRST spread} it over additional
   * groups.
   */
  public ReplicatedKv kv() {
    return lifecycle.node().kv();
  }

  /**
   * The groups that this node hosts beside its first one. Each has a log and a store of its own, so
   * each has an order and a leader of its own. Most services need only {@link #kv()}.
   */
  public KvGroups groups() {
    StackReserve.check();
    NodeServices services = lifecycle.node().extension();
    return groups.updateAndGet(
        known -> known != null && known.services() == services ? known : new KvGroups(services));
  }

  /** The state of all nodes and groups, and the controls of their placement. */
  public KvCluster cluster() {
    return groups().cluster();
  }

  /**
   * A store that belongs to this replica alone, for data that your service keeps on each host. It
   * is never replicated, and nothing that the leader sends changes it. Write it with the direct
   * family; every write is fsynced, or refused with DiskFullException while {@link #isDiskLow}. The
   * raft family is refused. Closing the store does nothing; the node closes it. The usual,
   * replicated store is {@link #kv()}.
   */
  public MvccStore localStore() {
    return lifecycle.localStore();
  }

  /**
   * A read-only view of this replica's copy of the replicated key space, as far as the replica has
   * applied the log. It reads at any timestamp, and is not linearizable. Every write is refused.
   * Closing the view does nothing. The usual way to read and write is {@link #kv()}.
   */
  public MvccStore store() {
    return first().store();
  }

  /** The id of the leader that this replica knows; empty while it knows none. */
  public Optional<String> leader() {
    return first().leader();
  }

  /**
   * Waits until the group has a leader that a majority follows. From then on the group takes calls,
   * until that leader is lost.
   *
   * @return the id of the leader
   * @throws UnavailableException if there is no leader before the timeout; the message says why
   */
  public String awaitLeader(Duration timeout) {
    return first().awaitLeader(timeout);
  }

  /** Whether this replica was elected and is ready to take writes, as far as it knows. */
  public boolean isLeader() {
    return first().isLeader();
  }

  /**
   * Moves leadership to a replica, whichever replica leads now. Returns when this replica knows
   * that peer as the leader, at once if it leads already.
   *
   * @throws io.kvorum.api.InvalidArgumentException if the peer is not in the group
   * @throws UnavailableException if that peer does not lead before the timeout; the message says
   *     why
   */
  public void transferLeadership(String peerId, Duration timeout) {
    first().transferLeadership(peerId, timeout);
  }

  /**
   * The members of the group, by name, and how each of them does, as the leader sees it. If no
   * leader answers within an election timeout, these are the observations of this replica. Each
   * voter is asked too, for up to 2 s: one that is not {@link #ready} has the reason as its
   * trouble.
   */
  public SortedMap<String, GroupMember> members() {
    return first().members();
  }

  /**
   * Takes a replica into the group. The replica must run already, with a {@link Builder#group} that
   * names it and all members; a replica that was started with {@link Builder#join} does not need
   * this call. Call it on any member. The new replica first gets the data, while the others go on
   * without it. The call returns when it is a member and has caught up, as {@link #ready} means it.
   *
   * @throws io.kvorum.api.InvalidArgumentException if another member has that address, or the
   *     replica there cannot join as it is
   * @throws UnavailableException if that takes longer than the timeout; the message says why. The
   *     replica may still become a member, and the call can be repeated
   */
  public void addMember(String id, String address, Duration timeout) {
    first().addMember(id, address, timeout);
  }

  /**
   * Lets a new replica take the place of another one, for example of a host that is lost: {@link
   * #addMember}, then {@link #removeMember}. The old one stays until the new one has caught up. A
   * replica that comes back under its own name, on an empty directory or at another address, needs
   * no replacement: start it.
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
   * replica does not vote any more, at once if it is no member. A removed replica that runs stops,
   * and cannot start again on its directory. A majority of the others must have caught up. A node
   * that does not answer is removed from its {@link #groups additional groups} too.
   *
   * @throws io.kvorum.api.InvalidArgumentException if it is the last member, if it runs and is a
   *     member of additional groups, or if an additional group may need it for a majority; the
   *     message names the groups
   * @throws UnavailableException if that takes longer than the timeout; the message says why, for
   *     example that no majority would be left that can be reached
   */
  public void removeMember(String id, Duration timeout) {
    first().removeMember(id, timeout);
  }

  /**
   * The level of the features that the cluster uses: 1 for those of version 0.1, 2 for 0.2, 3 for
   * 0.3 and 0.4, and 4 from 0.5 on. It rises by itself once all nodes run a release that knows the
   * next one, unless a node {@link Builder#holdFeatureLevel holds} it. From then on no node can go
   * back to a release of a lower level. Additional groups follow the first one, and never rise
   * above it.
   */
  public int featureLevel() {
    return first().featureLevel();
  }

  /** The last log entry that can be read in {@link #store()}. */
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
   * have equal hashes. Old versions below the watermark are collected before. The call takes as
   * long as reading everything does; writes go on meanwhile.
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
   * Writes a backup of the replicated key space into a folder, while reads and writes go on. It
   * holds everything that this replica has applied, up to one commit, and gets a directory of its
   * own in the folder. Files that the last backup there holds too are shared with it, so another
   * backup costs what has changed. Use a folder on another disk, one for each group. {@link
   * Builder#restore} reads it.
   *
   * <p>A backup does not hold the node-local stores and the members of the group.
   *
   * @throws io.kvorum.api.InvalidArgumentException if the folder is that of another group, or the
   *     store is {@link KvGroups#FIRST spread}
   * @throws io.kvorum.api.StoreLockedException if another backup is being written to the folder
   * @throws KvException if it cannot be written; no part of it stays
   */
  public Backup backup(Path folder) {
    return first().backup(folder);
  }

  /**
   * Writes a backup as a stream, which is not closed. It is complete when this returns; one that is
   * cut or changed is refused when it is restored.
   *
   * @throws java.io.UncheckedIOException if the stream fails
   */
  public void backup(OutputStream out) {
    first().backup(out);
  }

  /**
   * Keeps every commit in a folder of backups until this replica or the result is closed, so that
   * {@link Builder#restore(Path, Instant)} can go to any moment. A backup of everything is added at
   * the start, unless the folder can go on where it ends, and then in this interval. This returns
   * before the first backup is written; no earlier moment can be restored.
   *
   * @param every time between two backups, 1 minute or more; a restore carries out the commits
   *     since the last one
   * @deprecated use {@link #keepClusterBackups}, which fails over and also works after sharding
   */
  @Deprecated(since = "0.6")
  public ContinuousBackup keepBackups(Path folder, Duration every) {
    return first().keepBackups(folder, every);
  }

  /**
   * Lets the cluster keep every commit of its store in a folder that all nodes reach, such as a
   * bucket. Call it on every node, at each start. One node then archives the commits, so that
   * {@link Builder#restore(Path, Instant)} can go to any time since the first backup, or to one
   * point a minute in a sharded store. Another node takes over when that one is lost. Every node
   * reports the folder's {@link #backupAge}. This returns at once, and the node's part ends when
   * the node or the result is closed. Pass the same folder to {@link
   * Builder#checkBackupsBeforeFounding}.
   *
   * @param every time between two full backups, 1 minute or more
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
        .keepClusterBackups(folder, every, new BackupKeeper.Retention(keep, olderThan));
  }

  /**
   * The age of the newest state that the backups of this replica restore. It does not grow in a
   * quiet group while this replica is ready and keeps every commit. Until the first backup is
   * written, it counts from the first call of {@link #keepBackups}. A restart does not reset it.
   * Empty if this replica has neither taken nor kept any since its start. Never blocks.
   */
  public Optional<Duration> backupAge() {
    return first().backupAge();
  }

  /**
   * How this node's continuous backups do: those of {@link #keepClusterBackups}, {@link
   * #keepBackups} and {@link KvGroups#keepBackups}. Empty while none runs. Never blocks.
   */
  public Optional<BackupStatus> backupStatus() {
    StackReserve.check();
    return lifecycle.node().extension().backupStatus();
  }

  /**
   * How often leases have lost locks since this replica's start, by reason. Its log has a line for
   * each. Leases of {@link KvGroups#sharded} count here, too.
   *
   * <ul>
   *   <li>{@code not_renewed}: a lease of this node got no renewal confirmed in time.
   *   <li>{@code expired}: the group has ended a lease for want of renewals. The leader counts
   *       that, and so does the owner if it still took its locks for held.
   *   <li>{@code revoked}: an operator has forced the release of a lock of this node.
   * </ul>
   */
  public SortedMap<String, Long> lostLeases() {
    return first().lostLeases();
  }

  /**
   * How many calls of this node wait for a lock or a permit now. Candidates of elections do not
   * count.
   */
  public int lockWaiters() {
    return first().lockWaiters();
  }

  /**
   * Whether this replica's disk has less free space than the reserve. While that is so, writes that
   * enter here, or that this replica would append as the leader, are refused with
   * DiskFullException, except deletes of replicated keys. Entries that the leader sends are still
   * appended.
   */
  public boolean isDiskLow() {
    StackReserve.check();
    return lifecycle.node().context().reserve().isLow();
  }

  /**
   * The last log entry whose effect would still be in this replica's store after a power loss. A
   * restart replays the entries between it and {@link #appliedPosition} from the log.
   */
  public LogPosition durablePosition() {
    return first().durablePosition();
  }

  /** Tells which part of the log this replica keeps, and which part a restart would replay. */
  public LogBacklog logBacklog() {
    return first().logBacklog();
  }

  /**
   * Whether this replica may go on as it is. If not, it is closed or has failed for good, and only
   * another start can help. For the liveness probe of your service.
   */
  public HealthAnswer live() {
    return first().live();
  }

  /**
   * Whether calls on this replica can be expected to succeed now: it reaches its leader, has caught
   * up in every group of the node (the log, the bytes of large values, the right to vote), makes
   * progress, and its disk is fit. A replica that is low on space stays ready for reads unless a
   * majority of the group is fit; see {@link #isDiskLow}. For the readiness probe of your service,
   * and to wait for between the exchanges of two disks or hosts. The answer comes from memory,
   * without a request, and never waits for the disk or the log.
   */
  public HealthAnswer ready() {
    return first().ready();
  }

  /**
   * The numbers of this replica and its group. They are cheap enough to be read every second.
   *
   * @throws UnavailableException if the replica is closed
   */
  public NodeStatistics statistics() {
    return first().statistics();
  }

  /** Passes the times of calls to an observer from now on. */
  public void addTimeObserver(TimeObserver observer) {
    first().addTimeObserver(observer);
  }

  /** Removes an observer. Does nothing if it is not there. */
  public void removeTimeObserver(TimeObserver observer) {
    first().removeTimeObserver(observer);
  }

  /** The reason why this replica has stopped; empty while it runs. */
  public Optional<Throwable> failure() {
    return first().failure();
  }

  /**
   * Closes the replica. It refuses new calls, hands leadership over if it leads (for up to 3 s),
   * fails the calls that still wait, and stops. Afterwards the directory can be opened again. The
   * call is bounded and may be repeated; a second caller waits for the first. An interrupted thread
   * closes the replica all the same, and stays interrupted. A callback or subscriber of this
   * replica may call it: the call then returns at once, and the replica closes in the background.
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
   * {@link #peer(String, String)} too. {@link #group}, {@link #join} and {@link #init} are for
   * operators who manage the members by hand.
   */
  public interface Builder {

    /** The directory in which the replica keeps everything. Required. */
    Builder dataDir(Path dir);

    /**
     * The id of this node, and the address under which the other nodes reach it. With {@link
     * #seeds}, both have defaults. A node with this setting alone founds a group of one. <b>That
     * use is deprecated</b>, because a lost disk can then split the cluster. Add {@link #seeds} and
     * {@link #replicas replicas(3)}, or use {@link KvNode#open} for a single node.
     */
    Builder peer(String id, String address);

    /**
     * The id of this node. Its address comes from {@link #address} or the default of {@link
     * #seeds}, or from {@link #group}.
     */
    Builder peer(String id);

    /**
     * The address under which the other nodes reach a node with {@link #seeds}, {@code host:port}.
     * The id comes from {@link #peer(String)}, or has the default that {@link #seeds} describes.
     */
    default Builder address(String address) {
      throw new UnsupportedOperationException("this builder takes no address without an id");
    }

    /**
     * The address to listen on, such as {@code 0.0.0.0:7101}, if it is not the one that the others
     * dial. Anything but loopback needs {@link #tls} or {@link #insecureTransport}.
     */
    default Builder bind(String address) {
      throw new UnsupportedOperationException("this builder binds no other address");
    }

    /**
     * How long {@link #start} waits with {@link #seeds} and {@link #replicas}: for DNS to know this
     * host, and again for the cluster. From 1 ms to 1 hour; 5 minutes by default.
     */
    default Builder startTimeout(Duration timeout) {
      throw new UnsupportedOperationException("this builder waits for no cluster");
    }

    /**
     * Names all replicas by hand, this one included: {@code n1=host:port,n2=host:port,...}. Each
     * node also needs its own {@link #peer(String)}. The usual way is {@link #seeds} with {@link
     * #replicas replicas(3)} instead.
     */
    Builder group(String peers);

    /**
     * Addresses of some or all nodes, {@code host:port,host:port}. Together with {@link #replicas
     * replicas(3)}, this is the usual way to start. Give every node the same seeds at every start.
     * A DNS name with several addresses stands for all of them.
     *
     * <p>A node on an empty directory joins the cluster of the seeds. With {@link #replicas}, seeds
     * that are all empty form a new cluster. Without that setting they never do: a cluster then
     * begins by {@link #init}, {@link #restore} or {@link Recovery}, and {@link #start} throws
     * UnavailableException if no seed answers within the request timeout.
     *
     * <p>The default {@link #address} of a node is its host name with the port of the seeds. The
     * default {@link #peer(String) id} is the first label of the host name. A directory that has
     * run alone, as after {@link KvNode#open}, keeps its id and its data instead, and the other
     * nodes join it. Only one such directory can grow into a cluster. On that host the node keeps
     * the id from then on, also after a lost disk.
     */
    default Builder seeds(String addresses) {
      throw new UnsupportedOperationException("this builder takes no seeds");
    }

    /**
     * The number of voting replicas that the cluster keeps of each group, 1 to 7; 3 is usual.
     * Without this setting, members change only by calls such as {@link KvNode#addMember}.
     *
     * <p>With {@link #seeds}, the cluster also forms by itself, once every seed runs on an empty
     * directory and no member of an earlier cluster is heard. A DNS name must lead to at least this
     * many nodes. {@link #start} waits until the cluster is founded, so start the nodes side by
     * side. The cluster takes no writes until they get the usual number of copies, and the start of
     * a seed waits up to 30 s for that.
     */
    default Builder replicas(int count) {
      throw new UnsupportedOperationException("this builder places no replicas");
    }

    /**
     * Whether nodes on empty directories may form a new cluster; true by default. Set it to false
     * in production once the cluster exists: empty nodes cannot tell a first start from the loss of
     * all disks. One seed with this setting stops all seeds, but give it to every node.
     *
     * <p>A node that may not found still restarts and joins, and {@link #init}, {@link #restore}
     * and {@link Recovery} still begin a cluster. Without a cluster, {@link #start} throws
     * UnavailableException, with {@link #seeds} after the {@link #startTimeout}. Members of a
     * {@link #group} start, and stay unready.
     */
    default Builder founding(boolean allowed) {
      throw new UnsupportedOperationException("this builder cannot switch founding off");
    }

    /**
     * Switches {@link #founding} off while a folder holds backups, because they show that the
     * cluster has had data. Pass the folder of {@link KvNode#keepClusterBackups}; this setting
     * writes no backups. Founding also waits while the folder cannot be read, except on a node that
     * runs alone, which logs a warning. A missing folder counts as empty.
     */
    default Builder checkBackupsBeforeFounding(Path folder) {
      throw new UnsupportedOperationException("this builder checks no backups");
    }

    /**
     * Keeps the cluster from rising above this {@link KvNode#featureLevel feature level} by itself,
     * so that an upgrade can be rolled back after the last node. One node with this setting holds
     * the whole cluster; give it to all, so that the hold outlasts the removal of any. {@link
     * KvCluster#raiseFeatureLevel} overrides it. A level that is higher already stays.
     *
     * @param level from 1 to the newest level of this release
     */
    default Builder holdFeatureLevel(int level) {
      throw new UnsupportedOperationException("this builder holds no feature level");
    }

    /**
     * Founds a new group: prepares the data directory of its first replica, durably on return. Call
     * it once, for one replica, and never as a part of the start: after a lost disk it could found
     * a second group. The usual way, {@link #seeds} with {@link #replicas replicas(3)}, needs no
     * such call.
     *
     * @throws io.kvorum.api.InvalidArgumentException if the directory holds a replica's data, one
     *     of the {@link #seeds} is a member of this cluster, or {@link #group} or {@link #join}
     *     name other replicas; nothing was changed
     */
    default void init() {
      throw new UnsupportedOperationException("this builder founds no group");
    }

    /**
     * Joins a running group, instead of {@link #group}. Give the addresses of one or more members,
     * {@code host:port,host:port}, and {@link #peer(String, String)} with the address under which
     * the others reach this replica. {@link #start} asks these members for all others. The replica
     * then gets a copy of the data in the background, and votes once it has everything. Later
     * starts may use the same settings.
     *
     * @deprecated use {@link #seeds}, which only joins unless {@link #replicas} is set
     */
    @Deprecated(since = "0.6")
    default Builder join(String addresses) {
      throw new UnsupportedOperationException("this builder joins no group");
    }

    /**
     * Tells where the other members are reached, for example from a service registry. It is asked
     * for each member by name, once a second, in a thread of its own, and may block. It may return
     * any address at which the member answers, and overrides the address that the member announces.
     * With TLS, the member's certificate must cover that host. While it throws or returns nothing,
     * the last known address counts, at first that of {@link #group}. Host names need no lookup:
     * each new connection asks the JVM, which caches its answers. A replica that starts with
     * another address tells it to the others by itself.
     */
    default Builder addresses(Function<String, Optional<String>> lookup) {
      throw new UnsupportedOperationException("this builder looks up no addresses");
    }

    /**
     * The name of the cluster, "kvorum" by default; replicas of different clusters do not talk to
     * each other.
     */
    Builder cluster(String name);

    /** Settings of the replicated and of the node-local store. */
    Builder storeOptions(StoreOptions options);

    /**
     * Whether the state machine fsyncs. Unless it is null, this setting wins over the store
     * options.
     */
    Builder fsmSyncMode(@Nullable SyncMode mode);

    /** The timeout of every call that names none, from 1 ms to 1 hour; 10 s by default. */
    Builder requestTimeout(Duration timeout);

    /**
     * How long a replica waits for a silent leader before it stands for election, at random between
     * these bounds; 600 ms to 1.1 s by default. Replacing a dead leader takes up to two such waits.
     * A leader that pauses for longer than the lower bound may be replaced.
     */
    Builder electionTimeout(Duration min, Duration max);

    /** Entries of the log between two checkpoints at most, 1 or more; 100,000 by default. */
    Builder checkpointEvery(long entries);

    /**
     * Bytes of the log between two checkpoints at most, 1 MiB or more; 256 MiB by default. A
     * checkpoint is due when this or {@link #checkpointEvery} is reached. Below a checkpoint the
     * log keeps up to half of both bounds, and 10,000 entries at most. It is cut in whole segments
     * of 4 MiB, or of one longer entry. So the log on disk seldom exceeds one and a half times this
     * setting. While a replica that needs a copy comes back, the log written meanwhile stays too,
     * as long as the disk has room.
     *
     * <p>The groups of a node share both bounds. When their logs together reach one, the longest
     * log takes a checkpoint.
     */
    Builder checkpointBytes(long bytes);

    /**
     * How many writes, and how many bytes of them, may be in flight on this node; 4,096 and 64 MiB
     * by default. Further writes are refused with OverloadedException. The groups of a node share
     * both limits, but each group may always have one write, and a 32nd of them.
     */
    Builder maxInFlight(int requests, long bytes);

    /**
     * The free disk space below which writes are refused with DiskFullException, until space is
     * free again. The default is 712 MiB: three times the bytes that may be in flight, 256 MiB for
     * a flush and a checkpoint, two segments of the log, and 256 MiB for a compaction. With a
     * smaller reserve the writes that were accepted already may fill the disk, which stops the
     * replica.
     */
    Builder diskReserve(long bytes);

    /**
     * How long overwritten and deleted values can still be read and watched: 10 minutes by default,
     * 1 s to 36,500 days, which is for ever. A transaction, a paged scan or a slow watch that lasts
     * longer fails. A longer retention takes more disk for old versions. The time is that of the
     * log, and the setting of the leader counts, so give all replicas the same. Old versions are
     * deleted in the background, from about 10 s after this time.
     */
    Builder retention(Duration time);

    /**
     * How long the outcomes of this node's writes are remembered after its last sign of life, from
     * 1 s to 24 h; 1 h by default. For that long, {@link ReplicatedKv#outcomeOf} can still answer
     * after the node was killed.
     *
     * @since 0.6
     */
    default Builder outcomeTimeToLive(Duration timeToLive) {
      return sessionTimeToLive(timeToLive);
    }

    /**
     * The former name of {@link #outcomeTimeToLive}.
     *
     * @deprecated use {@link #outcomeTimeToLive}
     */
    @Deprecated(since = "0.6")
    Builder sessionTimeToLive(Duration timeToLive);

    /**
     * How long the group keeps the parts of an interrupted {@link ReplicatedKv#putStream}, from 1 s
     * to 24 h; 10 minutes by default. A stream that stalls for longer between two parts ends with
     * UnavailableException.
     */
    Builder uploadTimeToLive(Duration timeToLive);

    /**
     * Encrypts the messages between replicas, which prove by certificates who they are. All
     * replicas of the group need this setting. With it, addresses may be other than loopback. This
     * replica's certificate must be for its host, as the group names it.
     */
    default Builder tls(TlsOptions options) {
      throw new UnsupportedOperationException("this builder has no TLS");
    }

    /**
     * Allows addresses that are not loopback without {@link #tls}. Replicas neither encrypt nor
     * authenticate their messages, so every host of the network must be trusted.
     */
    Builder insecureTransport();

    /** Sets a listener, which hears of failures and leaders of all groups, and of a low disk. */
    default Builder listener(NodeListener listener) {
      throw new UnsupportedOperationException("this builder takes no listener");
    }

    /**
     * Fills the data directory, which must be empty or missing, with the newest state in a backup.
     * Call it once before the first {@link #start}, on one of the seeds, which becomes a new
     * cluster of one node. Start it and then the other nodes, on empty directories, with {@link
     * #seeds} and {@link #replicas} as usual. A running cluster is never changed.
     *
     * @param source the folder of {@link KvNode#backup(Path)}, one backup in it, or a file that
     *     holds what {@link KvNode#backup(OutputStream)} has written
     * @return the last commit that was restored
     * @throws io.kvorum.api.InvalidArgumentException if the directory holds something, or there is
     *     no such backup; nothing was changed
     * @throws io.kvorum.api.StoreCorruptException if a file of the backup was cut, changed or lost;
     *     the message names it, and the directory stays empty
     */
    default Commit restore(Path source) {
      return restore(source, MvccStore.LATEST);
    }

    /**
     * As {@link #restore(Path)}, with the state at a moment, by the clock of the group. Between two
     * backups it takes the commits that {@link KvNode#keepClusterBackups} has kept; without them it
     * is refused. For a moment after the last commit that is known, this is the state of that
     * commit.
     */
    default Commit restore(Path source, Instant time) {
      ArgumentChecks.notNull(time, "time");
      return restore(source, LogTime.ofMillis(time.toEpochMilli() + 1) - 1);
    }

    /** As {@link #restore(Path, Instant)}, with the state that a read at this timestamp saw. */
    default Commit restore(Path source, long commitTs) {
      throw new UnsupportedOperationException("this builder restores nothing");
    }

    /**
     * Starts the replica. When this throws, nothing is left open. Its threads do not keep the
     * process alive: when {@code main} has ended, or thrown, and no thread of yours is left, the
     * process ends, as if it was killed; so a server waits for something, or closes the node and
     * ends. An interrupt does not break off a start that has begun; the thread stays interrupted.
     * Only while the JVM shuts down does an interrupt end the wait, with UnavailableException.
     *
     * <p>A replica that is named alone, at a fixed address and on an empty directory, first listens
     * for three election timeouts, 3 to 30 seconds. If a group calls the replica as its member, the
     * replica joins that group. Otherwise the replica founds a group of one.
     *
     * @throws UnavailableException if the calling thread is interrupted already, or the cluster of
     *     the seeds is not found in time
     * @throws io.kvorum.api.StoreLockedException if the directory is open already
     * @throws io.kvorum.api.AddressInUseException if it cannot listen on its address
     * @throws io.kvorum.api.StoreCorruptException if the files in the directory are damaged
     * @throws io.kvorum.api.StoreFailedException if the directory cannot be used
     * @throws io.kvorum.api.InvalidArgumentException if the description is incomplete or
     *     contradicts itself, or the directory is that of another replica or cluster
     */
    KvNode start();
  }
}
