// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.StoreFailedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class WatchdogTest implements Watchdog.Subject {

  private final ManualClock clock = new ManualClock();
  private final Scheduler scheduler = clock.scheduler().open("n1");
  private final AtomicBoolean ranOut = new AtomicBoolean();
  private final Watchdog byHand = new Watchdog("n1", scheduler, () -> ranOut.getAndSet(false));
  private final List<CompletableFuture<Void>> tests = new ArrayList<>();
  private final List<StoreFailedException> stops = new CopyOnWriteArrayList<>();
  private final AtomicInteger failingStops = new AtomicInteger();
  private final List<Watchdog.Part> additional = new ArrayList<>();
  private boolean isExcused;

  /** A replica that never passes its test. */
  private record Stuck(boolean hasExcuse) implements Watchdog.Part {
    @Override
    public CompletableFuture<Boolean> isExcused() {
      return CompletableFuture.completedFuture(hasExcuse);
    }

    @Override
    public CompletableFuture<?> selfTest() {
      return new CompletableFuture<>();
    }
  }

  @Override
  public List<Watchdog.Part> additional() {
    return additional;
  }

  @Override
  public CompletableFuture<Boolean> isExcused() {
    return CompletableFuture.completedFuture(isExcused);
  }

  @Override
  public CompletableFuture<?> selfTest() {
    tests.add(new CompletableFuture<>());
    return tests.get(tests.size() - 1);
  }

  @Override
  public void stop(StoreFailedException reason) {
    if (failingStops.getAndDecrement() > 0) {
      throw new OutOfMemoryError("unable to create native thread");
    }
    stops.add(reason);
  }

  private void rounds(int count) {
    for (int i = 0; i < count; i++) {
      byHand.round(this);
      clock.advance(Duration.ofSeconds(1));
    }
  }

  @Test
  void theTestWaitsForAMajorityAndForTheDisk() {
    isExcused = true;
    ranOut.set(true);
    rounds(100);
    assertThat(stops).isEmpty();
    isExcused = false;
    rounds(Watchdog.TEST_ROUNDS + 2);
    assertThat(stops).isNotEmpty();
  }

  @Test
  void aNodeIsTestedOnlyAfterAShortageAndGoesOnIfItPasses() {
    rounds(100);
    assertThat(tests).isEmpty();
    for (int shortage = 0; shortage < 3; shortage++) {
      ranOut.set(true);
      rounds(Watchdog.TEST_ROUNDS - 1);
      tests.get(tests.size() - 1).complete(null);
    }
    rounds(100);
    assertThat(stops).isEmpty();
  }

  @Test
  void aTestFromBeforeTheLastShortageDoesNotSaveTheNode() {
    ranOut.set(true);
    rounds(1);
    ranOut.set(true);
    rounds(1);
    tests.get(0).complete(null);
    rounds(Watchdog.TEST_ROUNDS + 2);
    assertThat(stops.get(0)).hasMessageContainingAll("OutOfMemoryError", "keep its data directory");
  }

  @Test
  void aPollThatCannotBeScheduledAgainStopsTheNodeEvenIfTheStopFailsAtFirst() {
    Error error = new OutOfMemoryError("Java heap space");
    Scheduler full =
        new Scheduler(
            "n1",
            clock,
            (task, nanos) -> {
              if (clock.nanos() > 0) {
                throw error;
              }
              return clock.schedule(task, nanos);
            },
            new Random(0));
    failingStops.set(3);
    try (Watchdog watchdog = full.watchdog()) {
      watchdog.start(this, Duration.ofMillis(1));
      full.share().every(100, () -> {});
      clock.advance(Duration.ofNanos(100));
      await().until(() -> !stops.isEmpty());
      assertThat(stops.get(0)).hasCause(error).hasMessageContaining(error.toString());
    }
  }

  @Test
  void onlyAnErrorOfTheJvmInABackgroundTaskStopsTheNode() {
    try (Watchdog watchdog = scheduler.watchdog()) {
      scheduler.report(new IllegalStateException("as the test wants"));
      scheduler.report(new NoClassDefFoundError("an optional library"));
      assertThat(watchdog.hasFailed()).isFalse();
      scheduler
          .worker(() -> {
            throw new StackOverflowError();
          })
          .start();
      await().until(watchdog::hasFailed);
    }
  }

  @Test
  void theExcuseOfOneGroupDoesNotCoverAnother() {
    isExcused = true;
    additional.add(new Stuck(false));
    ranOut.set(true);
    rounds(Watchdog.TEST_ROUNDS + 2);
    assertThat(stops).isNotEmpty();
  }

  @Test
  void aGroupThatHasPassedIsLeftAloneWhileAnotherIsExcused() {
    additional.add(new Stuck(true));
    ranOut.set(true);
    rounds(1);
    tests.get(0).complete(null);
    rounds(100);
    assertThat(tests).hasSize(1);
    assertThat(stops).isEmpty();
  }

  @Test
  void timersThatStandStillOnlyEndReadiness() {
    Duration period = Duration.ofHours(1);
    try (byHand) {
      byHand.start(this, period);
      for (int round = 1; round < 100; round++) {
        byHand.round(this);
        assertThat(byHand.unready().isPresent()).isEqualTo(round >= Watchdog.SILENT_ROUNDS);
      }
      clock.advance(period);
      assertThat(byHand.unready()).isEmpty();
      assertThat(stops).isEmpty();
    }
  }
}
