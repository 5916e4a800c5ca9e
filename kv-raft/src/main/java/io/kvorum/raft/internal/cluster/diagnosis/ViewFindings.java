// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.diagnosis;

import io.kvorum.raft.internal.cluster.ClusterView;
import io.kvorum.raft.internal.cluster.placement.Layout;
import io.kvorum.raft.internal.net.protocol.NodeProto.FindingsProto.Finding;
import io.kvorum.raft.internal.net.protocol.NodeProto.NodeStatusProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReplicaStatusProto;
import io.kvorum.raft.internal.net.rpc.NeverSentException.OtherHistory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/** The problems of nodes and groups that a poll shows. */
final class ViewFindings {

  private ViewFindings() {}

  static List<Finding> of(ClusterView view) {
    List<Finding> found = new ArrayList<>();
    view.groups().forEach(group -> difference(view, group.name()).ifPresent(found::add));
    String ifGone = found.isEmpty() ? "; if it is gone for good, replace it" : "";
    boolean hasLeader = view.groups().get(0).leader() != null;
    view.nodes()
        .forEach((node, address) -> {
          if (view.failure(node).orElse(null) instanceof OtherHistory other) {
            found.add(Topic.SILENT_NODE.finding("%s.", String.valueOf(other.getMessage())));
          } else if (!view.hasAnswered(node) && !view.catalog().content().containsDrained(node)) {
            found.add(
                Topic.SILENT_NODE.finding(
                    "%s does not answer at %s. Start it or check the network%s.",
                    node, address, ifGone));
          }
          ofNode(view, node, hasLeader, found);
        });
    boolean isExplained = !found.isEmpty();
    for (Layout.Group group : view.groups()) {

      if (group.leader() == null) {
        found.add(
            Topic.NO_LEADER.finding(
                "No leader of %s answers, so its calls fail. Bring back a majority of its voters"
                    + " (%s); if their disks are lost, see kv recover --help.",
                named(group.name()), String.join(", ", new TreeSet<>(group.voters()))));
      } else if (!isExplained && group.healthy() < view.wanted(group)) {
        found.add(
            Topic.BEHIND.finding(
                "Only %s of %s voters of %s have caught up (placement: %s). Stop no node, and add"
                    + " one if there are too few. If a new node is missing, read its log: it may"
                    + " have another cluster name.",
                group.healthy(), view.wanted(group), named(group.name()), view.activity()));
      }
    }
    for (String group : view.unseenGroups()) {
      found.add(
          Topic.NO_LEADER.finding(
              "No replica of %s answers, so its calls fail. Start its nodes.", named(group)));
    }
    return found;
  }

  /* A replica that has stopped or is silent has a finding of its own. */
  private static Optional<Finding> difference(ClusterView view, String group) {
    SortedMap<String, Long> pairs = new TreeMap<>();
    for (String node : view.nodes().keySet()) {
      ReplicaStatusProto replica = view.replica(node, group);
      replica
          .getDiffersFromMap()
          .forEach((other, index) -> {
            if (!replica.hasFailure()
                && view.hasAnswered(other)
                && !view.replica(other, group).hasFailure()) {
              pairs.merge(
                  String.join(" and ", new TreeSet<>(List.of(node, other))), index, Math::min);
            }
          });
    }
    return pairs.isEmpty()
        ? Optional.empty()
        : Optional.of(
            Topic.DIFFERENCE.finding(
                "Replicas of %s have applied different log entries, at or before index %s: %s. No"
                    + " majority can decide which side is right. Replace no node, because a fresh copy"
                    + " only repeats the leader. Start absent voters with their own directories. If the"
                    + " difference remains, stop both sides, copy their data directories, and compare"
                    + " them with kv export --dir.",
                named(group), Collections.min(pairs.values()), String.join("; ", pairs.keySet())));
  }

  private static void ofNode(
      ClusterView view, String node, boolean hasLeader, List<Finding> found) {
    NodeStatusProto status = view.status(node);
    int before = found.size();
    new TreeMap<>(status.getGroupsMap())
        .forEach((group, replica) -> {
          if (replica.hasFailure()) {
            found.add(stopped(node, group, replica.getFailure()));
          }
        });
    status.getGroupsMap().values().stream()
        .filter(ReplicaStatusProto::hasBrokenLink)
        .map(ReplicaStatusProto::getBrokenLink)
        .distinct()
        .sorted()
        .forEach(link -> found.add(brokenLink(node, link)));
    if (status.hasUnfit()) {
      found.add(
          Topic.UNFIT_NODE.finding(
              "%s is unfit to lead: %s. Check its disk and the free space.",
              node, status.getUnfit()));
    }
    if (hasLeader && found.size() == before && (status.hasBehind() || status.hasGroupsBehind())) {
      found.add(
          Topic.BEHIND.finding(
              "%s has not caught up: %s. Stop no other node until it has.",
              node, status.hasBehind() ? status.getBehind() : status.getGroupsBehind()));
    }
  }

  private static Finding brokenLink(String node, String link) {
    return Topic.BROKEN_LINK.finding(
        "%s cannot reach its leader %s, so its calls fail. The opposite direction works. Check"
            + " that address, and the rules for outgoing connections of %s.",
        node, link, node);
  }

  static Finding stopped(String node, String group, String why) {
    return Topic.STOPPED_REPLICA.finding(
        "The replica of %s on %s has stopped: %s. Read its log, and restart the node.",
        named(group), node, why);
  }

  private static String named(String group) {
    return group.equals(Layout.FIRST) ? "the first group" : "group " + group;
  }
}
