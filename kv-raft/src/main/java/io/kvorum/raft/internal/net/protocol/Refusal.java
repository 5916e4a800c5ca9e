// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.protocol;

/**
 * What an asker may conclude from a {@link Status}: whether anything was done, and whether to
 * retry.
 */
public enum Refusal {
  /**
   * Nothing was done: another replica leads, or this replica is not ready to lead. Ask again later.
   */
  NOT_LEADER,
  /** Nothing was done: too much is in flight. */
  OVERLOADED,
  /** Nothing was done, and there is no time left to try again. */
  UNAVAILABLE,
  /** The command may commit, or may have committed. */
  OUTCOME_UNKNOWN,
  /** Nothing was done: the command is not allowed. */
  INVALID,
  /** Nothing was done: the replica has stopped. */
  STOPPED,
  /** Nothing was done: the disk of the replica has no room. */
  DISK_FULL
}
