// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster;

import io.kvorum.api.GroupExistsException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.WriteConflictException;
import io.kvorum.raft.internal.cluster.placement.PlacementCatalog;
import io.kvorum.raft.internal.cluster.placement.PlacementPlan;
import io.kvorum.raft.internal.cluster.shard.Sharding;
import io.kvorum.raft.internal.group.AuditEvent;
import io.kvorum.raft.internal.group.Origin;
import io.kvorum.raft.internal.net.protocol.NodeProto.PlacementProto;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.node.resources.Bootstrap;
import io.kvorum.raft.internal.node.resources.GroupFolder;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.node.resources.PeerAddress;
import io.kvorum.raft.internal.node.startup.Seeds;
import io.kvorum.raft.internal.runtime.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Stores the operator's decisions in the catalog of placement; {@code KvCluster} documents the
 * calls. Thread-safe.
 */
public final class PlacementControl {

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
  private static final Duration MIN_DELAY = Duration.ofSeconds(1);
  private static final Duration MAX_DELAY = Duration.ofDays(365);

  private final NodeContext context;
  private final Replica first;
  private final Sharding sharding;
  private final ClusterMonitor monitor;

  public PlacementControl(
      NodeContext context, Replica first, Sharding sharding, ClusterMonitor monitor) {
    this.context = context;
    this.first = first;
    this.sharding = sharding;
    this.monitor = monitor;
  }

  /** Enters a group into the catalog, and waits until it has a leader. */
  public void createGroup(String name, Duration timeout) {
    GroupFolder.checkName(name);
    Deadline deadline = context.scheduler().deadline(timeout);
    checkPlaced();
    var _ = sharding.placement(deadline); // brings the routes up to date, too
    sharding.checkNotRetired(name);
    while (!change(deadline, catalog -> withGroup(catalog, name)).containsGroups(name)) {
      pause(
          deadline,
          "group "
              + name
              + " was not created, because a node is unreachable or too few nodes can take a"
              + " replica");
    }
    while (!monitor.poll().group(name).hasQuorum()) {
      pause(deadline, "group " + name + " has no leader yet");
    }
  }

  /* Unchanged while a node is silent: it could have a group of this name that was made by hand. */
  private PlacementProto.Builder withGroup(PlacementCatalog catalog, String name) {
    PlacementProto.Builder next = catalog.content().toBuilder();
    if (next.containsGroups(name)) {
      return next;
    }
    ClusterView view = monitor.poll(catalog);
    List<ClusterView.Configuration> found = view.named(name);
    if (found.size() > 1) {
      throw new GroupExistsException(
          "several groups are named " + name + ": remove all but one of these groups");
    }
    PlacementProto.Group.Builder group =
        PlacementProto.Group.newBuilder().putAllVoters(view.voters(name));
    boolean isRouted = sharding.knownGroups().contains(name); // and so unique
    if (!isRouted && !view.reporters().containsAll(view.members().keySet())) {
      return next;
    } else if (found.isEmpty() && !isRouted) {
      group.setFounding(true);
      PlacementPlan.founders(view.layout(catalog.groups().keySet()))
          .forEach(node -> group.putVoters(node, Objects.requireNonNull(view.members().get(node))));
      if (group.getVotersCount() < minVoters(view)) {
        return next;
      }
    }
    return group.getVotersCount() == 0 ? next : next.putGroups(name, group.build());
  }

  /* Seeds count too: in a cluster that is forming, they are no members yet. */
  private int minVoters(ClusterView view) {
    Set<String> members = view.members().keySet();
    int seeds =
        context.group().bootstrap() == Bootstrap.SEEDS
            ? Seeds.of(context.group()).addresses().size()
            : 0;
    int drained = (int) members.stream().filter(view.catalog().content()::containsDrained).count();
    return context.settings().minVoters(Math.max(members.size(), seeds) - drained);
  }

