// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.net.protocol.NotConfirmedException;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.OpenCalls;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.UnansweredCalls;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Size;

class ReadIndexSearchTest {

  /* How an attempt ends. */
  enum End {
    FAILS,
    FAILS_LATER
  }

  /** Fails in some way each time, and counts. */
  private static final class Leaderless implements ReadIndexSearch.Oracle {
    private final Scheduler scheduler;
    private final List<End> ends;
    final AtomicInteger asked = new AtomicInteger();
    final AtomicInteger open = new AtomicInteger();
    final AtomicInteger most = new AtomicInteger();

    Leaderless(Scheduler scheduler, List<End> ends) {
      this.scheduler = scheduler;
      this.ends = ends;
    }

    @Override
    public CompletableFuture<ReadIndex> ask() {
      End end = ends.get(asked.getAndIncrement() % ends.size());
      most.accumulateAndGet(open.incrementAndGet(), Math::max);
      CompletableFuture<ReadIndex> answer = new CompletableFuture<>();
      if (end == End.FAILS) {
        fail(answer);
      } else {
        scheduler.later(1_000_000, () -> fail(answer));
      }
      return answer;
    }

    private void fail(CompletableFuture<ReadIndex> answer) {
      open.decrementAndGet();
      answer.completeExceptionally(new NotConfirmedException("no leader is known"));
    }

    @Override
    public String cause(String lastTrouble) {
      return lastTrouble;
    }
  }

  @Property(tries = 20)
  void withoutALeaderThereIsOneAttemptAtATime(@ForAll @Size(min = 1, max = 4) List<End> ends) {
    ManualClock clock = new ManualClock();
    try (Scheduler scheduler = clock.scheduler()) {
      Leaderless nobody = new Leaderless(scheduler, ends);
      OpenCalls<ReadIndexSearch> open = new OpenCalls<>(scheduler);
      ReadIndexSearch search =
          new ReadIndexSearch(
              nobody,
              scheduler,
              scheduler.deadline(Duration.ofSeconds(10)),
              open,
              new UnansweredCalls(() -> false));
      search.start();

      clock.advance(Duration.ofMillis(9_999));
      assertThat(search.result()).isNotDone();
      clock.advance(Duration.ofMillis(1));

      assertThat(search.result()).isDone();
      assertThatThrownBy(search.result()::join)
          .hasCauseInstanceOf(UnavailableException.class)
          .hasMessageContaining("no leader is known; no leader confirmed the read");
      assertThat(nobody.most).hasValue(1);
      // After the first five, a backoff is 50 to 100 ms.
      assertThat(nobody.asked.get()).isBetween(100, 206);
      assertThat(open.all()).isEmpty();
    }
  }
}
