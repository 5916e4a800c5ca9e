// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.group.health.ProgressCheck.Work;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class ProgressCheckTest implements ProgressCheck.Group {

  private final ManualClock clock = new ManualClock();
  private long lateNanos;
  private final Scheduler scheduler =
      new Scheduler(
          "n1", clock, (task, nanos) -> clock.schedule(task, nanos + lateNanos), new Random(0));
  private final ProgressCheck check = new ProgressCheck("n1", this, 1_000, scheduler);
  private final Set<Work> standing = EnumSet.noneOf(Work.class);
  private boolean isLed = true;
  private boolean leads = true;
  private boolean isSound = true;
  private boolean commits = true;
  private boolean answersProbes;
  private int requests;

  @BeforeEach
  void start() {
    var _ = scheduler.watchdog();
    check.start();
  }

  private void ticks(int count) {
    clock.advance(Duration.ofSeconds(count));
  }

  private void assertUntouched() {
    ticks(1_000);
    assertThat(check.unready()).isEmpty();
    assertThat(leads).isTrue();
    assertThat(scheduler.hasFailed()).isFalse();
  }

  @Test
  void withoutStandingWorkNothingIsSent() {
    assertUntouched();
    assertThat(requests).isZero();
  }

  @ParameterizedTest
  @EnumSource(Work.class)
  void aStalledLeaderIsNotReadyAndGivesWayUntilItsWorkMoves(Work work) {
    standing.add(work);
    ticks(ProgressCheck.STALLED_TICKS);
    assertThat(check.unready()).isEmpty();
    ticks(1);
    assertThat(check.unready()).isPresent().isEqualTo(check.unfit());
    assertThat(leads).isTrue();
    ticks(ProgressCheck.STEP_DOWN_TICKS - ProgressCheck.STALLED_TICKS);
    assertThat(leads).isFalse();
    standing.clear();
    ticks(1);
    assertThat(check.unready()).isEmpty();
    assertThat(check.unfit()).isEmpty();
  }

  @Test
  void oneCallThatTimedOutIsNoStall() {
    standing.add(Work.WRITES);
    answersProbes = true;
    assertUntouched();
  }

  @Test
  void aSlowDiskOrAMissingMajorityCountsForNothing() {
    standing.add(Work.WRITES);
    isSound = false;
    assertUntouched();
  }

  @Test
  void aBusyOrPausedProcessCountsForNothing() {
    standing.add(Work.WRITES);
    lateNanos = Duration.ofSeconds(1).toNanos();
    assertUntouched();
  }

  @Test
  void callsThatHadNoLeaderAreForgotten() {
    standing.add(Work.READS);
    isLed = false;
    ticks(100);
    isLed = true;
    assertUntouched();
  }

  @Test
  void aStalledFollowerStopsOnlyIfItsGroupCommits() {
    standing.add(Work.WRITES);
    leads = false;
    commits = false;
    ticks(1_000);
    assertThat(check.unready()).isPresent();
    assertThat(check.unfit()).isEmpty();
    assertThat(scheduler.hasFailed()).isFalse();
    commits = true;
    ticks(100);
    assertThat(scheduler.hasFailed()).isTrue();
  }

  @Override
  public boolean isLed() {
    return isLed;
  }

  @Override
  public boolean leads() {
    return leads;
  }

  @Override
  public Set<Work> sample() {
    return standing;
  }

  @Override
  public void excuse() {
    standing.clear();
  }

  @Override
  public CompletableFuture<Boolean> hasSoundMajority() {
    requests++;
    return CompletableFuture.completedFuture(isSound);
  }

  @Override
  public void probe(Work work) {
    requests++;
    if (answersProbes) {
      standing.remove(work);
    }
  }

  @Override
  public CompletableFuture<?> overtake() {
    return commits ? CompletableFuture.completedFuture(null) : new CompletableFuture<>();
  }

  @Override
  public void stepDown() {
    leads = false;
  }
}
