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
import io.kvorum.api.internal.StackReserve;
import io.kvorum.raft.backup.GroupsBackup;
import io.kvorum.raft.internal.cluster.services.NodeServices;
import io.kvorum.raft.internal.cluster.shard.Sharding;
import io.kvorum.raft.internal.group.Origin;
import io.kvorum.raft.internal.node.HostedReplica;
import io.kvorum.raft.internal.node.Replicas;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.node.resources.GroupFolder;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The groups that a node hosts beside its first one. They share its port, its threads and its disk
 * reserve. Each has a log, a store and a leader of its own, so there is no order between the writes
 * of two groups. The groups start again with the node. Most services need no additional group, and
 * use only {@link KvNode#kv()}.
 *
 * <pre>{@code
 * KvGroup orders = node.groups().add("orders", members); // on each of the members
 * orders.awaitLeader(Duration.ofSeconds(10));
 * orders.kv().put(key, value);
 * return orders.kv().get(key);
 * }</pre>
 *
 * <p>All methods may be called from any thread; changes are made one after the other.
 */
public final class KvGroups {

  /**
   * The name of the first group in routes. After {@code route(Routes.all(FIRST))}, the keys of
   * {@link KvNode#kv} can be {@link #move moved} to additional groups while the service runs. From
   * then on {@link KvNode#kv} and {@link KvorumClient#kv()} are the store that {@link #sharded}
   * describes, and only {@link #backup} and {@link KvNode#keepClusterBackups} back it up. That
   * cannot be undone.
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
    handles.keySet().retainAll(replicas.further().keySet());
    return handles.compute(
        hosted.name(),
        (name, known) -> known != null && known.hosted() == hosted ? known : new KvGroup(hosted));
  }

  /**
   * Starts this node's replica of a group. Make the same call on each member, in any order; the
   * group takes calls once a majority has done so. If the replica runs already, it is returned. If
   * it has failed, it is started again.
   *
   * <p>A node without data of the group asks the other nodes first. If the group runs on some of
   * these members, the node {@link #join joins} it.
   *
   * <p>A group whose data a node has {@link #remove deleted} begins anew only when all members have
   * made this call and none has old data: a member that was away could bring them back.
   *
   * <p>The usual store, {@link KvNode#kv()}, needs no such call.
   *
   * @param name 1 to 64 lower-case letters, digits, '-', '_' and '.', beginning with a letter or a
   *     digit
   * @param members all members, this node included, as in {@link KvNode.Builder#group}
   * @throws InvalidArgumentException if the name or the members are not allowed
   * @throws GroupExistsException if the group is here with other members, or exists on other nodes
   *     than these
   * @throws StoreFailedException if its directory cannot be used
   */
  public KvGroup add(String name, String members) {
    StackReserve.check();
    return handle(services.add(name, members));
  }

  /**
   * Has this node take part in a group that other nodes have already, for example in the place of a
   * host that is lost. The new replica first gets the data, while the others go on without it; see
   * {@link KvGroup#members}. It goes on trying until it is a member; {@link #sharded} uses the
   * others on this node as long as it lacks data. If the replica runs already, it is returned. From
   * now on it starts with the node. The usual store, {@link KvNode#kv()}, needs no such call.
   *
   * @throws UnavailableException if no other node says that it has the group
   * @throws StoreFailedException if its directory cannot be used
   */
  public KvGroup join(String name) {
    StackReserve.check();
    return handle(services.join(name));
  }

  /**
   * An additional group that this node hosts. The usual store is {@link KvNode#kv()}.
   *
   * @throws UnknownGroupException if it does not
   */
  public KvGroup get(String name) {
    StackReserve.check();
    checkName(name);
    return handle(replicas.get(name));
  }

  /** All groups of this node but the first, by name. */
  public SortedMap<String, KvGroup> all() {
    StackReserve.check();
    SortedMap<String, KvGroup> all = new TreeMap<>();
    replicas.further().forEach((name, hosted) -> all.put(name, handle(hosted)));
    return all;
  }

  /**
   * Ends this node's replica of a group. The other members still count this node, unless {@link
   * KvGroup#removeMember} was called before. A group that has lost a majority in this way takes no
   * calls.
   *
   * @param deleteData whether the group's data on this node is deleted; if not, {@link #add} brings
   *     it back
   * @throws UnknownGroupException if this node does not host it
   * @throws InvalidArgumentException if it has {@link #route routes} and this node is a member;
   *     {@link #retire} ends such a group
   * @throws UnavailableException if the routes cannot be read now
   */
  public void remove(String name, boolean deleteData) {
    StackReserve.check();
    checkName(name);
    services.reconciler().remove(name, deleteData);
  }

  /**
   * Ends a group that has {@link #route routes} and holds no keys any more, on all nodes and for
   * good. The group need not have a majority. Each node deletes its replica when it hears of this.
   * The call may be repeated.
   *
   * <p>The old versions of its former keys go with it: a read, page or watch from before they were
   * moved ends with ReadTimestampCompactedException. To avoid that, let the retention pass first.
   * The name cannot be used again, so take calls of {@link #add} and {@link KvCluster#createGroup}
   * with it out of your service.
   *
   * @throws InvalidArgumentException if the group has no routes, holds a range, or is to get one
   * @throws UnavailableException if a group that holds keys does not answer before the timeout, or
   *     a transaction or move still depends on this group; the message says which
   */
  public void retire(String name, Duration timeout) {
    StackReserve.check();
    services.retire(name, timeout);
  }

  /**
   * Brings back a group with {@link #route routes} that has lost its majority for good, from the
   * newest state in a backup. This node becomes its only member; the others {@link #join} it, or
   * get it by placement. The other groups go on meanwhile. Every node sets its old replica of the
   * group aside, in {@code outdated/} of its data directory.
   *
   * <p>Later writes to the group are lost, also its part of a transaction whose other parts stay.
   * If a replica is left, {@link Recovery#open(Path, String)} usually loses less.
   *
   * @param source the folder of {@link #backup} or {@link #keepBackups}, or a backup of this group
   *     alone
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
   * @throws UnknownGroupException if no node answers for one of the groups
   * @throws InvalidArgumentException if the routes name {@link #FIRST} beside other groups
   * @throws GroupExistsException if other routes are defined already, or two groups have one of the
   *     names
   */
  public void route(Routes routes) {
    StackReserve.check();
    services.route(routes);
  }

  /**
   * Has a group hold some keys of {@link #sharded}, whichever holds them now, and waits until it
   * does. Reads, writes and watches of them go on; for a few moments writes wait. The nodes move
   * one piece after the other, and go on if this one stops. A later move of the same keys takes the
   * place of this one; to call it off, move them to the group that holds them.
   *
   * @param group on any of the nodes; one that has no routes so far must be empty
   * @param timeout how long to wait; the move goes on after it
   * @throws UnknownGroupException if no node answers for the group
   * @throws InvalidArgumentException if there are no keys in the range, or the group holds data of
   *     its own
   * @throws KvException if a later move has taken the place of this one
   * @throws UnavailableException if the group does not hold all keys before the timeout; the
   *     message says why
   */
  public void move(KeyRange keys, String group, Duration timeout) {
    StackReserve.check();
    services.move(keys, group, timeout);
  }

  /**
   * Splits the range that holds a key: {@link #ranges} shows one that begins at the key. Both stay
   * in their group, so this is one change of the routes, and no data moves. The call may be
   * repeated. A {@link #move} takes back the splits at the keys that it names; so to join a range
   * with the one before it, move it to the group of that one. {@link #balance} takes back those at
   * the keys that it moves.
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
   * Spreads the leaders of the first group and of those that have routes over the nodes that can be
   * reached, and the keys over the groups. A key weighs what it has of all bytes, and of the writes
   * of the last ten minutes. The leader of each group reads its keys, or samples of them.
   *
   * @throws UnavailableException if a group has no leader, or something else is not balanced before
   *     the timeout; the rest is done, and what was begun goes on
   */
  public void balance(Duration timeout) {
    StackReserve.check();
    services.balance(timeout);
  }

  /** The same routes with the leader of each group, in the order of the keys. */
  public List<RoutedRange> ranges() {
    StackReserve.check();
    return sharding.ranges();
  }

  /** What is being moved, and what holds it up, as a sentence; empty if nothing is. */
  public String underWay() {
    StackReserve.check();
    return sharding.underWay();
  }

  /** Which group holds which keys now; empty while there are no routes. */
  public Optional<Routes> routes() {
    StackReserve.check();
    return sharding.routes();
  }

  /**
   * The groups that have {@link #route routes} as one store, with the request timeout of the node.
   * Each call goes to the groups that hold its keys. Its time and its conflicts count in the
   * statistics and observers of the node, not in those of the groups.
   *
   * <p>It keeps the promises of {@link ReplicatedKv}: a write and a transaction over several groups
   * take effect as a whole or not at all, and a read sees one moment of all groups. These things
   * differ:
   *
   * <ul>
   *   <li>Each group has a time of its own. So the timestamps of two commits in different groups do
   *       not tell which one came first, and a value expires by the time of its group.
   *   <li>{@link ReplicatedKv#deletePrefix} deletes the keys one after the other, in many commits,
   *       if more than one group holds such keys. If one of them fails, the call ends with {@link
   *       OutcomeUnknownException}.
   *   <li>A watch over several groups tells a transaction over several groups as one event for each
   *       group, at timestamps of their own. Commits of different groups with the same timestamp
   *       are one event. Begin a watch after {@link ReplicatedKv#readTimestamp()} or an earlier
   *       event, not after a commit.
   *   <li>{@link ReadOptions#at} shows one moment if the timestamp comes from {@link
   *       ReplicatedKv#readTimestamp()}, a cursor or a page. Another timestamp may show a part of a
   *       transaction over several groups.
   *   <li>A read over several groups needs a leader in each of them, and no other group. If its
   *       keys keep changing, it holds up the writes of these groups for as long as a few messages
   *       take. The timestamp of a cursor or a page shows one moment of its range only.
   *   <li>The body of a transaction may see several moments, or miss keys that are being moved, in
   *       a run that is then thrown away. So if no leader can confirm what the body has read, the
   *       call ends with {@link UnavailableException}, and what the body has thrown is attached to
   *       that as a suppressed exception.
   *   <li>A cursor or a stream of a group of other nodes asks them while it is read. Each step may
   *       take as long as the call that opened it, and then ends with {@link UnavailableException},
   *       or with the IOException of the stream. The next step of a cursor tries again.
   * </ul>
   *
   * <p>These groups are written only through this store: they refuse keys that they do not hold.
   * Keys that a group held before, outside of its range, are not seen.
   *
   * @throws UnavailableException if no routes are defined
   * @deprecated include {@link #FIRST} in the routes, and use {@link KvNode#kv()}. A store whose
   *     routes began without that group still needs this method
   */
  @Deprecated(since = "0.6")
  public ReplicatedKv sharded() {
    StackReserve.check();
    return sharding.kv();
  }

  /**
   * Adds to a folder what is needed to restore all groups of {@link #sharded} together, as they
   * were at one moment after this call; with {@link KvNode.Builder#restore(Path)}, a node gets all
   * of them back. It holds what has changed since the last call with the folder; once a day, all is
   * copied again, but files that are the same are shared. A group of other nodes is copied from one
   * of them. What the first group holds is of a moment just before. Groups without routes are left
   * out, with a warning: use {@link KvGroup#backup} for each.
   *
   * @return the time of that moment
   * @throws InvalidArgumentException if no routes are defined, or a group of other nodes runs
   *     release 0.2
   * @throws io.kvorum.api.StoreLockedException if the folder is in use
   * @throws KvException if it cannot be written
   */
  public Instant backup(Path folder) {
    StackReserve.check();
    return services.backup(folder);
  }

  /**
   * Keeps every commit of all groups of {@link #sharded} in a folder, until this node or the result
   * is closed. Once a minute and at the close there is a moment more to which {@link
   * KvNode.Builder#restore(Path, Instant)} can go. A group of other nodes is copied from one of
   * them.
   *
   * @param every time between two backups of everything, 1 minute or more; a restore carries out
   *     the commits since the last one
   * @deprecated use {@link KvNode#keepClusterBackups}, which fails over
   */
  @Deprecated(since = "0.6")
  public GroupsBackup keepBackups(Path folder, Duration every) {
    StackReserve.check();
    return services.keepBackups(folder, every);
  }

  static void checkName(String name) {
    GroupFolder.checkName(name);
  }
}
