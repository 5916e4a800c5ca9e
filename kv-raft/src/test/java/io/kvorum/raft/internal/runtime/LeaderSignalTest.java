// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class LeaderSignalTest {

  private static final Duration PAUSE = Duration.ofSeconds(1);

  private final ManualClock clock = new ManualClock();
  private final Scheduler node = clock.scheduler();
  private final List<String> ran = new ArrayList<>();

  private void pause(Scheduler of, String name) {
    LeaderSignal news = of.leaderSignal();
    assertThat(news.await(news.count(), PAUSE.toNanos(), () -> ran.add(name))).isTrue();
  }

  @Test
  void newsEndsEachPauseOnceAndNotInTheAnnouncingThread() {
    pause(node, "first");
    pause(node, "second");
    node.leaderSignal().announce();
    node.leaderSignal().announce();
    assertThat(ran).isEmpty();

    clock.advance(Duration.ZERO);
    assertThat(ran).containsExactly("first", "second");
    clock.advance(PAUSE);
    assertThat(ran).hasSize(2);
  }

  @Test
  void newsDuringTheAttemptIsNotMissed() {
    long seen = node.leaderSignal().count();
    node.leaderSignal().announce();
    CompletableFuture<Boolean> ended = node.leaderSignal().next(seen, PAUSE.toNanos());

    clock.advance(Duration.ZERO);
    assertThat(ended).isDone();
  }

  @Test
  void withoutNewsThePauseLastsItsTimeAndNothingIsKept() {
    pause(node, "late");
    clock.advance(PAUSE.minusNanos(1));
    assertThat(ran).isEmpty();
    clock.advance(Duration.ofNanos(1));
    assertThat(ran).hasSize(1);

    node.leaderSignal().announce();
    assertThat(clock.hasTasks()).isFalse();
  }

  @Test
  void theNewsOfAGroupReachesItsNodeAndNoOtherGroup() {
    Scheduler group = node.share();
    pause(node, "node");
    pause(group, "group");
    pause(node.share(), "other");

    group.leaderSignal().announce();
    clock.advance(Duration.ZERO);
    assertThat(ran).containsExactlyInAnyOrder("node", "group");
  }
}
