// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.placement;

/**
 * One change that the plan asks for.
 *
 * @param group its name, or {@link Layout#FIRST}
 */
public record Step(Kind kind, String group, String node) {

  /** What is done with the node. */
  public enum Kind {
    /** The node gets a copy unless it has one, and votes when it has caught up. */
    ADD,
    /** The node's copy in progress is cancelled. */
    CANCEL,
    /** The node does not vote any more. In the first group it stays a learner if it runs. */
    REMOVE,
    /** The node becomes the leader. */
    LEAD,
    /** The node is lost and votes nowhere: the cluster stops counting it. */
    FORGET
  }

  @Override
  public String toString() {
    String where = Layout.title(group);
    return switch (kind) {
      case ADD -> "adding " + node + " to the voters of " + where;
      case CANCEL -> "giving up the copy of " + where + " to " + node;
      case REMOVE -> "removing " + node + " from the voters of " + where;
      case LEAD -> "making " + node + " the leader of " + where;
      case FORGET -> "forgetting " + node;
    };
  }
}
