// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.raft.internal.cluster.ClusterView;
import io.kvorum.raft.internal.cluster.ErasureState;
import io.kvorum.raft.internal.cluster.placement.Layout;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A snapshot of the nodes and groups of a cluster, from {@link KvCluster#status}. Immutable. */
public final class ClusterStatus {

  private final List<Node> nodes;

  /** A drained voter is no member from the loss of its vote until it is back as a learner. */
  private final List<Node> drained;

  private final List<Group> groups;
  private final String activity;
  private final boolean isPaused;
  private final ErasureState erasure;

  ClusterStatus(ClusterView view) {
    List<Layout.Group> all = view.groups();
    this.nodes =
        view.nodes().entrySet().stream()
            .map(node -> new Node(node.getKey(), node.getValue(), view, all))
            .toList();
    this.drained =
        view.catalog().content().getDrainedMap().keySet().stream()
            .map(node -> new Node(node, "", view, all))
            .toList();
    this.groups = all.stream().map(group -> new Group(group, view.wanted(group))).toList();
    this.activity = view.activity();
    this.erasure = ErasureState.of(view, 0);
    this.isPaused = view.catalog().content().getPaused();
  }

  /** Returns all nodes, sorted by id. */
  public List<Node> nodes() {
    return nodes;
  }

  /** Returns the first group, followed by the additional groups sorted by name. */
  public List<Group> groups() {
    return groups;
  }

  /** Returns a human-readable description of what the placement loop is doing or waiting for. */
  public String activity() {
    return activity;
  }

  /** Returns whether the placement loop is {@linkplain KvCluster#pause paused}. */
  public boolean isPaused() {
    return isPaused;
  }

  /**
   * Returns the time of the last {@linkplain KvCluster#erase erasure}: values that were deleted,
   * overwritten or had expired before it, and the keys that went with them, are in no file of any
   * member. Before the first erasure it is the founding of the cluster. It is {@link Instant#EPOCH}
   * if that is unknown, or if no replica of some group has answered.
   *
   * @since 0.12
   */
  public Instant erasedBefore() {
    return erasure.erasedBefore();
  }

  /**
   * Returns a human-readable description of what holds {@link #erasedBefore} back, such as a member
   * that is away. Empty while no erasure is due.
   *
   * @since 0.12
   */
  public Optional<String> erasureWaitsFor() {
    return Optional.of(erasure.waitsFor()).filter(text -> !text.isEmpty());
  }

  /**
   * Returns whether every group would still have a caught-up majority on healthy disks if the node
   * stopped now. Also returns false if that is unknown because the leader of a group has not
   * answered. The answer holds for one node at a time: ask again before you stop the next one.
   *
   * @throws InvalidArgumentException if the cluster has no such node
   */
  public boolean canStop(String node) {
    Preconditions.notNull(node, "node");
    return Stream.concat(nodes.stream(), drained.stream())
        .filter(each -> each.id.equals(node))
        .findFirst()
        .orElseThrow(() -> new InvalidArgumentException("the cluster has no node " + node))
        .canStop();
  }

  /** A text for each node and group, by the names under which {@code kv status} prints them. */
  Map<String, String> lines() {
    Map<String, String> lines = new LinkedHashMap<>();
    lines.put("erased_before", erasure.erasedTs() == 0 ? "unknown" : erasedBefore().toString());
    lines.put("erasure_waits_for", erasureWaitsFor().orElse("nothing"));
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

  /** The status of one node. */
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

    /** Returns the node's id. */
    public String id() {
      return id;
    }

    /** Returns whether the node responded. */
    public boolean isUp() {
      return isUp;
    }

    /**
     * Returns whether the node is marked as {@linkplain KvCluster#drain drained}; it may still
     * vote.
     */
    public boolean isDrained() {
      return isDrained;
    }

    /**
     * Returns the names of the groups in which the node is a voter. The first group's name is the
     * empty string.
     */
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

  /** The status of one group. */
  public static final class Group {
    private final Layout.Group seen;
    private final int wanted;

    Group(Layout.Group seen, int wanted) {
      this.seen = seen;
      this.wanted = wanted;
    }

    /** Returns the group's name, or the empty string for the first group. */
    public String name() {
      return seen.name();
    }

    /** Returns the ids of the group's voters, sorted. */
    public List<String> voters() {
      return seen.voters().stream().sorted().toList();
    }

    /** Returns the id of the group's leader, or empty if no leader responded. */
    public Optional<String> leader() {
      return Optional.ofNullable(seen.leader());
    }

    /** Returns the node that is receiving a copy of the group's data, if any. */
    public Optional<String> incoming() {
      return Optional.ofNullable(seen.incoming());
    }

    /** Returns how many more reachable, caught-up voters the group needs to be fully replicated. */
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
