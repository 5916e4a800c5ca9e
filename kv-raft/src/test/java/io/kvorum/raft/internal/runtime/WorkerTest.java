// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class WorkerTest {

  private final Worker worker = Scheduler.SYSTEM.worker("worker", this::loop);
  private Runnable work = () -> {};
  private final CompletableFuture<Boolean> sawStop = new CompletableFuture<>();

  private void loop() {
    work.run();
    sawStop.complete(worker.isStopping());
  }

  private void start(Runnable given) {
    work = given;
    worker.start();
  }

  @Test
  void closeEndsARestAndWaitsForWhatFollowsIt() {
    start(() -> {
      worker.rest(1, TimeUnit.HOURS);
      Scheduler.SYSTEM.pause(TimeUnit.MILLISECONDS.toNanos(100), "in the last step");
    });
    assertThat(worker.isStopping()).isFalse();

    worker.close();

    assertThat(sawStop).isCompletedWithValue(true);
  }

  @Test
  void aLoopThatClosesItsWorkerDoesNotWaitForItself() throws Exception {
    start(worker::close);

    assertThat(sawStop.get(15, TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void startsDuringARunMakeOneMoreRunAlsoAfterAFailure() throws Exception {
    Semaphore begun = new Semaphore(0);
    CompletableFuture<Boolean> goesOn = new CompletableFuture<>();
    start(() -> {
      begun.release();
      var _ = goesOn.join();
      throw new IllegalStateException("as the test wants");
    });
    assertThat(begun.tryAcquire(15, TimeUnit.SECONDS)).isTrue();
    worker.start();
    worker.start();
    goesOn.complete(true);
    worker.close();
    worker.start();

    assertThat(worker.awaitEnd(15, TimeUnit.SECONDS)).isTrue();
    assertThat(begun.availablePermits()).isOne();
  }

  @Test
  void aLaterAlarmTakesThePlaceOfAnEarlierOne() {
    ManualClock clock = new ManualClock();
    AtomicInteger runs = new AtomicInteger();
    Worker timed =
        new Worker(runs::incrementAndGet, run -> new Thread(run).start(), clock.scheduler());
    timed.startAfter(10);
    timed.startAfter(20);

    clock.advance(Duration.ofNanos(19));
    assertThat(timed.awaitEnd(15, TimeUnit.SECONDS)).isTrue();
    assertThat(runs).hasValue(0);
    clock.advance(Duration.ofNanos(1));
    assertThat(timed.awaitEnd(15, TimeUnit.SECONDS)).isTrue();
    assertThat(runs).hasValue(1);
  }

  @Test
  void theWorkersOfANodeShareOneThread() {
    List<Thread> threads = new CopyOnWriteArrayList<>();
    try (Scheduler node = new ManualClock().scheduler()) {
      for (int i = 0; i < 5; i++) {
        Worker ofGroup = node.share().worker(() -> threads.add(Thread.currentThread()));
        ofGroup.start();
        ofGroup.close();
      }
    }
    assertThat(threads).hasSize(5);
    assertThat(Set.copyOf(threads)).hasSize(1);
  }

  @Test
  void aBlockedWorkerHoldsUpNoOtherAlsoWhenTheTimerEnds() {
    ManualClock clock = new ManualClock();
    Scheduler node = clock.scheduler();
    CompletableFuture<Boolean> goesOn = new CompletableFuture<>();
    try {
      node.worker(goesOn::join).start();
      CompletableFuture<Boolean> ran = new CompletableFuture<>();
      node.worker(() -> ran.complete(true)).start();
      await()
          .until(() -> {
            clock.advance(Duration.ofMillis(10));
            return ran.isDone();
          });

      for (int i = 0; i < 10; i++) {
        node.worker(goesOn::join).start();
      }
      Worker last = node.worker(() -> {});
      last.start();
      node.close();
      assertThat(last.awaitEnd(15, TimeUnit.SECONDS)).isTrue();
    } finally {
      goesOn.complete(true);
    }
  }

  @Test
  void aCloseInAnInterruptedThreadWaitsForTheRun() throws Exception {
    CompletableFuture<Boolean> begun = new CompletableFuture<>();
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    Thread closer = Thread.currentThread();
    start(() -> {
      begun.complete(true);
      await().until(() -> worker.isStopping() && !closer.isInterrupted());
      ended.complete(true);
    });
    var _ = begun.get(15, TimeUnit.SECONDS);

    closer.interrupt();
    worker.close();

    assertThat(Thread.interrupted()).isTrue();
    assertThat(ended).isDone();
  }

  @Test
  void breakOffInterruptsTheRun() throws Exception {
    CompletableFuture<Boolean> begun = new CompletableFuture<>();
    start(() -> {
      begun.complete(true);
      Scheduler.SYSTEM.pause(TimeUnit.HOURS.toNanos(1), "as the test wants");
    });
    var _ = begun.get(15, TimeUnit.SECONDS);

    worker.breakOff();

    assertThat(worker.awaitEnd(15, TimeUnit.SECONDS)).isTrue();
  }
}
