// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class SerialExecutorTest {

  private final Scheduler scheduler = new ManualClock().scheduler();
  private final SerialExecutor serial = new SerialExecutor(scheduler, () -> false);
  private final List<Object> seen = new ArrayList<>(); // only steps change it

  @AfterEach
  void close() {
    scheduler.close();
  }

  private List<Object> seenInTheEnd() {
    return CompletableFuture.supplyAsync(() -> List.copyOf(seen), serial).join();
  }

  @Test
  void aLoneStepRunsInItsThreadUnlessThatIsVirtual() throws InterruptedException {
    serial.execute(() -> seen.add(Thread.currentThread()));
    assertThat(seen).containsExactly(Thread.currentThread());

    Runnable note = () -> seen.add(Thread.currentThread().isVirtual());
    Thread.startVirtualThread(() -> serial.execute(note)).join();
    Thread.startVirtualThread(() -> serial.executeAlone(note)).join();
    assertThat(seenInTheEnd()).containsExactly(Thread.currentThread(), false, false);
  }

  @Test
  void stepsNeverNestAndASequelHoldsUpNone() {
    serial.execute(() -> {
      serial.afterwards(() -> seen.add(serial.isOwn()));
      serial.execute(() -> seen.add("second"));
      seen.add("first");
      throw new IllegalStateException("of a step");
    });
    assertThat(seen).containsExactly("first", "second", false);
  }

  @Test
  void aCallerWaitsForEarlierStepsButNotForEver() throws InterruptedException {
    CompletableFuture<Boolean> begun = new CompletableFuture<>();
    CompletableFuture<Boolean> mayEnd = new CompletableFuture<>();
    Thread owner =
        Thread.ofPlatform()
            .start(() -> serial.execute(() -> seen.add(begun.complete(true) && mayEnd.join())));
    var _ = begun.join();

    serial.awaitSteps(1_000_000);
    Thread.currentThread().interrupt();
    serial.awaitSteps(Long.MAX_VALUE);
    assertThat(Thread.interrupted()).isTrue();

    Thread caller = Thread.ofPlatform().start(() -> serial.awaitSteps(Long.MAX_VALUE));
    assertThat(caller.join(Duration.ofMillis(100))).isFalse();
    mayEnd.complete(true);
    caller.join();
    assertThat(seen).containsExactly(true);
    owner.join();
  }

  @Test
  void anOwnerLeavesTheRestToTheNode() throws InterruptedException {
    Thread self = Thread.currentThread();
    CountDownLatch all = new CountDownLatch(1_001);
    Runnable step =
        () -> {
          seen.add(Thread.currentThread());
          all.countDown();
        };
    serial.together(() -> IntStream.range(0, 1_000).forEach(i -> serial.execute(step)));
    serial.executeAlone(step);
    all.await();
    assertThat(seen.subList(0, 1_000)).filteredOn(self::equals).hasSize(SerialExecutor.MOST_STEPS);
  }

  @Test
  void theStepsOfEachThreadKeepTheirOrder() throws InterruptedException {
    int steps = 20_000;
    List<Thread> threads = new ArrayList<>();
    for (int number = 0; number < 4; number++) {
      int first = number * steps;
      Executor way = number < 2 ? serial : serial::executeAlone;
      Thread.Builder kind = number % 2 == 0 ? Thread.ofPlatform() : Thread.ofVirtual();
      threads.add(
          kind.start(() ->
              IntStream.range(first, first + steps).forEach(i -> way.execute(() -> seen.add(i)))));
    }
    for (Thread thread : threads) {
      thread.join();
    }
    assertThat(
            seenInTheEnd().stream()
                .map(Integer.class::cast)
                .collect(Collectors.groupingBy(i -> i / steps))
                .values())
        .hasSize(4)
        .allSatisfy(own -> assertThat(own).hasSize(steps).isSorted());
  }
}
