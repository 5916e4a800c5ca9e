// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.api.GroupExistsException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.raft.internal.cluster.PlacementControl;
import io.kvorum.raft.internal.cluster.Reconciler;
import io.kvorum.raft.internal.cluster.services.ClusterErasure;
import io.kvorum.raft.internal.cluster.services.NodeServices;
import io.kvorum.raft.internal.group.Origin;
import io.kvorum.raft.observe.Diagnosis;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/**
 * Reports the status of the cluster and controls automatic replica placement. Each call can be made
 * on any node. All calls but {@link #status}, {@link #diagnose}, {@link #lastStatus}, {@link
 * #steps}, {@link #erase} and {@link #raiseFeatureLevel} need {@link KvNode.Builder#replicas}, and
 * throw InvalidArgumentException without it. Their effect is stored in the first group; they throw
 * UnavailableException if that group does not answer, and OutcomeUnknownException if the timeout
 * passes while it stores the change. Each call may be repeated.
 *
 * <pre>{@code
 * KvCluster cluster = node.cluster();
 * cluster.drain("kv-3", Duration.ofMinutes(10));
 * ClusterStatus status = cluster.status();
 * return status.canStop("kv-3");
 * }</pre>
 *
 * <p>All methods may be called from any thread.
 *
 * <h2>The placement loop</h2>
 *
 * <p>The loop runs on the first group's leader. It changes one voter of a group at a time: it adds
 * a replica, waits until that has caught up, and removes another.
 *
 * <table>
 * <caption>Rules of the placement loop</caption>
 * <tr><th>condition</th><th>action</th></tr>
 * <tr><td>A group has too few voters</td>
 *     <td>Adds one in the zone with the fewest voters, on the node with the fewest
 *     replicas.</td></tr>
 * <tr><td>A node is down for less than the repair delay</td>
 *     <td>Waits, and suspends rebalancing.</td></tr>
 * <tr><td>A node is down for longer</td>
 *     <td>Replaces its replicas where possible, then drops the node.</td></tr>
 * <tr><td>A node is down more than half the time</td>
 *     <td>Replaces it when its total downtime reaches the repair delay.</td></tr>
 * <tr><td>A lost node returns</td>
 *     <td>Uses it only for repairs until it has been up for the repair delay.</td></tr>
 * <tr><td>A new node has an unreachable node's address</td>
 *     <td>Removes the old node so that the new one can join.</td></tr>
 * <tr><td>A replica fails or hangs on a running node</td>
 *     <td>Replaces it after the repair delay.</td></tr>
 * <tr><td>A copy fails or times out</td>
 *     <td>Cancels it, and picks the node with the fewest failed copies.</td></tr>
 * <tr><td>A node is drained</td><td>Moves its replicas away, even if it is down.</td></tr>
 * <tr><td>Two voters share a zone while another zone has none</td><td>Moves one.</td></tr>
 * <tr><td>A node has two more replicas or leaderships than another</td><td>Moves one.</td></tr>
 * <tr><td>A group has no quorum</td><td>Does nothing.</td></tr>
 * </table>
 *
 * <p>At most four copies run concurrently, one for each target node. A node deletes its replica
 * only when {@code replicas} other voters have caught up. For a cancelled copy, or an outdated one
 * that is being replaced, a quorum is enough. When a replica moves off a node, watches, cursors and
 * streams there may fail; reopen them.
 *
 * <p>The loop manages the first group, the groups of {@link #createGroup} and every group with
 * routes, and reverts manual changes to their members. It ignores any other group. A node that
 * returns with an unrelated group of the same name keeps that group, and cannot host the managed
 * one.
 */
public final class KvCluster {

  private final NodeServices services;
  private final Reconciler reconciler;
  private final PlacementControl control;

  KvCluster(NodeServices services) {
    this.services = services;
    this.reconciler = services.reconciler();
    this.control = services.control();
  }

  /**
   * Returns the status of all nodes and groups. Needs no leader, and waits up to two seconds for an
   * unresponsive node.
   */
  public ClusterStatus status() {
    StackReserve.check();
    return new ClusterStatus(services.poll());
  }

  /**
   * Checks all nodes for problems, as {@code kv status} does. It needs no leader, and takes a few
   * seconds at most. Each leader reads the keys committed in the last minute, so call this on
   * demand, and use the metrics for alerts.
   */
  public Diagnosis diagnose() {
    StackReserve.check();
    return services.diagnosis().find();
  }

  /**
   * Returns the status from the placement loop's latest round, for metrics. Empty unless this node
   * runs the loop, as the leader of the first group. Never blocks.
   */
  public Optional<ClusterStatus> lastStatus() {
    StackReserve.check();
    return reconciler.newest().map(ClusterStatus::new);
  }

  /**
   * Returns how many steps the placement loop has taken on this node since its start, by kind.
   * Never blocks.
   *
   * <ul>
   *   <li>{@code add}, {@code remove}: a node was told to become a voter, or has lost its vote.
   *   <li>{@code cancel}: a copy was cancelled.
   *   <li>{@code lead}: leadership was moved.
   *   <li>{@code forget}: a lost node was removed from the cluster.
   *   <li>{@code failed}: an attempt failed and will be retried. That is normal during elections.
   *       If the count keeps rising, check the {@link #status} or the log.
   * </ul>
   */
  public SortedMap<String, Long> steps() {
    StackReserve.check();
    return reconciler.counts();
  }