  /**
   * Marks nodes as drained, and waits until they vote nowhere.
   *
   * @param allowsUnknown whether a node that the cluster does not know is marked too, not refused
   */
  public void drain(List<String> nodes, boolean allowsUnknown, Duration timeout, Origin origin) {
    Deadline deadline = context.scheduler().deadline(timeout);
    checkPlaced();
    nodes.forEach(allowsUnknown ? PeerAddress::checkId : this::checkNode);
    PlacementProto _ =
        change(
            deadline,
            catalog -> {
              PlacementProto.Builder next = catalog.content().toBuilder();
              nodes.forEach(node -> next.putDrained(node, true));
              return next;
            });
    context.audit().log(AuditEvent.of("drain", origin).with("members", String.join(",", nodes)));
    nodes.forEach(node -> awaitDrained(node, deadline));
  }

  /* A copy that is on its way to the node could still make it a voter. */
  private void awaitDrained(String node, Deadline deadline) {
    while (true) {
      first.state().lifecycle().check();
      ClusterView view = monitor.poll();
      List<String> left =
          view.groups().stream()
              .filter(group -> group.voters().contains(node) || node.equals(group.incoming()))
              .map(group -> group.isFirst() ? group.title() : group.name())
              .toList();
      if (left.isEmpty()) {
        return;
      }
      pause(deadline, node + " still votes in " + left + " (placement: " + view.activity() + ")");
    }
  }

  public void undrain(String node) {
    change(next -> next.removeDrained(node));
  }

  public void setPaused(boolean isPaused) {
    change(next -> next.setPaused(isPaused));
  }

  public void setRepairDelay(Duration delay) {
    if (delay.compareTo(MIN_DELAY) < 0 || delay.compareTo(MAX_DELAY) > 0) {
      throw new InvalidArgumentException(
          "the repair delay is "
              + delay
              + ", but the values allowed are "
              + MIN_DELAY
              + " to "
              + MAX_DELAY);
    }
    change(next -> next.setRepairMillis(delay.toMillis()));
  }

  /** Names the zone of any node of the cluster. */
  public void setZone(String node, String zone) {
    checkZone(zone);
    checkPlaced();
    checkNode(node);
    change(next -> next.putZones(node, zone));
  }

  /** Refuses a name that no zone may have. */
  public static void checkZone(String zone) {
    if (!zone.matches("[A-Za-z0-9._-]{1,64}")) {
      throw new InvalidArgumentException(
          "zone \""
              + zone
              + "\" is invalid: 1 to 64 letters, digits, '-', '_' and '.' are allowed");
    }
  }

  /** Has the catalog name this node as the only voter of a group that it restores. */
  public void placeAlone(String name) {
    if (context.settings().replicas() > 0) {
      PlacementProto.Group alone =
          PlacementProto.Group.newBuilder()
              .putVoters(context.id(), context.settings().self().address())
              .build();
      change(next -> next.putGroups(name, alone));
    }
  }

  /** Replaces the {@link PlacementCatalog#unplaced} groups of this node. */
  void noteUnplaced(Set<String> names, Deadline deadline) {
    PlacementProto _ =
        change(
            deadline,
            catalog ->
                names.isEmpty()
                    ? catalog.content().toBuilder().removeUnplaced(context.id())
                    : catalog.content().toBuilder()
                        .putUnplaced(context.id(), String.join(",", names)));
  }

  /* An additional group may still count a node that the first group does not. */
  private void checkNode(String node) {
    if (!node.equals(context.id())
        && !first.handle().members().known().containsKey(node)
        && !monitor.poll().nodes().containsKey(node)) {
      throw new InvalidArgumentException("the cluster has no node " + node);
    }
  }

  private void checkPlaced() {
    first.state().lifecycle().check();
    if (context.settings().replicas() == 0) {
      throw new InvalidArgumentException(
          "node "
              + context.id()
              + " refused the request because automatic placement is off. To turn it on, start"
              + " all nodes with replicas(count)");
    }
  }

  private void change(UnaryOperator<PlacementProto.Builder> edit) {
    checkPlaced();
    PlacementProto _ =
        change(
            context.scheduler().deadline(context.settings().requestTimeout()),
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
        pause(
            deadline,
            "could not update the placement catalog because of repeated concurrent"
                + " changes; try again");
      }
    }
  }

  private void pause(Deadline deadline, String why) {
    context
        .scheduler()
        .pause(
            Math.min(POLL_NANOS, deadline.remainingNanos()), "while waiting for replica placement");
    if (deadline.hasPassed()) {
      throw new UnavailableException(why, null);
    }
  }
}
