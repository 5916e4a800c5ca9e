// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.rules;

import io.kvorum.raft.internal.group.raft.Voters;
import java.util.Arrays;
import java.util.Collection;
import java.util.function.ToLongFunction;

/** Decides what a leader commits. */
public final class CommitRule {

  private CommitRule() {}

  /**
   * The last entry that the leader has fsynced, and a majority of the voters too. During a change
   * that takes a majority of the previous voters as well.
   *
   * @param fsynced the last entry that the leader has fsynced
   * @param matchIndex the last entry that a follower has confirmed
   */
  public static long durableIndex(
      Voters voters, String leader, long fsynced, ToLongFunction<String> matchIndex) {
    long held = heldByMajority(voters.current(), leader, fsynced, matchIndex);
    if (!voters.previous().isEmpty()) {
      held = Math.min(held, heldByMajority(voters.previous(), leader, fsynced, matchIndex));
    }
    return Math.min(held, fsynced);
  }

  /**
   * Whether the entry at the durable index is committed, and with it all before. One of an earlier
   * term could still be replaced (figure 8 of the Raft paper).
   */
  public static boolean commits(long termOfEntry, long termOfLeader) {
    return termOfEntry == termOfLeader;
  }

  /** The last entry that a majority of these voters hold. The leader need not be one of them. */
  public static long heldByMajority(
      Collection<String> voters, String leader, long fsynced, ToLongFunction<String> matchIndex) {
    long[] held = new long[voters.size()];
    int count = 0;
    for (String voter : voters) {
      held[count++] = voter.equals(leader) ? fsynced : matchIndex.applyAsLong(voter);
    }
    Arrays.sort(held);
    return held[(count - 1) / 2];
  }
}
