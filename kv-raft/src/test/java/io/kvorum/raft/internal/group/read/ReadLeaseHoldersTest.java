// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerAnswer.ReadLease.Verdict;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.PeerRequest.ReadLease.Step;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The leader is a, the holder b, and c makes the majority. */
final class ReadLeaseHoldersTest {
  private static final long UNLIMITED = Long.MAX_VALUE;

  private long now = Long.MAX_VALUE - 5; // overflows in the tests
  private ReadLeaseHolders holders = new ReadLeaseHolders("a", Optional.of(Set.of()), now);
  private long last;
  private long number;

  @Test
  void aHolderLimitsCommitsAboveItsFloorUntilItsLeaseEnds() {
    last = 7;
    assertThat(take("1").floor()).isEqualTo(7);
    write();
    write();
    assertThat(holders.limit()).isEqualTo(7);
    holders.confirmed("b", 8, now);
    assertThat(holders.limit()).isEqualTo(8);
    assertThat(take("1").floor()).as("a renewal keeps the floor").isEqualTo(7);
    pass(799);
    assertThat(holders.limit()).isEqualTo(8);
    pass(1);
    assertThat(holders.limit()).isEqualTo(UNLIMITED);
    assertThat(holders.takeDelayedNanos()).isEqualTo(MILLISECONDS.toNanos(800));
  }

  @Test
  void theFloorCoversAnEntryThatWasConfirmedDuringTheRequest() {
    holders.confirmed("c", 3, now);
    assertThat(take("1").floor()).isEqualTo(3);
  }

  @Test
  void aNewLeaderWaitsOnlyForTheOthersThatTheLogNames() {
    assertThat(holders.limit()).isEqualTo(UNLIMITED);
    assertThat(holders.nextPass(now)).isEmpty();
    holders = new ReadLeaseHolders("a", Optional.of(Set.of("a", "b")), now);
    holders.confirmed("c", 3, now);
    assertThat(holders.limit()).isNegative();
    holders.confirmed("b", -1, now);
    assertThat(holders.limit()).isEqualTo(UNLIMITED);
  }

  @Test
  void aNewLeaderThatKnowsNoNamesWaitsForOneLease() {
    holders = new ReadLeaseHolders("a", Optional.empty(), now);
    holders.confirmed("b", 3, now);
    pass(799);
    assertThat(holders.limit()).isNegative();
    pass(1);
    assertThat(holders.limit()).isEqualTo(UNLIMITED);
  }

  @Test
  void aLateReturnEndsNoLaterLeaseAndALateRequestGetsNone() {
    PeerRequest.ReadLease early = request(Step.RETURN, "1");
    assertThat(take("1").verdict()).isEqualTo(Verdict.GRANTED);
    holders.giveBack(early);
    assertThat(holders.holders()).containsExactly("b");
    holders.giveBack(request(Step.RETURN, "1"));
    assertThat(holders.take(request(Step.TAKE, "1"), true, 1, last, now).verdict())
        .isEqualTo(Verdict.REFUSED);
    assertThat(holders.toBeNamed(now)).isEmpty();
  }

  @Test
  void anotherProcessWithTheSameIdConfirmsNothingForTheHolder() {
    assertThat(take("1").verdict()).isEqualTo(Verdict.GRANTED);
    holders.greeted("b", "2");
    write();
    holders.confirmed("b", last, now);
    assertThat(holders.limit()).isZero();
    assertThat(take("2").verdict()).isEqualTo(Verdict.REFUSED);
    pass(800);
    assertThat(take("2")).isEqualTo(new PeerAnswer.ReadLease(Verdict.GRANTED, 1, last, 0));
  }

  @Test
  void aHolderWhoseAppendsHangIsRecalledAndGetsNoNewLease() {
    assertThat(take("1").verdict()).isEqualTo(Verdict.GRANTED);
    write();
    pass(500);
    assertThat(take("1").verdict()).isEqualTo(Verdict.RECALLED);
    holders.giveBack(request(Step.RETURN, "1"));
    for (int i = 0; i < 100; i++) {
      pass(150);
      assertThat(take("1").verdict()).isEqualTo(Verdict.REFUSED);
    }
  }

