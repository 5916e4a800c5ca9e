// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Timeout(120)
class BlockingTest {

  interface Wait {
    String on(CompletableFuture<String> future) throws Exception;
  }

  static Stream<Named<Wait>> waits() {
    return Stream.of(
        Named.of("join", Blocking::join),
        Named.of("get", Blocking::get),
        Named.of("timed get", future -> Blocking.get(future, 1, MINUTES)),
        Named.of("join of a call", future -> call(future).join()),
        Named.of("get of a call", future -> call(future).get()),
        Named.of("timed get of a call", future -> call(future).get(1, MINUTES)),
        Named.of(
            "join of a dependent",
            future -> call(future).thenApply(same -> same).exceptionally(error -> "").join()));
  }

  static Stream<Named<Wait>> waitsThatMayNeedThePool() {
    return Stream.of(
        Named.of("compose", future -> finishedCall().thenCompose(any -> future).get(1, MINUTES)),
        Named.of(
            "async stage",
            future -> call(future).thenApplyAsync(same -> same).thenApply(same -> same).join()));
  }

  private static CompletableFuture<String> call(CompletableFuture<String> answer) {
    return AsyncCall.of(answer, Runnable::run);
  }

  private static CompletableFuture<String> finishedCall() {
    return call(CompletableFuture.completedFuture(""));
  }

  private ForkJoinPool pool = poolWithSpares(0);
  private final AtomicReference<Thread> waiter = new AtomicReference<>();

  /* Its default executor is the pool of the waiting thread, which may then run other tasks. */
  private final CompletableFuture<String> answer =
      new CompletableFuture<>() {
        @Override
        public Executor defaultExecutor() {
          return pool;
        }
      };

  private static ForkJoinPool poolWithSpares(int spares) {
    var threads = ForkJoinPool.defaultForkJoinWorkerThreadFactory;
    return new ForkJoinPool(1, threads, null, false, 0, 1 + spares, 1, null, 1, MINUTES);
  }

  @AfterEach
  void endPool() {
    answer.complete("late");
    pool.shutdownNow();
  }

  private <T> CompletableFuture<T> inPool(Callable<T> task) {
    CompletableFuture<T> result = new CompletableFuture<>();
    pool.execute(() -> {
      waiter.set(Thread.currentThread());
      try {
        result.complete(task.call());
      } catch (Throwable e) {
        result.completeExceptionally(e);
      }
    });
    return result;
  }

  private void awaitParked(CompletableFuture<?> result) {
    await()
        .pollInterval(1, MILLISECONDS)
        .until(() -> {
          Thread thread = waiter.get();
          return result.isDone()
              || (thread != null && thread.getState().name().endsWith("WAITING"));
        });
  }

  /* Returns whether the task that was queued before the wait has run in the waiting thread. */
  private boolean runsQueuedTask(Wait wait) throws Exception {
    pool = poolWithSpares(1);
    CompletableFuture<Boolean> isNested = new CompletableFuture<>();
    CompletableFuture<String> result =
        inPool(() -> {
          var _ =
              CompletableFuture.runAsync(
                  () -> {
                    isNested.complete(Thread.currentThread() == waiter.get());
                    answer.complete("answer");
                  },
                  pool);
          return wait.on(answer);
        });
    assertThat(result.get()).isEqualTo("answer");
    return isNested.get();
  }

  @ParameterizedTest
  @MethodSource({"waits", "waitsThatMayNeedThePool"})
  void aQueuedTaskRunsInASpareThread(Wait wait) throws Exception {
    assertThat(runsQueuedTask(wait)).isFalse();
  }

  @ParameterizedTest
  @MethodSource("waits")
  void aWaitGoesOnWithoutASpareThread(Wait wait) throws Exception {
    CompletableFuture<String> result = inPool(() -> wait.on(answer));
    awaitParked(result);
    answer.complete("answer");

    assertThat(result.get()).isEqualTo("answer");
  }

  @ParameterizedTest
  @MethodSource("waitsThatMayNeedThePool")
  void suchAWaitDoesNotTakeTheLastThread(Wait wait) {
    assertThatThrownBy(inPool(() -> wait.on(answer))::get)
        .hasCauseInstanceOf(RejectedExecutionException.class);
  }

  @Test
  void theWaitOfTheJdkFailsBothTests() throws Exception {
    assertThatThrownBy(inPool(answer::join)::get)
        .hasCauseInstanceOf(RejectedExecutionException.class);
    pool.shutdown();

    assertThat(runsQueuedTask(CompletableFuture::join)).isTrue();
  }

  @Test
  void anInterruptEndsAGetAndStaysSetAfterAJoin() throws Exception {
    CompletableFuture<Boolean> isFlagSet =
        inPool(() -> {
          Thread.currentThread().interrupt();
          assertThatThrownBy(() -> Blocking.get(answer)).isInstanceOf(InterruptedException.class);
          Thread.currentThread().interrupt();
          return Blocking.join(answer).equals("answer") && Thread.interrupted();
        });
    awaitParked(isFlagSet);
    answer.complete("answer");

    assertThat(isFlagSet.get()).isTrue();
  }

  @Test
  void aJoinGoesOnInAPoolThatStops() throws Exception {
    CompletableFuture<String> result = inPool(() -> Blocking.join(answer));
    awaitParked(result);
    pool.shutdownNow();
    awaitParked(result);
    answer.complete("answer");

    assertThat(result.get()).isEqualTo("answer");
  }

  @Test
  void aWaitThatTimesOutLeavesNothingAtTheFuture() throws Exception {
    inPool(() ->
            assertThatThrownBy(() -> Blocking.get(answer, 1, MILLISECONDS))
                .isInstanceOf(TimeoutException.class))
        .get();

    assertThat(answer.getNumberOfDependents()).isZero();
  }
}
