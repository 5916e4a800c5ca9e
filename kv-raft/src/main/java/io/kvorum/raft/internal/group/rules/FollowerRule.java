// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.rules;

/** The decisions of a follower that are not left to Ratis. */
public final class FollowerRule {

  private FollowerRule() {}

  /** Whether the leader may be told of an entry in the log. It takes the answer for an fsync. */
  public static boolean mayConfirm(long index, long fsynced) {
    return index <= fsynced;
  }

  /** Whether the log may lose its entries from this index on. If not, the replica must stop. */
  public static boolean mayTruncate(long index, long committed, boolean leads) {
    return index > committed && !leads;
  }

  /**
   * Whether a checkpoint that ends at this index replaces the log, the state and the members. If
   * not, the replica has all its entries already, and they are committed.
   */
  public static boolean needsCheckpoint(long index, long committed, boolean holdsLastEntry) {
    return index > committed && !holdsLastEntry;
  }
}
