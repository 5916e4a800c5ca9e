// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.ConflictKind;
import io.kvorum.fsm.interpret.InterpreterLimits;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Priority;
import io.kvorum.fsm.wire.TransactionId;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The pure functions of the policy. */
final class DecisionsTest {

  private static final byte[] KEY = {1};
  private static final Outcome CONFLICT = new Outcome.Conflict(ConflictKind.READ, KEY);
  private static final Reserving RESERVES = Reserving.NOT_YET.atOnce();

  private static Standing lost(long bodyMillis) {
    return Standing.FRESH.afterLoss(MILLISECONDS.toNanos(bodyMillis), false, false);
  }

  private static Outcome lockOf(long holder) {
    return new Outcome.Locked(KEY, new TransactionId(1, holder));
  }

  private static long stepsToChange(Reserving first, UnaryOperator<Reserving> step) {
    return Stream.iterate(first, step)
        .limit(100)
        .takeWhile(next -> next.reserves() == first.reserves())
        .count();
  }

  private static Standing lostTimes(int losses) {
    return Stream.iterate(Standing.FRESH, last -> last.afterLoss(0, false, false))
        .skip(losses)
        .findFirst()
        .orElseThrow();
  }

  @Test
  void aCallStarvesByItsLossesByTheirTimeOrByTwoClaimsOfOthers() {
    Standing turnedAway = Standing.FRESH.afterLoss(0, true, false);

    assertThat(Stream.of(lostTimes(2), lostTimes(3)).map(Standing::excludesOthers))
        .containsExactly(false, true);
    assertThat(Stream.of(lostTimes(5), lostTimes(6), lost(99), lost(100)).map(Standing::isStarving))
        .containsExactly(false, true, false, true);
    assertThat(
            Stream.of(turnedAway, turnedAway.afterLoss(0, true, false)).map(Standing::isStarving))
        .containsExactly(false, true);
  }

  @Test
  void aCallStarvesEarlyIfItsTimeIsShort() {
    Standing turnedAway = Standing.FRESH.afterLoss(0, true, false);
    long brief = MILLISECONDS.toNanos(400);
    long ample = SECONDS.toNanos(8);

    assertThat(
            Stream.of(
                    lost(0).withTimeLeft(ample, SECONDS.toNanos(7)),
                    lost(0).withTimeLeft(ample, SECONDS.toNanos(7) - 1),
                    lost(0).withTimeLeft(brief, brief),
                    turnedAway.withTimeLeft(brief, brief),
                    turnedAway.withTimeLeft(ample, ample))
                .map(Standing::isStarving))
        .containsExactly(false, true, false, true, false);
  }

  @Test
  void onlyALongLineOrOneThatTheTailCannotHelpTakesTurnsWithOtherProcesses() {
    Standing turnedAway = Standing.FRESH.afterLoss(0, true, false);

    assertThat(List.of(turnedAway.shares(3), turnedAway.shares(4))).containsExactly(false, true);
    assertThat(List.of(lostTimes(3).shares(9), lostTimes(4).shares(9)))
        .containsExactly(false, true);
    assertThat(Standing.FRESH.afterLoss(0, false, true).shares(1)).isTrue();
    assertThat(Stream.of(lostTimes(2), lostTimes(3), turnedAway).map(one -> one.inScan().shares(1)))
        .containsExactly(false, true, true);
  }

  @Test
  void theTimeOfItsBodyDecidesWhatATurnDoesForACall() {
    assertThat(Stream.of(lost(0), lost(1)).map(Standing::excludesOthers))
        .containsExactly(false, true);
    assertThat(Stream.of(lost(499), lost(500)).map(Standing::isSlow)).containsExactly(false, true);
    assertThat(Stream.of(lost(999), lost(1_000)).map(Standing::fitsTurn))
        .containsExactly(true, false);
  }

  @Test
  void aWaitingCallIsRefusedEarlyEnoughForItsBodyButKeepsHalfOfItsTime() {
    assertThat(lost(200).marginNanos(SECONDS.toNanos(5))).isEqualTo(MILLISECONDS.toNanos(700));
    assertThat(lost(900).marginNanos(SECONDS.toNanos(1))).isEqualTo(MILLISECONDS.toNanos(500));
  }

  @Test
  void theTailIsKeptForTenPeriodsAfterItsLastUse() {
    assertThat(periodsKept(Upkeep.NONE.afterConflict(false), 100, 0)).isEqualTo(10);
    assertThat(periodsKept(Upkeep.NONE.afterConflict(false), 100, 1)).isEqualTo(100);
    assertThat(periodsKept(Upkeep.NONE.afterConflict(false), 10_000, 1_000)).isEqualTo(100);
  }

  @Test
  void rareConflictsAmongManyWritesKeepTheTailOnlyWhenACallStarves() {
    Upkeep dropped = Upkeep.NONE.afterConflict(false).afterPeriod(10_000, 300);

    assertThat(dropped.keeps()).isFalse();
    assertThat(dropped.afterConflict(false).keeps()).isFalse();
    assertThat(periodsKept(dropped.afterConflict(true), 10_000, 300)).isEqualTo(6);
  }

  @Test
  void oneLostRunOfASlowBodyIsNoReasonToKeepTheTail() {
    assertThat(Stream.of(lost(100), lostTimes(2), lostTimes(3)).map(Standing::needsTail))
        .containsExactly(false, false, true);
  }

  private static long periodsKept(Upkeep first, int requests, int uses) {
    return Stream.iterate(first, Upkeep::keeps, last -> last.afterPeriod(requests, uses))
        .limit(100)
        .count();
  }

  @Test
  void aCallReservesAfterThreeLossesOrOneSlowRun() {
    assertThat(stepsToChange(Reserving.NOT_YET, last -> last.afterLoss(false))).isEqualTo(3);
    assertThat(stepsToChange(Reserving.NOT_YET, last -> last.afterLoss(true))).isEqualTo(1);
  }

  @Test
  void eachHolderOfALockCountsOnceAndAReservationNever() {
    Outcome reserved = new Outcome.Locked(KEY, Priority.reservationOf(7));

    assertThat(stepsToChange(Reserving.NOT_YET, last -> last.after(lockOf(last.losses()), 0)))
        .isEqualTo(3);
    assertThat(stepsToChange(Reserving.NOT_YET, last -> last.after(lockOf(1), 0))).isEqualTo(100);
    assertThat(stepsToChange(Reserving.NOT_YET, last -> last.after(reserved, 0))).isEqualTo(100);
  }

  @Test
  void aReservationThatDoesNotHelpIsGivenBackForTwiceAsLong() {
    Reserving late = RESERVES.after(CONFLICT, 0).after(CONFLICT, SECONDS.toNanos(3));

    assertThat(stepsToChange(RESERVES, last -> last.after(CONFLICT, 0))).isEqualTo(6);
    assertThat(late.reserves()).isFalse();
    assertThat(stepsToChange(late, last -> last.afterLoss(false))).isEqualTo(6);
  }

  @Test
  void aCallBehindAStuckLockFreesItsOtherKeys() {
    long stuck = MILLISECONDS.toNanos(InterpreterLimits.STUCK_MILLIS);
    Reserving waits = RESERVES.after(lockOf(1), 0);

    assertThat(waits.after(lockOf(1), stuck - 1).reserves()).isTrue();
    assertThat(waits.after(lockOf(1), stuck).reserves()).isFalse();
    assertThat(waits.after(CONFLICT, 1).after(lockOf(1), stuck).reserves()).isFalse();
    assertThat(waits.after(lockOf(2), stuck).reserves()).isTrue();
  }
}
