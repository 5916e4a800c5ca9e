// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.api.GroupExistsException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.StackReserve;
import io.kvorum.raft.internal.cluster.PlacementControl;
import io.kvorum.raft.internal.cluster.Reconciler;
import io.kvorum.raft.internal.cluster.services.NodeServices;
import io.kvorum.raft.internal.group.Origin;
import io.kvorum.raft.observe.Diagnosis;
import io.kvorum.store.ArgumentChecks;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/**
 * The state of the whole cluster, and the controls of the loop that places its replicas. Any node
 * will do for each call. All calls but {@link #status}, {@link #diagnose}, {@link #lastStatus},
 * {@link #steps} and {@link #raiseFeatureLevel} need {@link KvNode.Builder#replicas}, and throw
 * InvalidArgumentException without it. Their effect is stored in the first group; they throw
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
   * Asks all nodes how they and their groups do. It needs no leader, and waits two seconds for a
   * silent node.
   */
  public ClusterStatus status() {
    StackReserve.check();
    return new ClusterStatus(services.poll());
  }

  /**
   * Asks all nodes what is wrong, as {@code kv status} does. It needs no leader, and takes a few
   * seconds at most. Each leader reads the keys of its last minute's commits for it, so call it
   * when a person asks, and use the metrics for alerts.
   */
  public Diagnosis diagnose() {
    StackReserve.check();
    return services.diagnosis().find();
  }

  /**
   * What the placement loop has found in its last round, for metrics. Empty unless this node runs
   * the loop, as the leader of the first group. Never blocks.
   */
  public Optional<ClusterStatus> lastStatus() {
    StackReserve.check();
    return reconciler.newest().map(ClusterStatus::new);
  }

  /**
   * How many steps the placement loop has taken on this node since its start, by kind. Never
   * blocks.
   *
   * <ul>
   *   <li>{@code add}, {@code remove}: a node was told to become a voter, or has lost its vote.
   *   <li>{@code cancel}: a copy was given up.
   *   <li>{@code lead}: leadership was moved.
   *   <li>{@code forget}: a lost node was taken out of the cluster.
   *   <li>{@code failed}: an attempt has failed, and is repeated. That is usual during elections.
   * </ul>
   */
  public SortedMap<String, Long> steps() {
    StackReserve.check();
    return reconciler.counts();
  }

  /**
   * Creates an additional group on nodes that the cluster chooses, and waits until it has a leader.
   * Use it through {@link KvGroups#route} and {@link KvGroups#sharded}, because its replicas may
   * move. The call may be repeated. A group that was made by {@link KvGroups#add} is placed from
   * now on.
   *
   * <p>A new group waits for enough nodes to give each write its usual number of copies: two nodes
   * with {@code replicas(3)}. It begins on fewer only if the cluster has no more members or seeds
   * that are not drained.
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
   * done. The node goes on serving calls. It gets no replicas until {@link #undrain}, or until it
   * has been silent for the repair delay. A node that is down can be drained too: its replicas are
   * then replaced without that delay.
   *
   * @throws InvalidArgumentException if the cluster has no such node
   * @throws UnavailableException if the node still votes at the timeout, for example because too
   *     few other nodes run. The drain goes on
   */
  public void drain(String node, Duration timeout) {
    StackReserve.check();
    ArgumentChecks.notNull(node, "node");
    control.drain(List.of(node), false, timeout, Origin.here());
  }

  /** Lets a drained node have replicas again. Does nothing for any other name. */
  public void undrain(String node) {
    StackReserve.check();
    ArgumentChecks.notNull(node, "node");
    control.undrain(node);
  }

  /**
   * Has the loop begin no further step until {@link #resume}. Copies under way go on. A replica
   * that is added or removed by hand meanwhile keeps its data.
   */
  public void pause() {
    StackReserve.check();
    control.setPaused(true);
  }

  /** Ends a {@link #pause}. */
  public void resume() {
    StackReserve.check();
    control.setPaused(false);
  }

  /**
   * Sets how long a node may be silent, or a replica may have failed, before it is replaced: 1 s to
   * 365 days, 5 minutes by default. A new leader of the first group counts from its election.
   */
  public void setRepairDelay(Duration delay) {
    StackReserve.check();
    ArgumentChecks.notNull(delay, "delay");
    control.setRepairDelay(delay);
  }

  /**
   * Names the zone of this node, such as its rack or data centre. The voters of each group are
   * spread over the zones.
   *
   * @param zone 1 to 64 letters, digits, '-', '_' and '.'
   */
  public void setZone(String zone) {
    StackReserve.check();
    ArgumentChecks.notNull(zone, "zone");
    control.setZone(services.replicas().first().context().id(), zone);
  }

  /**
   * Raises the {@link KvNode#featureLevel feature level} of the cluster, also above a {@link
   * KvNode.Builder#holdFeatureLevel hold}. That cannot be undone. Returns when this node has the
   * level, at once if it has it already. The additional groups follow by themselves.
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
