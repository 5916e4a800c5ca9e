// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.placement;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The nodes and groups of a cluster at one moment.
 *
 * @param replicas how many voters each group is to have
 * @param nodes by id; every voter of a group is among them
 * @param first the first group, of which every node is a voter or a learner
 * @param groups the additional groups that are placed
 */
public record Layout(int replicas, Map<String, Node> nodes, Group first, List<Group> groups) {

  /** The name of the first group; no additional group can have it. */
  public static final String FIRST = "";

  /** Whether a node answers. */
  public enum Presence {
    UP,
    /** It answers, but was lost a short time ago, and may be lost again. */
    UNSTEADY,
    /** Silent for less than the repair delay. */
    AWAY,
    /** Silent for longer. */
    LOST,
    /** Lost, and another node has its address, so it must go before that node can join. */
    DISPLACED;

    boolean isUp() {
      return this == UP || this == UNSTEADY;
    }

    boolean isLost() {
      return this == LOST || this == DISPLACED;
    }
  }

  /**
   * One node.
   *
   * @param zone empty if it names none
   * @param isFit whether its disk can take another replica, or leadership
   */
  public record Node(String id, String zone, Presence presence, boolean isDrained, boolean isFit) {

    boolean isLeaving() {
      return isDrained || presence.isLost();
    }

    boolean takesReplicas() {
      return presence.isUp() && isFit && !isDrained;
    }
  }

  /**
   * The faults of one group's replicas on nodes that answer.
   *
   * @param unfit the replicas whose disks are full, hang or are damaged
   * @param failed the voters that have failed for the repair delay, and the incoming node if its
   *     copy has failed
   * @param isCopyLate whether the copy to the incoming node has passed its deadline
   * @param failedCopies how many copies to each node were given up
   */
  public record Faults(
      Set<String> unfit,
      Set<String> failed,
      boolean isCopyLate,
      Map<String, Integer> failedCopies) {

    /** Of a sound group. */
    public static final Faults NONE = new Faults(Set.of(), Set.of(), false, Map.of());
  }

  /**
   * One group.
   *
   * @param caughtUp the members that answer and have caught up, learners included
   * @param leader null if none answers
   * @param incoming the node that is getting a copy; null if there is none
   */
  public record Group(
      String name,
      Set<String> voters,
      Set<String> caughtUp,
      @Nullable String leader,
      @Nullable String incoming,
      Faults faults) {

    /** A group without faults. */
    public Group(
        String name,
        Set<String> voters,
        Set<String> caughtUp,
        @Nullable String leader,
        @Nullable String incoming) {
      this(name, voters, caughtUp, leader, incoming, Faults.NONE);
    }

    /** "the first group" or "group NAME", for messages. */
    public String title() {
      return Layout.title(name);
    }

    /** Whether this is the first group. */
    public boolean isFirst() {
      return name.equals(FIRST);
    }

    /** The number of voters that have caught up. */
    public int healthy() {
      return (int) voters.stream().filter(caughtUp::contains).count();
    }

    /** Whether the group has a leader, and a majority that has caught up. */
    public boolean hasQuorum() {
      return leader != null && healthy() > voters.size() / 2;
    }

    /** Whether a majority that has caught up and is fit is left while this node is stopped. */
    public boolean survives(String node) {
      long left =
          voters.stream()
              .filter(other ->
                  !other.equals(node)
                      && caughtUp.contains(other)
                      && !faults.unfit().contains(other))
              .count();
      return !voters.contains(node) || left > voters.size() / 2;
    }
  }

  /** The first group, then the additional groups. */
  public List<Group> all() {
    return Stream.concat(Stream.of(first), groups.stream()).toList();
  }

  Group group(String name) {
    return all().stream().filter(group -> group.name().equals(name)).findFirst().orElseThrow();
  }

  /** The layout after a step that has moved leadership. */
  Layout after(Step lead) {
    UnaryOperator<Group> moved =
        group ->
            group.name().equals(lead.group())
                ? new Group(
                    group.name(),
                    group.voters(),
                    group.caughtUp(),
                    lead.node(),
                    group.incoming(),
                    group.faults())
                : group;
    return new Layout(replicas, nodes, moved.apply(first), groups.stream().map(moved).toList());
  }

  static String title(String group) {
    return group.equals(FIRST) ? "the first group" : "group " + group;
  }

  Node node(String id) {
    return Objects.requireNonNull(nodes.get(id), id);
  }
}
