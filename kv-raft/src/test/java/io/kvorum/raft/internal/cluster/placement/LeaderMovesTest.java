// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.runtime.ManualClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LeaderMovesTest {

  private static final Set<String> VOTERS = Set.of("n1", "n2", "n3");
  private static final Step LEAD = new Step(Step.Kind.LEAD, "a", "n2");

  private final ManualClock clock = new ManualClock();
  private final LeaderMoves moves = new LeaderMoves(Duration.ofSeconds(1), clock.scheduler());

  @Test
  void attemptsThatFailBecomeRareAndNeverEnd() {
    List<Long> gaps = new ArrayList<>();
    for (long last = 0; seconds() < 3_600; pass(1)) {
      if (fails(LEAD, "n1")) {
        gaps.add(seconds() - last);
        last = seconds();
      }
    }

    assertThat(gaps.get(1)).isBetween(1L, 2L);
    assertThat(gaps.get(4)).isBetween(8L, 16L);
    assertThat(gaps.subList(7, gaps.size()))
        .hasSizeGreaterThan(20)
        .allMatch(gap -> 64 <= gap && gap <= 128);
  }

  @Test
  void onlyMovesAwayFromTheSameLeaderOfTheSameGroupWait() {
    assertThat(fails(LEAD, "n1")).isTrue();

    assertThat(fails(new Step(Step.Kind.LEAD, "a", "n3"), "n1")).isFalse();
    assertThat(fails(new Step(Step.Kind.REMOVE, "a", "n1"), "n1")).isFalse();
    assertThat(fails(new Step(Step.Kind.REMOVE, "a", "n2"), "n1")).isTrue();
    assertThat(fails(new Step(Step.Kind.ADD, "a", "n4"), "n1")).isTrue();
    assertThat(fails(new Step(Step.Kind.LEAD, "b", "n2"), "n1")).isTrue();
    assertThat(fails(LEAD, "n3")).isTrue();
  }

  @Test
  void aMoveThatSucceedsEndsTheBackoff() {
    for (int i = 0; i < 10; i++, pass(128)) {
      assertThat(fails(LEAD, "n1")).isTrue();
    }
    moves.take(LEAD, group("a", "n1"), () -> {});

    assertThat(fails(LEAD, "n1")).isTrue();
    pass(2);
    assertThat(fails(LEAD, "n1")).isTrue();
  }

  /* False if the step was not attempted. */
  private boolean fails(Step step, String leader) {
    try {
      moves.take(
          step,
          group(step.group(), leader),
          () -> {
            throw new UnavailableException("refused", null);
          });
      return false;
    } catch (UnavailableException e) {
      return true;
    }
  }

  private static Layout.Group group(String name, String leader) {
    return new Layout.Group(name, VOTERS, VOTERS, leader, null);
  }

  private long seconds() {
    return TimeUnit.NANOSECONDS.toSeconds(clock.nanos());
  }

  private void pass(long seconds) {
    clock.advance(Duration.ofSeconds(seconds));
  }
}
