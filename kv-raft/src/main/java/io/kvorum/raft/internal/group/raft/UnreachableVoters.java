// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.raft;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The voters that could not be reached when they were last asked.
 *
 * @param reasons why, by their ids
 * @param leavesNoMajority whether no leader can be elected without them
 */
public record UnreachableVoters(SortedMap<String, String> reasons, boolean leavesNoMajority) {

  /** Selects the voters from the unreachable replicas, each with its reason. */
  public static UnreachableVoters of(Voters voters, Map<String, String> unreachable) {
    Set<String> present = new HashSet<>(voters.current());
    present.addAll(voters.previous());
    SortedMap<String, String> reasons = new TreeMap<>(unreachable);
    reasons.keySet().retainAll(present);
    present.removeAll(reasons.keySet());
    return new UnreachableVoters(reasons, !voters.isMajority(present));
  }

  /**
   * The first part of the error message of a call that timed out: this absence if it is the cause,
   * or else the given cause.
   */
  public String orElse(String cause) {
    if (leavesNoMajority) {
      return toString();
    }
    return reasons.isEmpty() ? cause : cause + "; " + this;
  }

  /** A sentence for people; empty if no voter is absent. */
  @Override
  public String toString() {
    if (reasons.isEmpty()) {
      return "";
    }
    List<String> all = reasons.entrySet().stream().map(UnreachableVoters::one).toList();
    int last = all.size() - 1;
    String names =
        last == 0 ? all.get(0) : String.join(", ", all.subList(0, last)) + " and " + all.get(last);
    return (leavesNoMajority ? "no majority: " : "") + names + " cannot be reached";
  }

  private static String one(Map.Entry<String, String> absent) {
    return absent.getKey() + " (" + absent.getValue() + ")";
  }
}
