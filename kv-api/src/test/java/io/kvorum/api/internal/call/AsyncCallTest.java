// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The callback threads are a queue here, which only the test runs. */
@Timeout(60)
class AsyncCallTest {

  private final Queue<Runnable> queued = new ConcurrentLinkedQueue<>();
  private final CompletableFuture<String> answer = new CompletableFuture<>();
  private final CompletableFuture<String> call = AsyncCall.of(answer, queued::add);

  private void runCallbacks() {
    while (!queued.isEmpty()) {
      queued.remove().run();
    }
  }

  @Test
  void aJoinedCallIsDoneForEveryMethod() throws Exception {
    var _ = CompletableFuture.allOf(call);
    answer.complete("a");

    assertThat(call.join()).isEqualTo("a");

    assertThat(CompletableFuture.anyOf(call)).isCompletedWithValue("a");
    assertThat(call.thenApply(String::length)).isCompletedWithValue(1);
    assertThat(call.state()).isEqualTo(Future.State.SUCCESS);
  }

  @Test
  void aPolledFailureIsDoneForEveryMethodAndNotWrapped() throws Exception {
    Throwable error = new IllegalStateException("planted");
    CompletableFuture<Throwable> early = call.handle((value, thrown) -> thrown);
    answer.completeExceptionally(error);

    assertThat(call.isCompletedExceptionally()).isTrue();

    assertThat(CompletableFuture.allOf(call)).isCompletedExceptionally();
    assertThat(call.handle((value, thrown) -> thrown)).isCompletedWithValue(error);
    assertThat(call.exceptionNow()).isSameAs(error);
    runCallbacks();
    assertThat(early).isCompletedWithValue(error);
  }

  @Test
  void onlyACallbackThreadRunsTheStagesThatWereAddedBeforeTheEnd() throws Exception {
    List<CompletableFuture<?>> stages =
        new ArrayList<>(List.of(call.copy(), call.minimalCompletionStage().toCompletableFuture()));
    for (Method method : CompletionStage.class.getMethods()) {
      if (method.getParameterCount() > 0 && !method.getName().endsWith("Async")) {
        stages.add(
            (CompletableFuture<?>)
                method.invoke(
                    call, Stream.of(method.getParameterTypes()).map(this::argument).toArray()));
      }
    }
    answer.complete("a");

    assertThat(call.get()).isEqualTo("a");
    assertThat(stages).hasSizeGreaterThan(15).noneMatch(Future::isDone);
    runCallbacks();
    assertThat(stages).allSatisfy(stage -> assertThat(stage).isCompleted());
  }

  private Object argument(Class<?> type) {
    return type == CompletionStage.class
        ? call
        : Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {type}, (proxy, method, given) -> call);
  }

  @Test
  void neitherTheAnswerNorAPollRunsTheDependentsOfAnotherFuture() {
    CompletableFuture<Void> all = CompletableFuture.allOf(call);
    answer.complete("a");

    assertThat(call.getNow("none")).isEqualTo("none");
    assertThat(all).isNotDone();
    runCallbacks();
    assertThat(all).isDone();
  }

  @Test
  void aWaitingCallerRunsCodecsOnceAndTheAnsweringThreadNever() throws Exception {
    AtomicInteger runs = new AtomicInteger();
    CompletableFuture<String> decoded =
        AsyncCall.extendWithCodec(
            call, first -> first.thenApply(text -> text + runs.incrementAndGet()));
    CompletableFuture<String> last =
        AsyncCall.extend(decoded, first -> first.thenApply(text -> text + "!"));
    assertThatThrownBy(() -> last.get(1, TimeUnit.MILLISECONDS))
        .isInstanceOf(TimeoutException.class);

    answer.complete("a");

    assertThat(runs).hasValue(0);
    assertThat(last.get(0, TimeUnit.SECONDS)).isEqualTo("a1!");
    runCallbacks();
    assertThat(runs).hasValue(1);
  }

  @Test
  void theCallerMayEndACallBeforeItsAnswer() {
    CompletableFuture<String> decoded = AsyncCall.extendWithCodec(call, CompletableFuture::copy);

    assertThatThrownBy(decoded.orTimeout(10, TimeUnit.MILLISECONDS)::join)
        .hasCauseInstanceOf(TimeoutException.class);
    assertThat(call.cancel(true)).isTrue();
    assertThat(call).isCancelled();
    assertThat(call.complete("late")).isFalse();
  }
}