  /**
   * Creates an additional group on nodes that the cluster chooses, and waits until it has a leader.
   * Use it through {@link KvGroups#route} and {@link KvGroups#sharded}, because its replicas may
   * move. The call may be repeated. An existing group created by {@link KvGroups#add} is placed
   * automatically from now on.
   *
   * <p>A new group waits for enough nodes to give each write its usual number of copies: two nodes
   * with {@code replicas(3)}. It starts on fewer nodes only if the cluster has no other undrained
   * members or seeds.
   *
   * <p>The call needs a response from every node. To delete the group, {@link KvGroups#retire
   * retire} it; that requires that it has routes.
   *
   * @param name as in {@link KvGroups#add}
   * @throws GroupExistsException if several groups have this name
   * @throws UnavailableException if the group has no leader before the timeout. It may still get
   *     one
   */
  public void createGroup(String name, Duration timeout) {
    StackReserve.check();
    control.createGroup(name, timeout);
  }

  /**
   * Moves all votes and all replicas of placed groups away from a node, and waits until that is
   * done. The node keeps serving calls. It gets no replicas until {@link #undrain}, or until it has
   * been unreachable for the repair delay. A node that is down can be drained too: its replicas are
   * then replaced without that delay.
   *
   * @throws InvalidArgumentException if the cluster has no such node
   * @throws UnavailableException if the node still votes at the timeout, for example because too
   *     few other nodes run. The drain continues
   */
  public void drain(String node, Duration timeout) {
    StackReserve.check();
    Preconditions.notNull(node, "node");
    control.drain(List.of(node), false, timeout, Origin.here());
  }

  /** Lets a drained node have replicas again. Does nothing if the node is not drained. */
  public void undrain(String node) {
    StackReserve.check();
    Preconditions.notNull(node, "node");
    control.undrain(node);
  }

  /**
   * Pauses automatic placement until {@link #resume}. Copies in progress continue. A replica that
   * is added or removed by hand meanwhile keeps its data.
   */
  public void pause() {
    StackReserve.check();
    control.setPaused(true);
  }

  /** Resumes automatic placement after a {@link #pause}. */
  public void resume() {
    StackReserve.check();
    control.setPaused(false);
  }

  /**
   * Sets how long a node may be unreachable, or a replica may stay failed, before it is replaced: 1
   * s to 365 days, 5 minutes by default. A new leader of the first group counts the delay from its
   * election, unless it has led recently.
   */
  public void setRepairDelay(Duration delay) {
    StackReserve.check();
    Preconditions.notNull(delay, "delay");
    control.setRepairDelay(delay);
  }

  /**
   * Sets the zone of this node, such as its rack or data centre. The voters of each group are
   * spread over the zones.
   *
   * @param zone 1 to 64 letters, digits, '-', '_' and '.'
   */
  public void setZone(String zone) {
    StackReserve.check();
    Preconditions.notNull(zone, "zone");
    control.setZone(services.replicas().first().context().id(), zone);
  }

  /**
   * Removes from the files of all members every value that was deleted, overwritten or had expired
   * before this call, and the keys that went with them. Reads and writes go on. The replicas of a
   * group rewrite their files one at a time, so the call may take long. It goes on after a crash or
   * a change of leader, also without its caller.
   *
   * <p><b>This ends all reads of the past, and {@code kv undo}, before the call</b>, whatever the
   * retention. Running transactions get ten seconds, and the call waits for watches and moves. It
   * also deletes {@code outdated/} on each node. Earlier backups keep the data until they are
   * pruned. Without a call, the cluster erases {@linkplain KvNode.Builder#eraseWithin by itself}.
   *
   * @return the new {@link ClusterStatus#erasedBefore}
   * @throws UnavailableException if an older snapshot stays open for three seconds: the message
   *     names its holder, and nothing was changed. Also at the timeout: the message says what the
   *     erasure waits for, and the erasure goes on
   * @throws io.kvorum.api.UpgradeIncompleteException below feature level 6
   * @since 0.12
   */
  public Instant erase(Duration timeout) {
    StackReserve.check();
    return new ClusterErasure(services).erase(timeout, Origin.here());
  }

  /**
   * Raises the {@link KvNode#featureLevel feature level} of the cluster, even above a {@link
   * KvNode.Builder#holdFeatureLevel hold}. That cannot be undone. Returns when this node has
   * reached the level. The additional groups follow automatically.
   *
   * @throws InvalidArgumentException if this release does not know the level
   * @throws io.kvorum.api.UpgradeIncompleteException if a node runs a release that does not know
   *     it, or does not answer before the timeout; nothing was changed
   * @throws UnavailableException if the first group does not confirm it before the timeout; the
   *     level may still rise
   */
  public void raiseFeatureLevel(int level, Duration timeout) {
    StackReserve.check();
    services.raiseFeatureLevel(level, timeout);
  }
}
