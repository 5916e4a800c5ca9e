// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.api.Commit;
import io.kvorum.api.GroupExistsException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.RoutedRange;
import io.kvorum.api.Routes;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.UnknownGroupException;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.raft.internal.cluster.services.NodeServices;
import io.kvorum.raft.internal.cluster.shard.Sharding;
import io.kvorum.raft.internal.group.Origin;
import io.kvorum.raft.internal.node.HostedReplica;
import io.kvorum.raft.internal.node.Replicas;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.node.resources.GroupFolder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The additional groups that a node hosts besides its first group. They share its port, TLS,
 * settings, call threads, disk reserve, log cache and schedule of checkpoints. They also share its
 * memory budget, so a busy group can use what idle ones leave. Each has a log, a store and a leader
 * of its own, so there is no order between the writes of two groups. The groups restart with the
 * node. Most services need no additional group, and use only {@link KvNode#kv()}.
 *
 * <pre>{@code
 * KvGroup orders = node.groups().add("orders", members); // on each of the members
 * orders.awaitLeader(Duration.ofSeconds(10));
 * orders.kv().put(key, value);
 * return orders.kv().get(key);
 * }</pre>
 *
 * <p>All methods may be called from any thread; changes are made one at a time.
 */
public final class KvGroups {

  /**
   * The name of the first group in routes. After {@code route(Routes.all(FIRST))}, the keys of
   * {@link KvNode#kv} can be {@link #move moved} to additional groups while the service runs. From
   * then on {@link KvNode#kv} and {@link KvorumClient#kv()} are the store that {@link #sharded}
   * describes. That cannot be undone.
   */
  public static final String FIRST = Sharding.FIRST;

  private final NodeServices services;
  private final Replicas replicas;
  private final Sharding sharding;
  private final KvCluster cluster;
  private final Map<String, KvGroup> handles = new ConcurrentHashMap<>();

  KvGroups(NodeServices services) {
    this.services = services;
    this.replicas = services.replicas();
    this.sharding = services.sharding();
    this.cluster = new KvCluster(services);
  }

  NodeServices services() {
    return services;
  }

  /** This node's replica of its first group. */
  Replica first() {
    return replicas.first();
  }

  Sharding sharding() {
    return sharding;
  }

  KvCluster cluster() {
    return cluster;
  }

  /* One handle for each start of a replica. */
  private KvGroup handle(HostedReplica hosted) {
    handles.keySet().retainAll(replicas.additional().keySet());
    return handles.compute(
        hosted.name(),
        (name, known) -> known != null && known.hosted() == hosted ? known : new KvGroup(hosted));
  }

  /**
   * Starts this node's replica of a group. Make the same call on each member, in any order; the
   * group accepts calls once all have done so. If the replica is already running, it is returned.
   * If it has failed, it is started again.
   *
   * <p>A node without data of the group asks the other nodes first. If the group runs on some of
   * these members, the node {@link #join joins} it.
   *
   * <p>After a node has {@link #remove deleted} a group's data, the group is re-created empty only
   * when all members have made this call and none has old data, because an offline member could
   * bring that data back.
   *
   * <p>The usual store, {@link KvNode#kv()}, needs no such call.
   *
   * <p>A name is unique in the cluster, except for groups that have a single member and no routes.
   * A client reaches the group with {@link KvorumClient#kv(String)}.
   *
   * @param name 1 to 64 lower-case letters, digits, '-', '_' and '.', beginning with a letter or a
   *     digit
   * @param members all members, this node included, as in {@link KvNode.Builder#group}
   * @throws InvalidArgumentException if the name or the members are invalid
   * @throws GroupExistsException if the group exists on this node with different members, or on
   *     different nodes
   * @throws StoreFailedException if its directory cannot be used
   */
  public KvGroup add(String name, String members) {
    StackReserve.check();
    return handle(services.add(name, members));
  }

  /**
   * Adds this node to a group that exists on other nodes, for example to replace a lost host. The
   * new replica first gets the data, while the others continue without it; see {@link
   * KvGroup#members}. It keeps trying until it is a member; until it has the data, {@link #sharded}
   * on this node uses the other replicas. If the replica is already running, it is returned. From
   * now on it starts with the node. The usual store, {@link KvNode#kv()}, needs no such call.
   *
   * @throws UnavailableException if no other node reports that it hosts the group
   * @throws StoreFailedException if its directory cannot be used
   */
  public KvGroup join(String name) {
    StackReserve.check();
    return handle(services.join(name));
  }

  /**
   * Returns an additional group that this node hosts. The usual store is {@link KvNode#kv()}.
   *
   * @throws UnknownGroupException if this node does not host the group
   */
  public KvGroup get(String name) {
    StackReserve.check();
    checkName(name);
    return handle(replicas.get(name));
  }

  /** Returns the additional groups of this node, by name. */
  public SortedMap<String, KvGroup> all() {
    StackReserve.check();
    SortedMap<String, KvGroup> all = new TreeMap<>();
    replicas.additional().forEach((name, hosted) -> all.put(name, handle(hosted)));
    return all;
  }

  /**
   * Stops and removes this node's replica of a group. The other members still count this node as a
   * member, unless {@link KvGroup#removeMember} was called before. A group that has lost a majority
   * in this way is unavailable.
   *
   * @param deleteData whether the group's data on this node is deleted; if not, {@link #add} brings
   *     it back
   * @throws UnknownGroupException if this node does not host it
   * @throws InvalidArgumentException if it has {@link #route routes} and this node is a member;
   *     {@link #retire} removes such a group
   * @throws UnavailableException if the routes cannot be read now
   */
  public void remove(String name, boolean deleteData) {
    StackReserve.check();
    checkName(name);
    services.replicaCalls().remove(name, deleteData);
  }

  /**
   * Permanently removes a group that has {@link #route routes} and no longer holds any keys, on all
   * nodes. The group need not have a majority. Each node deletes its replica when it learns of
   * this. The call may be repeated.
   *
   * <p>The old versions of its former keys are deleted with it: a read, page or watch from before
   * they were moved ends with ReadTimestampCompactedException. To avoid that, wait for the
   * retention period first. The name cannot be used again, so remove calls of {@link #add} and
   * {@link KvCluster#createGroup} with that name from your service.
   *
   * <p>A replica that has never learned the group's routes is moved to {@code outdated/} in the
   * data directory instead of being deleted.
   *
   * @throws InvalidArgumentException if the group has no routes, holds a range, or is about to
   *     receive one
   * @throws UnavailableException if a group that holds keys does not answer before the timeout, or
   *     a transaction or move still depends on this group; the message says which
   */
  public void retire(String name, Duration timeout) {
    StackReserve.check();
    services.retire(name, timeout);
  }

  /**
   * Restores a group with {@link #route routes} that has permanently lost its majority, from the
   * newest state in a backup. This node becomes its only member; the others {@link #join} it, or
   * get it by placement. The other groups continue meanwhile. Every node sets its old replica of
   * the group aside, in {@code outdated/} of its data directory.
   *
   * <p>Later writes to the group are lost, including its part of any cross-group transaction; the
   * other groups keep their parts. If a replica is left, {@link Recovery#open(Path, String)}
   * usually loses less.
   *
   * <p>A prepared part of a cross-group transaction follows its coordinator's decision, which is
   * remembered for 20 minutes; after that the part is aborted. If the backup is from before a
   * {@link Recovery} renamed the cluster, the part is committed if any group has committed the
   * transaction. Watches over several groups may fail even if nothing was lost, and so do watches
   * of keys whose move has lost a step. All this holds after {@link Recovery#begin()} too.
   *
   * <p>Two mistakes are not always detected. Keys that have left the group and returned since the
   * backup are noticed only within the retention. The backup of a single group from another store
   * is noticed only by a node that has an old replica.
   *
   * @param source a folder of backups, or one backup of this group in it
   * @return the last commit that was restored
   * @throws GroupExistsException if a majority of the group answers
   * @throws InvalidArgumentException if the group has no routes, there is no backup of it, or keys
   *     have moved to it or from it since the backup; nothing was changed
   * @throws io.kvorum.api.StoreCorruptException if the backup is damaged; nothing was changed
   */
  public Commit restore(String name, Path source) {
    StackReserve.check();
    return services.restore().run(name, source, Origin.here());
  }

  /**
   * Defines which group holds which keys of {@link #sharded}. Do so once, on any node, when all
   * these groups run. The same call may be repeated on each node at each start; it changes nothing
   * then, even if keys were {@link #move moved} since.
   *
   * <p>Begin with {@code Routes.all(FIRST)}, and {@link #move} ranges from there. No key moves in
   * the first three seconds, so that every process learns the routes. Routes that leave out the
   * first group make a second store, which only {@link #sharded} reaches. After that, {@link
   * KvNode#kv} can no longer be sharded.
   *
   * @throws UnknownGroupException if no node answers for one of the groups
   * @throws InvalidArgumentException if the routes name {@link #FIRST} together with other groups
   * @throws GroupExistsException if other routes are defined already, or a name refers to two
   *     groups
   */
  public void route(Routes routes) {
    StackReserve.check();
    services.route(routes);
  }

  /**
   * Moves a key range of {@link #sharded} to a group, and waits for the move to finish. Reads,
   * writes and watches continue, although writes pause briefly. The nodes move the range piece by
   * piece, and continue if this node stops. A later move of the same keys supersedes this one; to
   * cancel a move, move the keys back to the group that holds them.
   *
   * <p>The source's leader sends the keys in batches of up to 16 MiB. Moves that have no group in
   * common run concurrently. Tokens and earlier timestamps remain valid. Keys can move back to
   * {@link #FIRST}.
   *
   * <p>Writes of 64 KiB or more to keys that still have to move are throttled to half the speed of
   * the move. So are the source group's staged writes, which have a value above 1 MiB, or more than
   * 2 MiB in total. Each waits at most five seconds, or half its timeout. Cross-group transactions,
   * small writes, or very many writers can still outrun a move.
   *
   * @param group the target group, hosted on any nodes; a group without routes must be empty
   * @param timeout how long to wait; the move continues after it
   * @throws UnknownGroupException if no node answers for the group
   * @throws InvalidArgumentException if there are no keys in the range, or the group holds data of
   *     its own
   * @throws KvException if a later move has superseded this one
   * @throws UnavailableException if the group does not hold all keys before the timeout; the
   *     message says why
   */
  public void move(KeyRange keys, String group, Duration timeout) {
    StackReserve.check();
    services.move(keys, group, timeout);
  }

  /**
   * Splits the range that holds a key: {@link #ranges} then shows a range that begins at the key.
   * Both halves stay in their group, so this is one change of the routes, and no data moves. The
   * call may be repeated. A {@link #move} removes the splits within the moved range, so to merge a
   * range with the preceding one, move it to that range's group. {@link #balance} also removes the
   * splits within the ranges that it moves.
   *
   * @throws InvalidArgumentException if the key is empty, or the keys of all splits would take more
   *     than 32 KiB
   * @throws UnavailableException if there are no routes, or the first group does not answer
   */
  public void split(byte[] key) {
    StackReserve.check();
    services.split(key);
  }

  /**
   * Balances leaders across the reachable nodes, and keys across the groups. This covers the first
   * group and the groups that have routes. Each key is weighted by its share of all bytes and of
   * the writes of the last ten minutes. The leader of each group reads its keys, or samples of
   * them.
   *
   * <p>A range is sampled if it exceeds 64 MiB. The first group is not refilled once it is empty.
   *
   * @throws UnavailableException if a group has no leader, or balancing does not finish before the
   *     timeout; the other steps are still carried out, and moves in progress continue
   */
  public void balance(Duration timeout) {
    StackReserve.check();
    services.balance(timeout);
  }

  /** Returns the key ranges with their groups and leaders, in key order. */
  public List<RoutedRange> ranges() {
    StackReserve.check();
    return sharding.ranges();
  }

  /**
   * Returns a description of the moves in progress and what delays them, or an empty string if
   * there are none.
   */
  public String underWay() {
    StackReserve.check();
    return sharding.underWay();
  }

  /** Returns the current assignment of keys to groups, or empty if no routes are defined. */
  public Optional<Routes> routes() {
    StackReserve.check();
    return sharding.routes();
  }

  /**
   * Returns the groups that have {@link #route routes} as one store, with the request timeout of
   * the node. Each call goes to the groups that hold its keys. Its duration and its conflicts count
   * in the statistics and observers of the node, not in those of the groups.
   *
   * <p>It gives the guarantees of {@link ReplicatedKv}: a write and a transaction over several
   * groups take effect atomically, and a read sees a consistent snapshot of all groups. These
   * things differ:
   *
   * <ul>
   *   <li>Each group has its own clock. So the timestamps of two commits in different groups do not
   *       show which one came first, and a value expires by the clock of its group.
   *   <li>{@link ReplicatedKv#deletePrefix} deletes the keys one at a time, in many commits, if
   *       more than one group holds such keys. If one of them fails, the call ends with {@link
   *       OutcomeUnknownException}.
   *   <li>A watch over several groups delivers a cross-group transaction as one event per group,
   *       each with its own timestamp. Commits of different groups with the same timestamp are one
   *       event. Begin a watch after {@link ReplicatedKv#readTimestamp()} or an earlier event, not
   *       after a commit.
   *   <li>{@link ReadOptions#at} shows a consistent snapshot if the timestamp comes from {@link
   *       ReplicatedKv#readTimestamp()}, a cursor or a page. Another timestamp may show a part of a
   *       transaction over several groups.
   *   <li>A read over several groups needs a leader in each of them, and no other group. If its
   *       keys keep changing, it pauses the writes of these groups for a few round trips. The
   *       timestamp of a cursor or a page gives a consistent snapshot of its range only.
   *   <li>The body of a transaction may see inconsistent data, or miss keys that are being moved,
   *       in an attempt that is then discarded. So if no leader can confirm what the body has read,
   *       the call ends with {@link UnavailableException}, and what the body has thrown is attached
   *       to that as a suppressed exception.
   *   <li>A cursor or a stream on a group hosted by other nodes contacts them while it is read.
   *       Each step may take as long as the call that opened it, and then ends with {@link
   *       UnavailableException}, or with the IOException of the stream. The next step of a cursor
   *       tries again.
   * </ul>
   *
   * <p>If the routes include {@link #FIRST}, use {@link KvNode#kv()}. This method is the only way
   * to a store whose routes began without that group.
   *
   * <p>These groups are written only through this store: they refuse keys that they do not hold.
   * Keys that a group held before, outside of its range, are not visible.
   *
   * <p><b>Contention.</b> A cross-group transaction locks its keys while it commits. Turns and
   * reservations apply in each of its groups, with these additions:
   *
   * <ul>
   *   <li>Plain writes go first. If a put, delete, update or lock release finds its key locked, no
   *       new cross-group transaction can lock that key until the write completes.
   *   <li>Blind writes never conflict. A cross-group {@code write} only waits for locks and
   *       reservations. So does a transaction in any group where it writes without reading.
   *   <li>Reservations expire even if their node dies. A call releases them after waiting two
   *       seconds for the same lock.
   * </ul>
   *
   * <p>A {@code write}, or a transaction with {@code onCommit}, waits for every written group to
   * commit, because its timestamp must cover all parts. If a group is down until the timeout, the
   * call throws {@link OutcomeUnknownException}. {@link ReplicatedKv#outcomeOf} then returns the
   * coordinating group's commit, whose timestamp may be lower than the others.
   *
   * <p><b>Reads that wait.</b> Three kinds of read also wait for unrelated locked keys in the
   * groups that they read: a read-only transaction whose second attempt reads different keys, a
   * {@code getAll} with more than 500 KB of keys, and a client's {@code getAll} of more than 256
   * keys when it needs a common timestamp. If a reader dies while it pauses the writes of its
   * groups, they resume after half a second on a local network, and after four seconds at most.
   *
   * <p><b>Clients.</b> A client cannot pause writes, so it asks a node for a common timestamp
   * instead. It needs further requests in two cases, and so does a node for a group that it does
   * not host. A watch asks after each read whether its keys have moved; the workers of a queue use
   * a watch. A read-only transaction takes at least two more requests while its group has an open
   * cross-group transaction.
   *
   * <p><b>Clocks.</b> Clock skew never makes a read fail. Instead, a call that needs a common
   * timestamp advances its groups to the highest log time among them. That applies to cursors,
   * pages, streams, mirrors, watches, backups, and reads at another group's timestamp. It applies
   * to {@code getAll}, {@code scan} and transactions only when they request a timestamp. Leases are
   * extended by such a jump and keep their locks, unless the lock keys are split between groups. A
   * group that is more than a second behind another accepts no keys from it until such a call
   * advances its time. Values in different groups that expire during one read may appear to expire
   * in either order.
   *
   * @throws UnavailableException if no routes are defined
   */
  public ReplicatedKv sharded() {
    StackReserve.check();
    return sharding.kv();
  }

  static void checkName(String name) {
    GroupFolder.checkName(name);
  }
}