  @Test
  void aHolderKeepsItsLeaseThroughOrdinaryPauses() {
    assertThat(take("1").verdict()).isEqualTo(Verdict.GRANTED);
    for (int i = 0; i < 50; i++) {
      write();
      pass(400);
      assertThat(take("1").verdict())
          .as("the renewal overtakes the confirmation")
          .isEqualTo(Verdict.GRANTED);
      holders.confirmed("b", last, now);
      for (int timely = 0; timely < 150; timely++) {
        confirmAfter(timely < 3 ? 60 : 40);
        assertThat(take("1").verdict()).isEqualTo(Verdict.GRANTED);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"160, 80", "60, 20", "300, 700", "120, 0"})
  void timelyAnswersBetweenPausesDoNotSaveALease(int pauseMillis, int runMillis) {
    int rounds = 0;
    while (take("1").verdict() == Verdict.GRANTED) {
      assertThat(rounds++ * pauseMillis).isLessThan(1_500);
      confirmAfter(pauseMillis);
      for (int millis = 0; millis < runMillis; millis += 10) {
        confirmAfter(10);
        var _ = take("1");
      }
    }
    assertThat(take("1").lapses()).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(ints = {60, 160, 290, 500})
  void repeatedPausesOfTheLeaderCostTheHolderNothing(int millis) {
    for (int i = 0; i < 100; i++) {
      assertThat(take("1").verdict()).isEqualTo(Verdict.GRANTED);
      write();
      now += MILLISECONDS.toNanos(millis);
      pass(5);
      holders.confirmed("b", last, now);
    }
  }

  @Test
  void aReplicaThatStaysSlowLapsesAgainWithoutALease() {
    for (int i = 0; i < 70; i++) {
      assertThat(take("1").verdict() == Verdict.GRANTED).isEqualTo(i < 9);
      confirmAfter(120);
    }
    assertThat(take("1").lapses()).isEqualTo(3);
  }

  @Test
  void aReplicaThatCatchesUpAfterACrashLapsesOnce() {
    assertThat(take("1").verdict()).isEqualTo(Verdict.GRANTED);
    write();
    pass(5_000);
    for (int i = 0; i < 70; i++) {
      assertThat(take("2").lapses()).isEqualTo(1);
      confirmAfter(300);
    }
  }

  @Test
  void eachLapseDoublesTheTimeWithoutALease() {
    for (int lapses = 1; lapses <= 3; lapses++) {
      assertThat(take("1").verdict()).isEqualTo(Verdict.GRANTED);
      confirmAfter(800);
      confirmAfter(0);
      pass((500 << lapses) - 1);
      assertThat(take("1"))
          .returns(Verdict.REFUSED, PeerAnswer.ReadLease::verdict)
          .returns(lapses, PeerAnswer.ReadLease::lapses);
      pass(1);
    }
  }

  @Test
  void aPauseOfTheLeaderIsNoLapse() {
    assertThat(take("1").verdict()).isEqualTo(Verdict.GRANTED);
    write();
    now += MILLISECONDS.toNanos(5_000);
    holders.pass(now);
    holders.confirmed("b", last, now);
    assertThat(take("1")).isEqualTo(new PeerAnswer.ReadLease(Verdict.GRANTED, 1, last, 0));
  }

  private void confirmAfter(long millis) {
    write();
    pass(millis);
    holders.confirmed("b", last, now);
  }

  private void write() {
    holders.confirmed("c", ++last, now);
    holders.majorityHolds(last);
  }

  private PeerAnswer.ReadLease take(String start) {
    number++;
    return holders.take(request(Step.TAKE, start), true, 1, last, now);
  }

  private PeerRequest.ReadLease request(Step step, String start) {
    return new PeerRequest.ReadLease(step, "b", start, number, OptionalLong.empty());
  }

  private void pass(long millis) {
    for (long i = 0; i < millis; i++) {
      now += MILLISECONDS.toNanos(1);
      holders.pass(now);
    }
  }
}
