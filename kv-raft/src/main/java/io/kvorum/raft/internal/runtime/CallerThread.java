// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import io.kvorum.api.KvException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the code of a user in the thread that has made the call, which waits for its end. Used for
 * one call.
 */
public final class CallerThread implements UserCode {

  private final CallThreads threads;
  private final BlockingQueue<Runnable> steps = new LinkedBlockingQueue<>();

  public CallerThread(CallThreads threads) {
    this.threads = threads;
  }

  @Override
  public <T extends @Nullable Object> CompletableFuture<T> run(
      Supplier<CompletableFuture<T>> code, Deadline deadline) {
    CompletableFuture<T> result = new CompletableFuture<>();
    steps.add(() -> {
      CompletableFuture<T> _ =
          code.get() // its exception reaches the caller unchanged
              .whenComplete((value, error) -> {
                boolean first =
                    error == null ? result.complete(value) : result.completeExceptionally(error);
                assert first;
              });
    });
    return result;
  }

  @Override
  public CompletableFuture<@Nullable Void> pause(long nanos) {
    return threads.pause(nanos);
  }

  /**
   * Runs in the calling thread the tasks that the call submits, and waits until the call has ended.
   * Throws as {@link Waiting#until}, and passes on the exceptions of the user's code.
   */
  public <T> T await(
      CompletableFuture<T> call,
      Deadline deadline,
      BiFunction<String, @Nullable Throwable, KvException> late) {
    CompletableFuture<T> _ = call.whenComplete((value, error) -> steps.add(() -> {}));
    while (!call.isDone()) {
      try {
        Runnable step =
            steps.poll(deadline.remainingNanos() + Waiting.GRACE_NANOS, TimeUnit.NANOSECONDS);
        if (step == null) {
          return Waiting.lastAnswer(
              call, late.apply("there was no answer before the deadline", null), deadline);
        }
        step.run();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        break; // the wait below says so
      }
    }
    return Waiting.until(deadline, call, late);
  }
}
