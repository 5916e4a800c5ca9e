// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.LogPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What a replica may do, step by step. */
class VotingEligibilityTest {

  private final VotingEligibility eligibility = new VotingEligibility();

  @Test
  void whileItAsksItPromisesNothing() {
    assertThat(eligibility.hears()).isFalse();
    assertThat(eligibility.mayFollow(Long.MAX_VALUE)).isFalse();
    assertThat(eligibility.mayVote(Long.MAX_VALUE)).isFalse();
    assertThat(eligibility.mayEncourage(Long.MAX_VALUE)).isFalse();
    assertThat(eligibility.isLearning()).isFalse();
  }

  @Test
  void whileItLearnsItFollowsLeadersFromTheFloorOnAndDoesNotVote() {
    eligibility.learn(7, false);
    assertThat(eligibility.mayFollow(6)).isFalse();
    assertThat(eligibility.mayFollow(7)).isTrue();
    assertThat(eligibility.mayVote(8)).isFalse();
    assertThat(eligibility.mayEncourage(8)).isFalse();
    assertThat(eligibility.isComplete()).isFalse();
    assertThat(eligibility.isLearning()).isTrue();
  }

  @Test
  void inAGroupOfTwoItVotesAboveTheFloorWhileItLearns() {
    eligibility.learn(7, true);
    assertThat(eligibility.mayVote(7)).isFalse();
    assertThat(eligibility.mayVote(8)).isTrue();
    assertThat(eligibility.mayEncourage(7)).isTrue(); // for term 8
  }

  /** That one may know that the directory of this replica is an older copy. */
  @Test
  void itGreetsAPeerThatHasNotAnsweredBeforeItPromisesAnything() {
    List<String> greeted = new ArrayList<>();
    eligibility.greetBy((peer, addresses) -> greeted.add(peer + addresses.toList()));
    eligibility.admit(0);
    eligibility.answeredBy("n2");

    assertThat(eligibility.isAnsweredBy("n2", Stream::empty)).isTrue();
    assertThat(eligibility.isAnsweredBy("n3", Stream::empty)).isFalse();
    assertThat(eligibility.isAnsweredBy("n4", () -> Stream.of("host:4"))).isFalse();
    assertThat(greeted).containsExactly("n3[]", "n4[host:4]");
  }

  @Test
  void aNewcomerVotesAndStandsOnceItHoldsWhatWasCommittedWithoutIt() {
    eligibility.learn(6, false);
    eligibility.learnUpTo(new LogPosition(7, 100));

    eligibility.logEndsAt(new LogPosition(7, 99));
    eligibility.logEndsAt(new LogPosition(6, 150)); // of a leader that was deposed
    assertThat(eligibility.mayVote(8)).isFalse();
    assertThat(eligibility.mayStand(Set::of)).isFalse();

    eligibility.logEndsAt(new LogPosition(7, 100));
    assertThat(eligibility.mayVote(7)).isFalse();
    assertThat(eligibility.mayVote(8)).isTrue();
    assertThat(eligibility.mayStand(Set::of)).isTrue();
  }

  /** The log of an emptied founder begins with a group of itself alone. */
  @Test
  void inAGroupOfTwoItStandsOnlyOnceItsLogNamesTheOtherMember() {
    eligibility.follows(Set.of("n2"));
    eligibility.learn(7, true);

    assertThat(eligibility.mayStand(Set::of)).isFalse();
    assertThat(eligibility.mayStand(() -> Set.of("n2"))).isTrue();
  }

  @Test
  void onceAdmittedItVotesInLaterTerms() {
    eligibility.admit(9);
    assertThat(eligibility.isComplete()).isTrue();
    assertThat(eligibility.isLearning()).isFalse();
    assertThat(eligibility.mayVote(9)).isFalse();
    assertThat(eligibility.mayVote(10)).isTrue();
    assertThat(eligibility.mayFollow(9)).isTrue();
  }
}
