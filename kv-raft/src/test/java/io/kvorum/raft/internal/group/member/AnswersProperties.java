// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

/** The rules for a replica that has forgotten its promises, against majorities drawn at random. */
class AnswersProperties {

  private static final HandshakeState NEW = standing(0, false);

  /** The replica that asks is member 0. */
  @Property
  void theFloorIsNeverBelowATermThatAMajorityWithTheAskingReplicaKnows(
      @ForAll @IntRange(min = 2, max = 9) int members,
      @ForAll @IntRange(min = 1, max = 100) int term,
      @ForAll Random random) {
    List<Integer> elected = someOthers(members, members / 2, random); // with the asking one
    List<Integer> answering = someOthers(members, 1 + random.nextInt(members - 1), random);
    List<HandshakeState> standings =
        answering.stream().map(peer -> standing(elected.contains(peer) ? term : 1, true)).toList();
    new Answers(members, standings)
        .floor()
        .ifPresent(floor -> assertThat(floor).isGreaterThanOrEqualTo(term));
  }

  @Property
  void allOthersAreAlwaysEnough(@ForAll @IntRange(min = 2, max = 9) int members) {
    List<HandshakeState> all = Collections.nCopies(members - 1, standing(7, true));
    assertThat(new Answers(members, all).floor()).hasValue(7);
  }

  /** Nobody who forgot may vouch for what was promised. */
  @Property
  void repliesOfThoseWhoForgotDoNotCountForTheFloor(
      @ForAll @IntRange(min = 3, max = 9) int members) {
    List<HandshakeState> standings =
        new ArrayList<>(Collections.nCopies(members - members / 2 - 1, standing(7, true)));
    while (standings.size() < members - 1) {
      standings.add(standing(7, false));
    }
    assertThat(new Answers(members, standings).floor()).isEmpty();
  }

  /** While a majority of the directories is there, no lost one takes its start for the first. */
  @Property
  void aLostDirectoryIsNoFirstStart(
      @ForAll @IntRange(min = 2, max = 9) int members, @ForAll Random random) {
    int survivors = members / 2 + 1;
    List<HandshakeState> standings = new ArrayList<>();
    for (int peer = 1; peer < members; peer++) {
      if (random.nextBoolean()) { // else it is away
        standings.add(peer <= survivors ? standing(random.nextInt(2), true) : NEW);
      }
    }
    assertThat(new Answers(members, standings).showAFirstStart()).isFalse();
  }

  @Property
  void aMajorityOfNewOnesIsAFirstStart(@ForAll @IntRange(min = 2, max = 9) int members) {
    assertThat(new Answers(members, Collections.nCopies(members / 2, NEW)).showAFirstStart())
        .isTrue();
    assertThat(new Answers(members, Collections.nCopies(members / 2 - 1, NEW)).showAFirstStart())
        .isFalse();
  }

  private static HandshakeState standing(long term, boolean isAdmitted) {
    return new HandshakeState(term, isAdmitted, false, false, false);
  }

  private static List<Integer> someOthers(int members, int count, Random random) {
    List<Integer> others = new ArrayList<>();
    for (int peer = 1; peer < members; peer++) {
      others.add(peer);
    }
    Collections.shuffle(others, random);
    return others.subList(0, count);
  }
}
