// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. The thread that completes a future runs its dependents. A thread of the
 * library must not do that: user code may wait there for another call, which that very thread is to
 * answer. So there are two futures. The answer is completed by the library, and has no dependents
 * of a user. This future is completed after the answer, by a thread for user code, and runs the
 * dependents. A caller that only waits or polls is served by the answer, so a waiting callback
 * needs no further thread, however many of them wait.
 */

/** The future that an asynchronous call returns. */
final class AsyncCall<T extends @Nullable Object> extends CompletableFuture<T> {

  private final CompletableFuture<T> answer;

  private AsyncCall(CompletableFuture<T> answer) {
    this.answer = answer;
  }

  /**
   * @param answer handed to no other code, and certain to complete
   * @param users where the dependents run
   */
  static <T extends @Nullable Object> CompletableFuture<T> of(
      CompletableFuture<T> answer, Executor users) {
    AsyncCall<T> call = new AsyncCall<>(answer);
    CompletableFuture<T> unused =
        answer.whenComplete(
            (value, error) -> users.execute(() -> call.runDependents(value, error)));
    return call;
  }

  private void runDependents(T value, @Nullable Throwable error) {
    boolean unused = error == null ? super.complete(value) : super.completeExceptionally(error);
  }

  @Override
  public T get() throws InterruptedException, ExecutionException {
    return answer.get();
  }

  @Override
  public T get(long timeout, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    return answer.get(timeout, unit);
  }

  @Override
  public T join() {
    return answer.join();
  }

  @Override
  public T getNow(T valueIfAbsent) {
    return answer.getNow(valueIfAbsent);
  }

  @Override
  public boolean isDone() {
    return answer.isDone();
  }

  @Override
  public boolean isCancelled() {
    return answer.isCancelled();
  }

  @Override
  public boolean isCompletedExceptionally() {
    return answer.isCompletedExceptionally();
  }

  @Override
  public boolean complete(T value) {
    return answer.complete(value);
  }

  @Override
  public boolean completeExceptionally(Throwable error) {
    return answer.completeExceptionally(error);
  }

  @Override
  public boolean cancel(boolean mayInterruptIfRunning) {
    return answer.cancel(mayInterruptIfRunning);
  }

  @Override
  public CompletableFuture<T> completeAsync(Supplier<? extends T> supplier, Executor executor) {
    executor.execute(
        () -> {
          try {
            boolean unused = answer.complete(supplier.get());
          } catch (Throwable e) {
            boolean unused = answer.completeExceptionally(e);
          }
        });
    return this;
  }

  /** As {@code Future.resultNow} of later JDKs, which would look at the wrong future. */
  public T resultNow() {
    if (!isDone() || isCompletedExceptionally()) {
      throw new IllegalStateException(isDone() ? "the call failed" : "the call is under way");
    }
    return answer.join();
  }
}
