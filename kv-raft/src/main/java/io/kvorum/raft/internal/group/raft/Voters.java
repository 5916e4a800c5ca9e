// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.raft;

import java.util.HashSet;
import java.util.Set;

/**
 * The replicas that must agree: a majority of the current voters, and of the previous voters while
 * the group changes its members (joint consensus).
 *
 * @param previous empty while the group does not change
 */
public record Voters(Set<String> current, Set<String> previous) {

  public Voters {
    current = Set.copyOf(current);
    previous = Set.copyOf(previous);
  }

  /** Whether these replicas are a majority. */
  public boolean isMajority(Set<String> replicas) {
    return majority(current, replicas) && (previous.isEmpty() || majority(previous, replicas));
  }

  /** The current and previous voters besides this one. */
  public Set<String> besides(String self) {
    Set<String> others = new HashSet<>(current);
    others.addAll(previous);
    others.remove(self);
    return others;
  }

  private static boolean majority(Set<String> voters, Set<String> replicas) {
    int agreeing = 0;
    for (String replica : replicas) {
      agreeing += voters.contains(replica) ? 1 : 0;
    }
    return agreeing > voters.size() / 2;
  }
}
