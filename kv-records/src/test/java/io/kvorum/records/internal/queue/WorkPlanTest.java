// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.internal.time.HostTime;
import io.kvorum.records.internal.queue.QueueStore.Claim;
import io.kvorum.records.internal.queue.QueueStore.Claimed;
import io.kvorum.records.internal.queue.QueueStore.Outcome;
import io.kvorum.records.internal.queue.QueueStore.Settlement;
import io.kvorum.records.internal.queue.WorkPlan.Answer;
import io.kvorum.records.internal.queue.WorkPlan.Round;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Two threads with the default lease of 15 seconds, and a store that takes 10 ms for a round. */
class WorkPlanTest {

  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1000 * MILLI;

  private final List<Attempt> interrupted = new ArrayList<>();

  private long now = Long.MAX_VALUE - SECOND; // nanoTime may overflow
  private final WorkPlan plan =
      new WorkPlan(
          "w", 2, QueueSettings.DEFAULTS, (attempt, time) -> interrupted.add(attempt), time());

  private long wallMillis;
  private int waiting;
  private int payloadBytes;
  private int losses;
  private long storedRound;
  private boolean isRecordWatched;

  private HostTime time() {
    return new HostTime(now, wallMillis + (now - Long.MAX_VALUE) / MILLI);
  }

  private @Nullable Round plan() {
    return plan.nextRound(
        time(),
        wanted ->
            Stream.generate(() -> "job" + waiting--).limit(Math.min(wanted, waiting)).toList(),
        isRecordWatched);
  }

  private Round commitRound() {
    Round round = requireNonNull(plan());
    List<Claimed> claimed = new ArrayList<>();
    JobDetails details = new JobDetails(0, "", Map.of(), "", null, losses, 0, 0);
    round
        .claims()
        .forEach((id, claim) ->
            claimed.add(
                new Claimed(
                    claim,
                    new JobTicket(id, 0, false, 0, false, null),
                    new byte[payloadBytes],
                    details,
                    1)));
    now += 10 * MILLI;
    plan.committed(round, new Answer(storedRound, claimed, round.isLeaving()), now);
    plan.succeeded(now, true);
    storedRound = round.isLeaving() ? 0 : round.number();
    return round;
  }

  private Attempt start() {
    return requireNonNull(plan.start(time(), id -> false));
  }

  private Attempt startOneJob() {
    waiting = 1;
    commitRound();
    return start();
  }

  private void finish(Attempt attempt) {
    plan.freeThread();
    plan.finish(attempt, new Settlement(attempt.job.claim(), Outcome.DONE, ""), now);
  }

  private static List<Outcome> outcomes(Round round) {
    return round.settlements().stream().map(Settlement::outcome).toList();
  }

