// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.placement;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The nodes and groups of a cluster at one moment.
 *
 * @param replicas how many voters each group is to have
 * @param nodes by id; every voter of a group is among them
 * @param first the first group, of which every node is a voter or a learner
 * @param groups the further groups that are placed
 */
public record Layout(int replicas, Map<String, Node> nodes, Group first, List<Group> groups) {

  /** The name of the first group; no further group can have it. */
  public static final String FIRST = "";

  /** Whether a node answers. */
  public enum Presence {
    UP,
    /** Silent for less than the repair delay. */
    AWAY,
    /** Silent for longer. */
    LOST
  }

  /**
   * One node.
   *
   * @param zone empty if it names none
   * @param isFit whether its disk can take another replica, or leadership
   */
  public record Node(String id, String zone, Presence presence, boolean isDrained, boolean isFit) {

    boolean isLeaving() {
      return isDrained || presence == Presence.LOST;
    }

    boolean takesReplicas() {
      return presence == Presence.UP && isFit && !isDrained;
    }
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
      @Nullable String incoming) {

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

    /** Whether a majority that has caught up is left while this node is stopped. */
    public boolean survives(String node) {
      return !voters.contains(node)
          || healthy() - (caughtUp.contains(node) ? 1 : 0) > voters.size() / 2;
    }
  }

  Node node(String id) {
    return Objects.requireNonNull(nodes.get(id), id);
  }
}
