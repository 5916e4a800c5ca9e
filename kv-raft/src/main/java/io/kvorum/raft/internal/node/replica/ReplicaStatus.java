// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

/** The state of a replica in its group. {@code docs/design/cluster.md} shows the transitions. */
public enum ReplicaStatus {
  /**
   * The settings name the replica as a member, and its directory is new. It asks the other members
   * whether the group begins now or has run before.
   */
  FOUNDING,
  /**
   * The replica copies the data of a group that has run without it. Only the other members can
   * answer for the group.
   */
  JOINING,
  /** The replica follows the log, and the members in its log give it no vote. */
  LEARNER,
  /** The replica votes, and may lead. */
  VOTER,
  /** The members have removed the replica, and it has stopped. */
  REMOVED,
  /** The replica has stopped because of a failure, or could not be started. */
  FAILED,
  /** The node has closed the replica. */
  CLOSED
}
