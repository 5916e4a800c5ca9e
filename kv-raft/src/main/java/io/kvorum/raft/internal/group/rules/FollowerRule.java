// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.rules;

/** The decisions of a follower that are not left to Ratis. */
public final class FollowerRule {

  /** What a follower does with a checkpoint of a leader. */
  public enum Checkpoint {
    /** The log holds the checkpoint's last entry, and so all of them. They are committed. */
    COMMIT_LOG,
    /** The sender was deposed. */
    REFUSE,
    /** The checkpoint replaces the log, the state and the members. */
    INSTALL
  }

  private FollowerRule() {}

  /** Whether the leader may be told of an entry in the log. It takes the answer for an fsync. */
  public static boolean mayConfirm(long index, long fsynced) {
    return index <= fsynced;
  }

  public static Checkpoint decide(long termOfSender, long term, boolean holdsLastEntry) {
    if (holdsLastEntry) {
      return Checkpoint.COMMIT_LOG;
    }
    return termOfSender < term ? Checkpoint.REFUSE : Checkpoint.INSTALL;
  }
}
