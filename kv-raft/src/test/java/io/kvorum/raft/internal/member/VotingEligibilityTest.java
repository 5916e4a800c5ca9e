// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.member;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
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
  void itGivesNoVoteToAReplicaThatItHasNotAsked() {
    eligibility.asks(Set.of("n2", "n3"));
    eligibility.admit(0);
    eligibility.hasAnswered("n2");
    assertThat(eligibility.hasAsked("n2")).isTrue();
    assertThat(eligibility.hasAsked("n3")).isFalse();
    assertThat(eligibility.hasAsked("n4")).as("a later member").isTrue();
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
