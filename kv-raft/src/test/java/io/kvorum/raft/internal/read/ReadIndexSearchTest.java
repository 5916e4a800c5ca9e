// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.protocol.NotConfirmedException;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.rules.ShortTimeout;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Size;

class ReadIndexSearchTest {

  /* How an attempt ends. */
  private enum End {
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
    public CompletableFuture<Long> ask() {
      End end = ends.get(asked.getAndIncrement() % ends.size());
      most.accumulateAndGet(open.incrementAndGet(), Math::max);
      CompletableFuture<Long> answer = new CompletableFuture<>();
      if (end == End.FAILS) {
        fail(answer);
      } else {
        scheduler.later(1_000_000, () -> fail(answer));
      }
      return answer;
    }

    private void fail(CompletableFuture<Long> answer) {
      open.decrementAndGet();
      answer.completeExceptionally(new NotConfirmedException("no leader is known"));
    }

    @Override
    public String cause(String lastTrouble) {
      return lastTrouble;
    }
  }

  @Property(tries = 5)
  void withoutALeaderThereIsOneAttemptAtATime(@ForAll @Size(min = 1, max = 4) List<End> ends) {
    ShortTimeout.untilEnough(timeout -> searches(ends, timeout));
  }

  /* False if the time was over before an attempt had ended. */
  private static boolean searches(List<End> ends, Duration timeout) {
    try (Scheduler scheduler = new Scheduler("test")) {
      Leaderless nobody = new Leaderless(scheduler, ends);
      AtomicInteger settled = new AtomicInteger();
      ReadIndexSearch search =
          new ReadIndexSearch(
              nobody, scheduler, Deadline.after(timeout), s -> settled.getAndIncrement());
      search.start();
      Throwable thrown = catchThrowable(() -> search.result().get(30, TimeUnit.SECONDS));
      assertThat(thrown)
          .isInstanceOf(ExecutionException.class)
          .hasCauseInstanceOf(UnavailableException.class);
      assertThat(nobody.most).hasValueLessThanOrEqualTo(1);
      // The pauses between them are 5, 10, 20, 40, 80 and 100 ms at the least.
      assertThat(nobody.asked.get()).isLessThanOrEqualTo(5 + (int) timeout.toMillis() / 100);
      await().until(() -> settled.get() == 1);
      return String.valueOf(thrown).contains("no leader is known; no leader confirmed the read");
    }
  }
}
