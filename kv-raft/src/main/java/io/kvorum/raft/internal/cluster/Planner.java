// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster;

import io.kvorum.raft.internal.cluster.placement.Layout;
import io.kvorum.raft.internal.cluster.placement.PlacementCatalog;
import io.kvorum.raft.internal.cluster.placement.PlacementPlan;
import io.kvorum.raft.internal.cluster.placement.Step;
import io.kvorum.raft.internal.cluster.shard.Sharding;
import io.kvorum.raft.internal.net.protocol.NodeProto.PlacementProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReplicaStatusProto;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Turns a view into the next steps of placement, in the leader of the first group, and keeps the
 * catalog up to date. One thread at a time.
 */
final class Planner {

  private final Scheduler scheduler;
  private final Sharding sharding;
  private final ClusterMonitor monitor;
  private final FailureHistory history = new FailureHistory();

  Planner(Scheduler scheduler, Sharding sharding, ClusterMonitor monitor) {
    this.scheduler = scheduler;
    this.sharding = sharding;
    this.monitor = monitor;
  }

  /** Why the cluster cannot place replicas yet; empty if it can. */
  static Optional<String> obstacle(ClusterView view) {
    if (!view.dissenters().isEmpty()) {
      int replicas = view.wanted(view.group(Layout.FIRST));
      return Optional.of(view.dissenters() + " do not run with replicas(" + replicas + ")");
    }
    return Optional.empty();
  }

  /** The steps to take now. The catalog has them on return, and the status describes them. */
  List<Step> plan(ClusterView view, Deadline deadline) {
    Layout layout = history.observe(view, scheduler.nanos());
    Optional<String> obstacle = obstacle(view);
    if (obstacle.isPresent()) {
      monitor.report("waiting: " + obstacle.get());
      return List.of();
    }
    PlacementCatalog catalog = view.catalog();
    boolean isPaused = catalog.content().getPaused();
    List<Step> steps =
        isPaused
            ? List.of()
            : PlacementPlan.next(layout).stream().filter(step -> isAllowed(step, view)).toList();
    PlacementProto.Builder next = catalog.content().toBuilder();
    noteVoters(view, next);
    steps.forEach(step -> note(step, next));
    if (!next.build().equals(catalog.content())) {
      sharding.replacePlacement(new PlacementCatalog(catalog.version(), next.build()), deadline);
    }
    for (Layout.Group group : layout.groups()) {
      String incoming = Objects.toString(group.incoming(), "");
      if (steps.contains(new Step(Step.Kind.CANCEL, group.name(), incoming))) {
        history.cancel(group, incoming);
      }
    }
    monitor.report(isPaused ? "paused" : describe(view, layout, steps));
    return steps;
  }

  /* The plan does not know the groups that were made by hand, which must keep their members. */
  private static boolean isAllowed(Step step, ClusterView view) {
    return step.kind() != Step.Kind.FORGET
        || view.groupsOf(step.node()).stream()
            .allMatch(group -> view.catalog().content().containsGroups(group.group()));
  }

  /* The catalog follows the groups: their own logs say who votes. Groups with routes are adopted. */
  private void noteVoters(ClusterView view, PlacementProto.Builder next) {
    Set<String> names = new TreeSet<>(next.getGroupsMap().keySet());
    names.addAll(sharding.knownGroups());
    for (String name : names) {
      Layout.Group group = view.group(name);
      if (group.leader() != null) {
        next.putGroups(
            name,
            PlacementProto.Group.newBuilder()
                .putAllVoters(view.voters(name))
                .setIncoming(Objects.toString(group.incoming(), ""))
                .build());
      }
    }
  }

  static void note(Step step, PlacementProto.Builder next) {
    if (step.kind() == Step.Kind.FORGET) {
      next.removeDrained(step.node());
    } else if (!step.group().equals(Layout.FIRST) && step.kind() != Step.Kind.LEAD) {
      PlacementProto.Group.Builder group = next.getGroupsOrThrow(step.group()).toBuilder();
      if (step.kind() == Step.Kind.REMOVE) {
        group.setOutgoing(step.node());
      } else {
        group.setIncoming(step.kind() == Step.Kind.ADD ? step.node() : "");
      }
      next.putGroups(step.group(), group.build());
    }
  }

  /** The activity of placement, for people. */
  static String describe(ClusterView view, Layout layout, List<Step> steps) {
    List<String> parts = new ArrayList<>();
    steps.forEach(step -> parts.add(step.toString()));
    for (Layout.Group group : layout.groups()) {
      if (group.incoming() != null) {
        parts.add(
            "copying "
                + group.title()
                + " to "
                + group.incoming()
                + (group.faults().isCopyLate() ? ", past its deadline" : ""));
      }
    }
    if (parts.isEmpty()) {
      for (Layout.Group group : layout.all()) {
        if (!group.hasQuorum()) {
          parts.add("waiting: " + group.title() + " has no quorum");
        } else if (PlacementPlan.lacksVoters(layout, group)) {
          parts.add("waiting: no node can take a replica of " + group.title());
        }
      }
    }
    for (Layout.Node node : layout.nodes().values()) {
      if (node.presence() == Layout.Presence.AWAY) {
        parts.add(
            "waiting up to " + view.catalog().repairDelay().toSeconds() + " s for " + node.id());
      }
      for (Layout.Group group : layout.all()) {
        ReplicaStatusProto replica = view.replica(node.id(), group.name());
        if (replica.hasFailure()) {
          parts.add(group.title() + " has failed on " + node.id() + ": " + replica.getFailure());
        }
      }
    }
    return parts.isEmpty() ? "idle" : String.join("; ", parts);
  }
}
