// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class LoadDriverTest {

  private static final int KEYS = 1_000;

  private final SimulatedTime time = new SimulatedTime();

  @Test
  void anOpenLoopCountsAStallForEveryRequestThatWasDueInIt() throws InterruptedException {
    // One request in flight at a time, 1,000 a second for 1 s; the first takes 600 ms. All of the
    // 600 that are due meanwhile are late; only one was slow.
    FakeTarget target =
        new FakeTarget(n -> n == 0 ? time.after(600) : CompletableFuture.completedFuture(n));
    RoundResult result =
        driver(target, 1).part(new LoadCase(Workload.PUT, 1, 1_000), 1, 0).result();
    assertThat(result.latency().p50()).isGreaterThan(50_000);
    assertThat(result.latency().max()).isGreaterThanOrEqualTo(590_000);
  }

  @Test
  void countedFromTheSendingTheSameStallIsInvisible() throws InterruptedException {
    FakeTarget target =
        new FakeTarget(n -> n == 0 ? time.after(600) : CompletableFuture.completedFuture(n));
    RoundResult result =
        driver(target, 1).part(new LoadCase(Workload.PUT, 1, 1_000), 1, 0).result();
    // The control: this is what coordinated omission hides.
    assertThat(result.sinceSent().p50()).isLessThan(50_000);
    assertThat(result.sinceSent().max()).isGreaterThanOrEqualTo(590_000);
  }

  @Test
  void whatCouldNotBeSentUntilTheEndCountsAsUnsentAndAsLate() throws InterruptedException {
    // The first request outlives the round: 499 of 500 were due and could not be sent.
    FakeTarget target = new FakeTarget(n -> time.after(700));
    RoundResult result =
        driver(target, 1).part(new LoadCase(Workload.PUT, 1, 1_000), 0.5, 0).result();
    assertThat(result.unsent()).isEqualTo(499);
    assertThat(result.operations()).isZero(); // it ended after the round
    assertThat(target.puts).hasValue(1);
    assertThat(result.latency().p50()).isBetween(200_000.0, 300_000.0);
  }

  @Test
  void anOpenLoopSendsAtItsRateHoweverFastTheAnswersAre() throws InterruptedException {
    FakeTarget target = FakeTarget.instant();
    RoundResult result =
        driver(target, 2).part(new LoadCase(Workload.PUT, 16, 2_000), 0.5, 0).result();
    assertThat(target.puts).hasValue(1_000);
    assertThat(result.unsent()).isZero();
  }

  @Test
  void noRequestTooManyIsDueWhenTheIntervalIsNoWholeNumber() throws InterruptedException {
    FakeTarget target = FakeTarget.instant();

    RoundResult result =
        driver(target, 2).part(new LoadCase(Workload.PUT, 16, 90), 1.5, 0).result();

    assertThat(target.puts).hasValue(135);
    assertThat(result.unsent()).isZero();
  }

  @Test
  void aClosedLoopKeepsThatManyInFlightAndNeverMore() throws InterruptedException {
    AtomicInteger inFlight = new AtomicInteger();
    AtomicInteger most = new AtomicInteger();
    FakeTarget target =
        new FakeTarget(n -> {
          most.accumulateAndGet(inFlight.incrementAndGet(), Math::max);
          return time.after(10).thenRun(inFlight::decrementAndGet);
        });
    RoundResult result = driver(target, 1).part(LoadCase.closed(Workload.PUT, 7), 0.2, 0).result();
    assertThat(most).hasValue(7);
    assertThat(result.operations()).isEqualTo(7 * 20);
    assertThat(result.errors()).isZero();
  }

  @Test
  void aClosedLoopLeavesOutAnAnswerAfterItsEnd() throws InterruptedException {
    FakeTarget target = new FakeTarget(n -> time.after(150));
    RoundResult result = driver(target, 1).part(LoadCase.closed(Workload.PUT, 1), 0.2, 0).result();
    assertThat(target.puts).hasValue(2);
    assertThat(result.perSecond()).isEqualTo(5);
  }

  @Test
  void aClosedLoopThatIsTooShortForOneOperationIsExtended() throws InterruptedException {
    FakeTarget target =
        new FakeTarget(n -> {
          time.stall(n == 0 ? 3_000 : 0);
          return time.after(1_000);
        });
    RoundResult result = driver(target, 1).part(LoadCase.closed(Workload.PUT, 8), 0.5, 0).result();
    assertThat(result.operations()).isEqualTo(8);
    assertThat(result.perSecond()).isEqualTo(2);
  }

  @Test
  void errorsAreCountedApartAndTheFirstIsTold() throws InterruptedException {
    FakeTarget target =
        new FakeTarget(n ->
            n % 2 == 0
                ? CompletableFuture.failedFuture(new IllegalStateException("no " + n))
                : time.after(1));
    RoundResult result = driver(target, 1).part(LoadCase.closed(Workload.PUT, 1), 0.1, 0).result();
    assertThat(result.firstError()).contains("no 0");
    assertThat(result.errors() + result.operations())
        .isBetween(target.puts.get() - 1, target.puts.get());
    assertThat(Math.abs(result.errors() - result.operations())).isLessThanOrEqualTo(2);
  }

  @Test
  void aReadThatFindsNothingIsAnError() throws InterruptedException {
    FakeTarget target = new FakeTarget(n -> time.after(1));
    RoundResult result = driver(target, 1).part(LoadCase.closed(Workload.GET, 4), 0.05, 0).result();
    assertThat(result.operations()).isZero();
    assertThat(result.errors()).isPositive();
    assertThat(result.firstError()).contains("wrong answer to Get");
  }

  private LoadDriver driver(Target target, int threads) {
    return new LoadDriver(target, new KeySpace(KEYS), threads, 1, time);
  }
}
