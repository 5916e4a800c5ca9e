// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.api.GroupExistsException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.WriteConflictException;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.raft.internal.node.Host;
import io.kvorum.raft.internal.placement.PlacementCatalog;
import io.kvorum.raft.internal.placement.PlacementPlan;
import io.kvorum.raft.internal.protocol.NodeProto.PlacementProto;
import io.kvorum.raft.internal.replica.Replica;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.shard.Sharding;
import io.kvorum.store.ArgumentChecks;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * The state of the whole cluster, and the controls of the loop that places its replicas. Any node
 * will do for each call. All calls but {@link #status}, {@link #lastStatus}, {@link #steps} and
 * {@link #raiseFeatureLevel} need {@link KvNode.Builder#replicas}, and throw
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

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
  private static final Duration SHORTEST_DELAY = Duration.ofSeconds(1);
  private static final Duration LONGEST_DELAY = Duration.ofDays(365);

  private final Host host;
  private final Replica first;
  private final Placement placement;
  private final Sharding sharding;
  private final PlacementLoop loop;

  KvCluster(Host host, Replica first, Placement placement, Sharding sharding, PlacementLoop loop) {
    this.host = host;
    this.first = first;
    this.placement = placement;
    this.sharding = sharding;
    this.loop = loop;
  }

  /**
   * Asks all nodes how they and their groups do. It needs no leader, and waits two seconds for a
   * silent node.
   */
  public ClusterStatus status() {
    first.state().serving().check();
    return placement.survey(sharding.knownPlacement()).status();
  }

  /**
   * What the placement loop has found in its last round, for metrics. Empty unless this node runs
   * the loop, as the leader of the first group. Never blocks.
   */
  public Optional<ClusterStatus> lastStatus() {
    return loop.newest();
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
    return loop.counts();
  }

  /**
   * Creates a further group on nodes that the cluster chooses, and waits until it has a leader. Use
   * it through {@link KvGroups#route} and {@link KvGroups#sharded}, because its replicas may move.
   * The call may be repeated. A group that was made by {@link KvGroups#add} is placed from now on.
   *
   * @param name as in {@link KvGroups#add}
   * @throws GroupExistsException if several groups have this name
   * @throws UnavailableException if the group has no leader before the timeout. It may still get
   *     one
   */
  public void createGroup(String name, Duration timeout) {
    KvGroups.checkName(name);
    Deadline deadline = host.scheduler().deadline(timeout);
    checkPlaced();
    Object unused = sharding.placement(deadline); // brings the routes up to date, too
    sharding.checkNotRetired(name);
    while (!isEntered(name, deadline)) {
      pause(
          deadline,
          "group " + name + " was not created, because a node is silent or none takes replicas");
    }
    while (!placement.survey(sharding.knownPlacement()).group(name).hasQuorum()) {
      pause(deadline, "group " + name + " has no leader yet");
    }
  }

  /* A silent node could have a group of this name that was made by hand. */
  private boolean isEntered(String name, Deadline deadline) {
    return change(
            deadline,
            (catalog) -> {
              PlacementProto.Builder next = catalog.content().toBuilder();
              if (next.containsGroups(name)) {
                return next;
              }
              Survey survey = placement.survey(catalog);
              List<Census.View> found = survey.census().named(name);
              if (found.size() > 1) {
                throw new GroupExistsException(
                    "several groups are named " + name + ": remove all but one");
              }
              PlacementProto.Group.Builder group =
                  PlacementProto.Group.newBuilder().putAllVoters(survey.addresses(name));
              boolean isRouted = sharding.knownGroups().contains(name); // and so unique
              if (!isRouted && !survey.census().told().containsAll(survey.members().keySet())) {
                return next;
              } else if (found.isEmpty() && !isRouted) {
                group.setFounding(true);
                PlacementPlan.founders(survey.layout(node -> false))
                    .forEach(
                        node ->
                            group.putVoters(
                                node, Objects.requireNonNull(survey.members().get(node))));
              }
              return group.getVotersCount() == 0 ? next : next.putGroups(name, group.build());
            })
        .containsGroups(name);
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
    ArgumentChecks.notNull(node, "node");
    drain(List.of(node), timeout);
  }

  /** The same for several nodes, none of which gets a replica of another one. */
  void drain(List<String> nodes, Duration timeout) {
    Deadline deadline = host.scheduler().deadline(timeout);
    checkPlaced();
    nodes.forEach(this::checkNode);
    PlacementProto unused =
        change(
            deadline,
            catalog -> {
              PlacementProto.Builder next = catalog.content().toBuilder();
              nodes.forEach(node -> next.putDrained(node, true));
              return next;
            });
    for (String node : nodes) {
      awaitDrained(node, deadline);
    }
  }

  /* A copy that is on its way to the node could still make it a voter. */
  private void awaitDrained(String node, Deadline deadline) {
    while (true) {
      ClusterStatus status = status();
      List<String> left =
          status.groups().stream()
              .filter(
                  group ->
                      group.voters().contains(node) || group.incoming().equals(Optional.of(node)))
              .map(group -> group.name().isEmpty() ? "the first group" : group.name())
              .toList();
      if (left.isEmpty()) {
        return;
      }
      pause(deadline, node + " still votes in " + left + " (placement: " + status.activity() + ")");
    }
  }

  /** Lets a drained node have replicas again. Does nothing for any other name. */
  public void undrain(String node) {
    ArgumentChecks.notNull(node, "node");
    change(next -> next.removeDrained(node));
  }

  /**
   * Has the loop begin no further step until {@link #resume}. Copies under way go on. A replica
   * that is added or removed by hand meanwhile keeps its data.
   */
  public void pause() {
    change(next -> next.setPaused(true));
  }

  /** Ends a {@link #pause}. */
  public void resume() {
    change(next -> next.setPaused(false));
  }

  /**
   * Sets how long a node may be silent before its replicas are replaced: 1 s to 365 days, 5 minutes
   * by default. The time begins anew when the first group gets another leader.
   */
  public void setRepairDelay(Duration delay) {
    ArgumentChecks.notNull(delay, "delay");
    if (delay.compareTo(SHORTEST_DELAY) < 0 || delay.compareTo(LONGEST_DELAY) > 0) {
      throw new InvalidArgumentException(
          "the repair delay is "
              + delay
              + ", allowed are "
              + SHORTEST_DELAY
              + " to "
              + LONGEST_DELAY);
    }
    change(next -> next.setRepairMillis(delay.toMillis()));
  }

  /**
   * Names the zone of this node, such as its rack or data centre. The voters of each group are
   * spread over the zones.
   *
   * @param zone 1 to 64 letters, digits, '-', '_' and '.'
   */
  public void setZone(String zone) {
    ArgumentChecks.notNull(zone, "zone");
    if (!zone.matches("[A-Za-z0-9._-]{1,64}")) {
      throw new InvalidArgumentException(
          "zone \""
              + zone
              + "\" is invalid: 1 to 64 letters, digits, '-', '_' and '.' are allowed");
    }
    change(next -> next.putZones(host.id(), zone));
  }

  /**
   * Raises the {@link KvNode#featureLevel feature level} of the cluster, also above a {@link
   * KvNode.Builder#holdFeatureLevel hold}. That cannot be undone. Returns when this node has the
   * level, at once if it has it already. The further groups follow by themselves.
   *
   * @throws InvalidArgumentException if this release does not know the level
   * @throws io.kvorum.api.UpgradeIncompleteException if a node runs a release that does not know
   *     it, or does not answer before the timeout; nothing was changed
   * @throws UnavailableException if the first group does not confirm it before the timeout; the
   *     level may still rise
   */
  public void raiseFeatureLevel(int level, Duration timeout) {
    checkLevel(level);
    Deadline deadline = host.scheduler().deadline(timeout);
    first.state().serving().check();
    first.level().raise(level, deadline);
  }

  static void checkLevel(int level) {
    if (level < FeatureLevel.FIRST || level > FeatureLevel.NEWEST) {
      throw new InvalidArgumentException(
          "the feature level is "
              + level
              + ", this release knows "
              + FeatureLevel.FIRST
              + " to "
              + FeatureLevel.NEWEST);
    }
  }

  /** Has the catalog name this node as the only voter of a group that it restores. */
  void placeAlone(String name) {
    if (host.settings().replicas() > 0) {
      PlacementProto.Group alone =
          PlacementProto.Group.newBuilder()
              .putVoters(host.id(), host.settings().self().address())
              .build();
      change(next -> next.putGroups(name, alone));
    }
  }

  private void checkNode(String node) {
    if (!first.seat().members().known().containsKey(node)) {
      boolean unused = status().canStop(node); // a further group may still count it
    }
  }

  private void checkPlaced() {
    first.state().serving().check();
    if (host.settings().replicas() == 0) {
      throw new InvalidArgumentException(
          "node " + host.id() + " places no replicas: start all nodes with replicas(count)");
    }
  }

  private void change(UnaryOperator<PlacementProto.Builder> edit) {
    checkPlaced();
    PlacementProto unused =
        change(
            host.scheduler().deadline(host.settings().requestTimeout()),
            catalog -> edit.apply(catalog.content().toBuilder()));
  }

  private PlacementProto change(
      Deadline deadline, Function<PlacementCatalog, PlacementProto.Builder> edit) {
    while (true) {
      PlacementCatalog catalog = sharding.placement(deadline);
      PlacementProto next = edit.apply(catalog).build();
      try {
        if (!next.equals(catalog.content())) {
          sharding.replacePlacement(new PlacementCatalog(catalog.version(), next), deadline);
        }
        return next;
      } catch (WriteConflictException e) {
        pause(deadline, "the catalog of placement is changed by others all the time");
      }
    }
  }

  private static void pause(Deadline deadline, String why) {
    deadline
        .ticker()
        .pause(Math.min(POLL_NANOS, deadline.remainingNanos()), "while replicas were placed");
    if (deadline.hasPassed()) {
      throw new UnavailableException(why, null);
    }
  }
}
