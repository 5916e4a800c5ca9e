// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class SchedulerTest {

  private final ch.qos.logback.classic.Logger log =
      (ch.qos.logback.classic.Logger) LoggerFactory.getLogger(TaskFailures.class);
  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
  private final ManualClock clock = new ManualClock();
  private final Scheduler scheduler = clock.scheduler().open("throwing");

  @BeforeEach
  void listen() {
    lines.start();
    log.addAppender(lines);
  }

  @AfterEach
  void stop() {
    log.detachAppender(lines);
  }

  private long reportsOf(String owner) {
    synchronized (lines) {
      return lines.list.stream()
          .filter(
              line -> line.getFormattedMessage().equals(owner + ": a background task has failed"))
          .count();
    }
  }

  private static void fail() {
    throw new IllegalStateException("as the test wants");
  }

  @Test
  void onlyAPlatformThreadRunsATaskThatMayWaitItself() {
    CompletableFuture<Thread> ofPlatform = new CompletableFuture<>();
    CompletableFuture<Thread> ofVirtual = new CompletableFuture<>();

    scheduler.offEventLoop(() -> ofPlatform.complete(Thread.currentThread()));
    Thread.startVirtualThread(
        () -> scheduler.offEventLoop(() -> ofVirtual.complete(Thread.currentThread())));

    assertThat(ofPlatform).isCompletedWithValue(Thread.currentThread());
    assertThat(ofVirtual.join().isVirtual()).isFalse();
  }

  @Test
  void aTaskThatThrowsIsLoggedOnceAMinuteAndRunAgain() {
    AtomicInteger runs = new AtomicInteger();
    scheduler.every(
        Duration.ofSeconds(1).toNanos(),
        () -> {
          runs.incrementAndGet();
          fail();
        });

    clock.advance(Duration.ofSeconds(60));
    assertThat(runs).hasValue(60);
    assertThat(reportsOf("throwing")).isOne();

    clock.advance(Duration.ofSeconds(1));
    assertThat(reportsOf("throwing")).isEqualTo(2);
  }

  @Test
  void pollsThatBeginApartComeToShareTheirTicks() {
    List<Long> first = new ArrayList<>();
    List<Long> second = new ArrayList<>();
    clock.advance(Duration.ofNanos(30));
    scheduler.every(100, () -> first.add(clock.nanos()));
    clock.advance(Duration.ofNanos(60));
    scheduler.share().every(100, () -> second.add(clock.nanos()));

    clock.advance(Duration.ofNanos(210));

    assertThat(first).containsExactly(100L, 200L, 300L);
    assertThat(second).containsExactly(140L, 200L, 300L); // never sooner than half a period
  }

  @Test
  void workThatNobodyWaitsForIsLoggedWhenItFails() {
    scheduler.watch(CompletableFuture.runAsync(SchedulerTest::fail, Runnable::run));

    assertThat(reportsOf("throwing")).isOne();
  }

  /* An agent, or the task itself, may replace the handler of a thread. */
  @Test
  void aBackgroundTaskThatThrowsReachesNoHandlerOfUncaughtErrors() throws InterruptedException {
    AtomicInteger uncaught = new AtomicInteger();
    CompletableFuture<Thread> runner = new CompletableFuture<>();
    new CallThreads("throwing", scheduler)
        .background()
        .execute(() -> {
          Thread thread = Thread.currentThread();
          thread.setUncaughtExceptionHandler((any, failure) -> uncaught.incrementAndGet());
          runner.complete(thread);
          fail();
        });
    runner.join().join(Duration.ofMinutes(1).toMillis());

    assertThat(uncaught).hasValue(0);
    assertThat(reportsOf(runner.join().getName())).isOne();
  }

  @Test
  void aThreadAndAPoolLogTheirFailedTasks() {
    scheduler.start("a-thread", SchedulerTest::fail);
    ExecutorService pool = scheduler.pool("a-pool", 1);
    pool.execute(SchedulerTest::fail);
    pool.shutdown();

    await().until(() -> reportsOf("a-thread") == 1 && reportsOf("a-pool") == 1);
  }

  @Test
  void aShareEndsAlone() {
    List<String> ran = new ArrayList<>();
    Scheduler share = scheduler.share();
    share.later(1, () -> ran.add("share"));
    scheduler.later(1, () -> ran.add("whole"));

    share.close();
    clock.advance(Duration.ofMillis(1));

    assertThat(ran).containsExactly("whole");
  }
}
