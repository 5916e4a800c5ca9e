// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.member;

import java.util.Collection;
import java.util.OptionalLong;

/**
 * What the other members have told a replica that is not admitted; the package says why these rules
 * are right.
 *
 * @param members how many members the group has, the asking one included
 * @param standings of those that have answered
 */
record Answers(int members, Collection<Standing> standings) {

  /** How many others meet every majority of so many members in a replica besides the asking one. */
  static int enough(int members) {
    return members - members / 2;
  }

  /** Whether every other member has answered. */
  boolean areAll() {
    return standings.size() == members - 1;
  }

  /** Whether a majority, the asking replica included, is new, and nobody who answers is not. */
  boolean showAFirstStart() {
    return standings.stream().allMatch(Standing::isNew) && standings.size() + 1 > members / 2;
  }

  /** Whether nobody who answers, and not the asking replica, follows data that were deleted. */
  boolean areOfAFirstGroup(boolean isAfterRemoval) {
    return !isAfterRemoval && standings.stream().noneMatch(Standing::isAfterRemoval);
  }

  /**
   * A term that no leader can exceed who counts on a vote that the asking replica has forgotten;
   * empty while too few that remember have answered.
   */
  OptionalLong floor() {
    long remembering = standings.stream().filter(Standing::remembers).count();
    if (remembering < enough(members)) {
      return OptionalLong.empty();
    }
    return standings.stream().mapToLong(Standing::term).max();
  }

  /**
   * Whether a replica that is learning may vote. In a group of two it must, or nobody could be
   * elected; and it does no harm, as the other one holds all that was ever committed.
   */
  boolean mayVoteWhileLearning() {
    return members == 2;
  }
}
