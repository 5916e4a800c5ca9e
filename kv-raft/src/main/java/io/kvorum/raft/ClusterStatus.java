// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.raft.internal.cluster.ClusterView;
import io.kvorum.raft.internal.cluster.placement.Layout;
import io.kvorum.store.ArgumentChecks;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The nodes and groups of a cluster at one moment, from {@link KvCluster#status}. Immutable. */
public final class ClusterStatus {

  private final List<Node> nodes;
  private final List<Group> groups;
  private final String activity;
  private final boolean isPaused;

  ClusterStatus(ClusterView view) {
    List<Layout.Group> all = view.groups();
    this.nodes =
        view.nodes().entrySet().stream()
            .map(node -> new Node(node.getKey(), node.getValue(), view, all))
            .toList();
    this.groups = all.stream().map(group -> new Group(group, view.wanted(group))).toList();
    this.activity = view.activity();
    this.isPaused = view.catalog().content().getPaused();
  }

  /** All nodes, in the order of their ids. */
  public List<Node> nodes() {
    return nodes;
  }

  /** The first group, then the further ones in the order of their names. */
  public List<Group> groups() {
    return groups;
  }

  /** What the placement loop does, or what holds it up, as a text for people. */
  public String activity() {
    return activity;
  }

  /** Whether the placement loop is {@linkplain KvCluster#pause paused}. */
  public boolean isPaused() {
    return isPaused;
  }

  /**
   * Whether every group keeps a majority that has caught up, on fit disks, if this node stops now.
   * False also if that is unknown, because the leader of a group has not answered. The answer holds
   * for one node at a time: ask again before you stop the next one.
   *
   * @throws InvalidArgumentException if the cluster has no such node
   */
  public boolean canStop(String node) {
    ArgumentChecks.notNull(node, "node");
    return nodes.stream()
        .filter(each -> each.id.equals(node))
        .findFirst()
        .orElseThrow(() -> new InvalidArgumentException("the cluster has no node " + node))
        .canStop();
  }

  /** A text for each node and group, by the names under which {@code kv status} prints them. */
  Map<String, String> lines() {
    Map<String, String> lines = new LinkedHashMap<>();
    lines.put("placement", activity);
    lines.put(
        "lacking_replicas",
        listed(groups.stream().filter(group -> group.lacking() > 0).map(Group::name).toList()));
    for (Node node : nodes) {
      lines.put("node." + node.id, node.toString());
      lines.put("can_stop." + node.id, node.verdict());
    }
    groups.forEach(group -> lines.put("group." + shown(group.name()), group.toString()));
    return lines;
  }

  @Override
  public String toString() {
    return lines().entrySet().stream()
        .map(line -> line.getKey() + ": " + line.getValue())
        .collect(Collectors.joining("\n"));
  }

  private static String shown(String group) {
    return group.equals(Layout.FIRST) ? "(first)" : group;
  }

  private static String listed(Collection<String> names) {
    return names.isEmpty()
        ? "none"
        : names.stream().map(ClusterStatus::shown).collect(Collectors.joining(" "));
  }

  /** One node. */
  public static final class Node {
    private final String id;
    private final String address;
    private final String zone;
    private final boolean isUp;
    private final boolean isDrained;
    private final List<String> votesIn;
    private final List<String> neededBy;
    private final List<String> mayBeNeededBy;

    Node(String id, String address, ClusterView view, List<Layout.Group> groups) {
      this.id = id;
      this.address = address;
      this.zone = view.catalog().content().getZonesOrDefault(id, "");
      this.isUp = view.hasAnswered(id);
      this.isDrained = view.catalog().content().containsDrained(id);
      this.votesIn = names(groups, group -> group.voters().contains(id));
      this.neededBy = names(groups, group -> view.knowsNeed(group, id) && !group.survives(id));
      this.mayBeNeededBy =
          Stream.concat(
                  names(groups, group -> !view.knowsNeed(group, id)).stream(),
                  view.unseenGroups().stream())
              .toList();
    }

    private boolean canStop() {
      return neededBy.isEmpty() && mayBeNeededBy.isEmpty();
    }

    private String verdict() {
      if (!neededBy.isEmpty()) {
        return "no: needed by " + listed(neededBy);
      }
      return canStop()
          ? "yes"
          : "unknown: no leader confirms the voters of " + listed(mayBeNeededBy);
    }

    private static List<String> names(List<Layout.Group> groups, Predicate<Layout.Group> test) {
      return groups.stream().filter(test).map(Layout.Group::name).toList();
    }

    /** Its name. */
    public String id() {
      return id;
    }

    /** Whether it has answered. */
    public boolean isUp() {
      return isUp;
    }

    /** Whether it is marked as {@linkplain KvCluster#drain drained}; it may still vote. */
    public boolean isDrained() {
      return isDrained;
    }

    /** The names of the groups of which it is a voter; that of the first group is empty. */
    public List<String> votesIn() {
      return votesIn;
    }

    @Override
    public String toString() {
      return address
          + (isUp ? ", up" : ", silent")
          + (zone.isEmpty() ? "" : ", zone " + zone)
          + (isDrained ? ", drained" : "")
          + ", votes in "
          + listed(votesIn);
    }
  }

  /** One group. */
  public static final class Group {
    private final Layout.Group seen;
    private final int wanted;

    Group(Layout.Group seen, int wanted) {
      this.seen = seen;
      this.wanted = wanted;
    }

    /** Its name; empty for the first group. */
    public String name() {
      return seen.name();
    }

    /** The ids of its voters, sorted. */
    public List<String> voters() {
      return seen.voters().stream().sorted().toList();
    }

    /** Its leader; empty if none has answered. */
    public Optional<String> leader() {
      return Optional.ofNullable(seen.leader());
    }

    /** The node that is getting a copy; empty if none is. */
    public Optional<String> incoming() {
      return Optional.ofNullable(seen.incoming());
    }

    /** How many voters that answer and have caught up it has fewer than it should. */
    public int lacking() {
      return Math.max(0, wanted - seen.healthy());
    }

    @Override
    public String toString() {
      return "voters "
          + listed(voters())
          + ", leader "
          + leader().orElse("none")
          + ", "
          + seen.healthy()
          + " of "
          + wanted
          + " caught up"
          + (seen.incoming() == null ? "" : ", copying to " + seen.incoming());
    }
  }
}
