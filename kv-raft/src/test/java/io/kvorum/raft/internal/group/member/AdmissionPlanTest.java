// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.group.member.AdmissionPlan.Step;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class AdmissionPlanTest {

  private static final long SECOND = 1_000_000_000;
  private static final long TIMEOUT = 2 * SECOND;
  private static final HandshakeState NEW = new HandshakeState(0, false, false, false, false);
  private static final HandshakeState REMOVED = new HandshakeState(0, false, false, false, true);
  private static final HandshakeState ADMITTED = new HandshakeState(7, true, false, false, false);
  private static final HandshakeState COFOUNDER = new HandshakeState(1, true, false, true, false);

  private long now = SECOND;
  private boolean isAfterRemoval;
  private Optional<String> objection = Optional.empty();
  private final AdmissionPlan plan = plan(false);

  private AdmissionPlan plan(boolean joins) {
    return new AdmissionPlan(
        joins,
        areAllEmpty -> objection,
        () -> isAfterRemoval,
        Duration.ofNanos(TIMEOUT),
        () -> now);
  }

  private static Answers ofThree(HandshakeState... others) {
    return new Answers(3, List.of(others));
  }

  @Test
  void newMembersFoundAGroupOnceTheyHaveGreetedEachOther() {
    assertThat(plan.next(ofThree(NEW, NEW), false, 0)).isEqualTo(Step.WAIT);
    assertThat(plan.next(ofThree(NEW, NEW), true, 0)).isEqualTo(Step.FOUND);
  }

  @Test
  void aMajorityWaitsFourSecondsForTheRest() {
    assertThat(plan.next(ofThree(), true, 0)).isEqualTo(Step.WAIT);
    now += 60 * SECOND; // the time without a majority does not count
    assertThat(plan.next(ofThree(NEW), true, 0)).isEqualTo(Step.WAIT);
    now += 4 * SECOND - 1;
    assertThat(plan.next(ofThree(NEW), true, 0)).isEqualTo(Step.WAIT);
    now++;
    assertThat(plan.next(ofThree(NEW), true, 0)).isEqualTo(Step.FOUND);
  }

  @Test
  void afterARemovalOnlyAllMembersFoundAGroup() {
    assertThat(plan.next(ofThree(REMOVED), true, 0)).isEqualTo(Step.WAIT);
    now += 60 * SECOND;
    assertThat(plan.next(ofThree(REMOVED), true, 0)).isEqualTo(Step.WAIT);
    isAfterRemoval = true;
    assertThat(plan.next(ofThree(NEW), true, 0)).isEqualTo(Step.WAIT);
    assertThat(plan.next(ofThree(NEW, REMOVED), true, 0)).isEqualTo(Step.FOUND);
  }

  @Test
  void aJoiningReplicaNeverFoundsAGroup() {
    assertThat(plan(true).next(ofThree(NEW, NEW), true, TIMEOUT)).isEqualTo(Step.WAIT);
    assertThat(plan(true).next(ofThree(), true, TIMEOUT)).isEqualTo(Step.ASK_FOR_MEMBERS);
  }

  @Test
  void aReplicaWithWhichTheGroupBeganVotesAtOnce() {
    assertThat(plan.next(ofThree(ADMITTED, COFOUNDER), false, 0)).isEqualTo(Step.VOTE);
  }

  @Test
  void answersCountOnlyAfterAForgottenVoteHasExpired() {
    assertThat(plan.next(ofThree(ADMITTED, ADMITTED), false, TIMEOUT - 1)).isEqualTo(Step.WAIT);
    assertThat(plan.next(ofThree(ADMITTED, ADMITTED), false, TIMEOUT)).isEqualTo(Step.FIND_FLOOR);
  }

  @Test
  void aSlowMemberIsAwaitedLongerThanAnUnreachableOne() {
    assertThat(plan.goesOnWithoutAnswer(TIMEOUT / 4 - 1, false)).isFalse();
    assertThat(plan.goesOnWithoutAnswer(TIMEOUT / 4, false)).isTrue();
    assertThat(plan.goesOnWithoutAnswer(TIMEOUT - 1, true)).isFalse();
    assertThat(plan.goesOnWithoutAnswer(TIMEOUT, true)).isTrue();
  }

  @Test
  void eachObjectionPreventsTheFoundingAndWarnsOnce() {
    long begin = now;
    assertThat(plan.takeWarning(begin)).isFalse();
    now += 3 * SECOND;
    for (String reason : List.of("the bucket does not answer", "backups exist")) {
      objection = Optional.of(reason);
      for (boolean isFirst : List.of(true, false)) {
        assertThat(plan.next(ofThree(NEW, NEW), true, 0)).isEqualTo(Step.WAIT);
        assertThat(plan.takeWarning(begin)).isEqualTo(isFirst);
        assertThat(plan.objection()).contains(reason);
      }
    }
    objection = Optional.empty();
    assertThat(plan.next(ofThree(NEW, NEW), true, 0)).isEqualTo(Step.FOUND);
  }
}
