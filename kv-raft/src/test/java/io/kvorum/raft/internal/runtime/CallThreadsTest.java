// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class CallThreadsTest {

  private static final Duration LONG = Duration.ofMinutes(1);

  private final Scheduler scheduler = Scheduler.SYSTEM.open("test");
  private final CallThreads threads = new CallThreads("test", scheduler);
  private final List<CompletableFuture<String>> answers = new ArrayList<>();

  @AfterEach
  void close() throws InterruptedException {
    assertThat(threads.end(LONG.toSeconds())).isTrue();
    scheduler.close();
  }

  private CompletableFuture<?> calls(int count, Runnable dependent) {
    List<CompletableFuture<?>> dependents = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      CompletableFuture<String> answer = new CompletableFuture<>();
      answers.add(answer);
      dependents.add(threads.handOver(answer).thenRun(dependent));
    }
    return CompletableFuture.allOf(dependents.toArray(CompletableFuture<?>[]::new));
  }

  private void answerAll() {
    answers.forEach(answer -> answer.complete("done"));
  }

  @Test
  void aReadThatComesAfterTheEndStillRunsAndCanFailItsCall() throws InterruptedException {
    assertThat(threads.end(LONG.toSeconds())).isTrue();

    assertThat(CompletableFuture.supplyAsync(() -> "read", threads.readers())).succeedsWithin(LONG);
  }

  @Test
  void dependentsThatAreHandedOverTogetherMayWaitForEachOther() {
    AtomicInteger missing = new AtomicInteger(30);
    CompletableFuture<String> allRun = new CompletableFuture<>();
    CompletableFuture<?> ended =
        calls(
            missing.get(),
            () -> {
              if (missing.decrementAndGet() == 0) {
                allRun.complete("all");
              }
              allRun.join();
            });

    CallThreads.together(this::answerAll);

    assertThat(ended).succeedsWithin(LONG);
  }

  @Test
  void aCallThatIsLateInABacklogBlamesNoCallbacks() throws InterruptedException {
    ManualClock clock = new ManualClock();
    Scheduler still = clock.scheduler();
    CallThreads few = new CallThreads("few", still);
    CompletableFuture<String> goOn = new CompletableFuture<>();
    CompletableFuture<String> last = goOn;
    for (int i = 0; i < 10; i++) {
      last =
          few.run(
              () -> CompletableFuture.completedFuture(goOn.join()),
              still.deadline(Duration.ofMillis(1)));
    }
    clock.advance(Duration.ofMillis(1));
    goOn.complete("done");

    assertThatThrownBy(last::join)
        .hasMessageContaining("timed out")
        .hasMessageNotContaining("slow");
    assertThat(few.end(LONG.toSeconds())).isTrue();
    still.close();
  }

  @Test
  void theyRunThoughTheEndingThrows() {
    CompletableFuture<?> ended = calls(3, () -> assertThat(threads.isOwn()).isTrue());

    assertThatThrownBy(() ->
            CallThreads.together(() -> {
              answerAll();
              throw new IllegalStateException("planted");
            }))
        .hasMessage("planted");
    assertThat(ended).succeedsWithin(LONG);
  }

  @Test
  void theyRunAfterTheNodeHasClosed() throws InterruptedException {
    Thread answering = Thread.currentThread();
    CompletableFuture<?> ended =
        calls(3, () -> assertThat(Thread.currentThread()).isNotSameAs(answering));
    assertThat(threads.end(LONG.toSeconds())).isTrue();

    CallThreads.together(this::answerAll);

    assertThat(ended).succeedsWithin(LONG);
  }

  @Test
  void codeThatACallNeedsRunsOnceAtItsDeadlineThoughAllThreadsWait() throws InterruptedException {
    CompletableFuture<String> release = new CompletableFuture<>();
    AtomicInteger runs = new AtomicInteger();
    var _ = calls(CallThreads.MOST, release::join);
    answerAll();
    try {
      threads
          .users(scheduler.deadline(Duration.ofMillis(1)))
          .execute(() -> release.complete("run " + runs.incrementAndGet()));
      assertThat(release).succeedsWithin(LONG);
    } finally {
      release.complete("go");
    }
    assertThat(threads.end(LONG.toSeconds())).isTrue();
    assertThat(runs).hasValue(1);
  }
}