  @Test
  void busyWorkersSendHeartbeatsAndIdleOnesLeave() {
    assertThat(plan()).isNull();
    Attempt attempt = startOneJob();
    now += 4 * SECOND;
    assertThat(plan()).isNull();
    now += SECOND;
    assertThat(commitRound().isLeaving()).isFalse();

    finish(attempt);
    assertThat(outcomes(commitRound())).containsExactly(Outcome.DONE);
    now += 5 * SECOND;
    assertThat(commitRound().isLeaving()).isTrue();
    now += 60 * SECOND;
    assertThat(plan()).isNull();
    assertThat(plan.isAuditDue(now)).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"1000000, 0, 2", "1000, 0, 42", "1, 0, 128", "1, 65536, 65"})
  void onlyFastHandlersGetJobsAheadAndOnlyAFewMiB(long jobMicros, int bytes, int wanted) {
    payloadBytes = bytes;
    Attempt attempt = startOneJob();
    now += jobMicros * 1000;
    finish(attempt);
    assertThat(plan.wantedJobs()).isEqualTo(wanted);
  }

  @Test
  void aJobThatHasNotStartedWithinASecondGoesBack() {
    waiting = 2;
    commitRound();
    start();
    now += SECOND;
    assertThat(plan.start(time(), id -> false)).isNull();
    assertThat(outcomes(commitRound())).containsExactly(Outcome.RELEASED);
  }

  @Test
  void afterASuspendAnUnstartedJobGoesBackAndTheStoreDecidesOnARunningOne() {
    waiting = 2;
    commitRound();
    start();
    wallMillis += 3_600_000;
    assertThat(plan.start(time(), id -> false)).isNull();
    assertThat(outcomes(commitRound())).containsExactly(Outcome.RELEASED);
    assertThat(plan()).isNull();
    wallMillis += 3_600_000;
    assertThat(outcomes(commitRound())).as("a heartbeat").isEmpty();
    assertThat(interrupted).isEmpty();
  }

  @Test
  void aFailedRoundIsRepeatedAndItsClaimsAreReleasedBeforeAnyNewOne() {
    finish(startOneJob());
    waiting = 1;
    Round lost = requireNonNull(plan());
    plan.failed(lost);
    long pause = plan.backOff();
    assertThat(plan.backOff()).isGreaterThan(pause);

    waiting = 1;
    Round next = commitRound();
    assertThat(outcomes(next)).containsExactly(Outcome.DONE, Outcome.RELEASED);
    assertThat(next.claims()).isEmpty();
    assertThat(commitRound().claims().values()).map(Claim::slot).containsExactly(0);
  }

  @Test
  void aTimeoutIsAFailureAndKeepsItsThreadBusy() {
    Attempt attempt = startOneJob();
    now += QueueSettings.DEFAULTS.timeout().toNanos();
    assertThat(outcomes(commitRound())).containsExactly(Outcome.FAILED);
    assertThat(interrupted)
        .containsExactly(attempt)
        .allMatch(Attempt::isAbandoned)
        .noneMatch(Attempt::isExcused);
    assertThat(plan.wantedJobs()).isOne();

    finish(attempt);
    assertThat(plan()).as("its late result counts for nothing").isNull();
    assertThat(plan.wantedJobs()).isEqualTo(2);
  }

  @Test
  void aSuspectIsHeldUntilItsSettlementHasCommitted() {
    losses = 2;
    finish(startOneJob());
    assertThat(commitRound().holdsSuspect()).isTrue();
    assertThat(plan.holdsSuspect()).isFalse();
  }

  @Test
  void theEndOfTheGracePeriodExcusesTheAttemptAndIsNeverMoved() {
    Attempt attempt = startOneJob();
    plan.stop(now, Duration.ofSeconds(2));
    plan.stop(now, Duration.ofSeconds(30));
    waiting = 5;
    assertThat(plan()).isNull();

    now += 2 * SECOND;
    assertThat(outcomes(commitRound())).containsExactly(Outcome.RELEASED);
    assertThat(interrupted).containsExactly(attempt).allMatch(Attempt::isExcused);
    assertThat(plan.hasStopped()).isFalse();
    assertThat(plan.isWorthAwaiting(now)).isTrue();
    assertThat(commitRound().isLeaving()).isTrue();
    assertThat(plan.hasStopped()).isTrue();
  }

  @Test
  void aCloseAwaitsASilentStoreOnlyInItsGracePeriod() {
    startOneJob();
    plan.stop(now, Duration.ofSeconds(10));
    assertThat(plan.isWorthAwaiting(now + 9 * SECOND)).isTrue();
    assertThat(plan.isWorthAwaiting(now + 10 * SECOND)).isFalse();
  }

  @Test
  void anOlderHeartbeatEndsAllAttemptsAndAsksForAnAudit() {
    Attempt attempt = startOneJob();
    long backedUp = storedRound;
    waiting = 1;
    commitRound();
    assertThat(interrupted).isEmpty();
    assertThat(plan.isAuditDue(now)).isFalse();

    storedRound = backedUp;
    now += 5 * SECOND;
    commitRound();
    assertThat(interrupted).containsExactly(attempt);
    assertThat(plan.isAuditDue(now)).isTrue();
  }

  @Test
  void anAuditGivesBackOnlyForgottenClaims() {
    Claim held = startOneJob().job.claim();
    Claim forgotten = new Claim("w", 7, 1);
    now += 15 * SECOND;
    assertThat(plan.isAuditDue(now)).isTrue();
    plan.audit(List.of(held, forgotten), now);
    assertThat(plan.isAuditDue(now)).isFalse();
    assertThat(commitRound().settlements()).containsExactly(Settlement.interrupt(forgotten));
  }

  @Test
  void idleWorkersAnswerForARecordThatHasComeBack() {
    isRecordWatched = true;
    now += 5 * SECOND;
    assertThat(commitRound().isLeaving()).isTrue();
    assertThat(plan()).as("while the watch lags").isNull();
  }
}
