// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import java.util.Collection;
import java.util.OptionalLong;

/**
 * The answers of the other members to a replica that is not admitted; the package says why these
 * rules are right.
 *
 * @param members how many members the group has, the asking replica included
 * @param standings of the members that have answered
 */
record Answers(int members, Collection<HandshakeState> standings) {

  /**
   * How many other members it takes to intersect every majority in a replica other than the asking
   * one.
   */
  static int enough(int members) {
    return members - members / 2;
  }

  /** Whether every other member has answered. */
  boolean areAll() {
    return standings.size() == members - 1;
  }

  /**
   * Whether a majority, the asking replica included, is new, and so is every member that answers.
   */
  boolean showAFirstStart() {
    return standings.stream().allMatch(HandshakeState::isNew) && standings.size() + 1 > members / 2;
  }

  /**
   * Whether neither the asking replica nor any member that answers has deleted earlier data of the
   * group.
   */
  boolean areOfAFirstGroup(boolean isAfterRemoval) {
    return !isAfterRemoval && standings.stream().noneMatch(HandshakeState::isAfterRemoval);
  }

  /**
   * An upper bound for the term of any leader that relies on a vote which the asking replica has
   * forgotten; empty while too few members with intact state have answered.
   */
  OptionalLong floor() {
    long remembering = standings.stream().filter(HandshakeState::isAdmitted).count();
    if (remembering < enough(members)) {
      return OptionalLong.empty();
    }
    return standings.stream().mapToLong(HandshakeState::term).max();
  }

  /**
   * Whether a replica that is learning may vote. In a group of two it must, or no leader could be
   * elected; and it does no harm, as the other member holds every entry that was ever committed.
   */
  boolean mayVoteWhileLearning() {
    return members == 2;
  }
}
