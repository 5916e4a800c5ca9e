// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Rounds of 80 ms on a manual clock; each answers with the time at which it began. */
class OverlappingRoundsTest {

  private static final Duration TRIP = Duration.ofMillis(80);

  private final ManualClock clock = new ManualClock();
  private final Scheduler scheduler = clock.scheduler();
  private int running;
  private int most;

  private CompletableFuture<Long> round() {
    long began = clock.nanos();
    most = Math.max(most, ++running);
    CompletableFuture<Long> end = new CompletableFuture<>();
    scheduler.later(
        TRIP.toNanos(),
        () -> {
          running--;
          end.complete(began);
        });
    return end;
  }

  /* Asks each millisecond for two seconds; the longest wait of the second one, in milliseconds. */
  private long longestWait(SharedRounds<Long> rounds) {
    List<CompletableFuture<Long>> waits = new ArrayList<>();
    for (int i = 0; i < 2_000; i++) {
      long asked = clock.nanos();
      waits.add(
          rounds
              .ask()
              .thenApply(began -> {
                assertThat(began)
                    .as("a round that began before its question")
                    .isGreaterThanOrEqualTo(asked);
                return TimeUnit.NANOSECONDS.toMillis(clock.nanos() - asked);
              }));
      clock.advance(Duration.ofMillis(1));
    }
    clock.advance(TRIP.multipliedBy(2));
    assertThat(waits).allMatch(wait -> wait.isDone() && !wait.isCompletedExceptionally());
    return waits.stream().skip(1_000).mapToLong(CompletableFuture::join).max().orElseThrow();
  }

  @Test
  void aQuestionWaitsLittleLongerThanARoundTakes() {
    assertThat(longestWait(SharedRounds.overlapping(scheduler, this::round))).isBetween(80L, 90L);
    assertThat(most).isBetween(8, 9);
  }

  @Test
  void withoutOverlapItWaitsForTwo() {
    assertThat(longestWait(new SharedRounds<>(scheduler, this::round))).isBetween(159L, 160L);
    assertThat(most).isOne();
  }
}
