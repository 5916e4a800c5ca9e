// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.internal.call.Blocking;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** How a calling thread waits for a future of the node. */
public final class Waiting {

  /* The futures keep the deadline themselves; this is only so that no bug waits for ever. */
  private static final long GRACE_SECONDS = 2;

  static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(GRACE_SECONDS);

  private Waiting() {}

  /**
   * Waits for the future until a little after the deadline. The future's exception is thrown with
   * the caller's stack.
   *
   * @param late makes the exception for a wait that was interrupted or outlived its deadline
   */
  public static <T> T until(
      Deadline deadline,
      CompletableFuture<T> future,
      BiFunction<String, @Nullable Throwable, KvException> late) {
    try {
      return Blocking.get(future, deadline.remainingNanos() + GRACE_NANOS, TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return lastAnswer(future, late.apply("the waiting thread was interrupted", e), deadline);
    } catch (TimeoutException e) {
      return lastAnswer(future, late.apply("there was no answer before the deadline", e), deadline);
    } catch (ExecutionException e) {
      throw forCaller(e.getCause() == null ? e : e.getCause());
    }
  }

  /**
   * Ends a wait that was given up. A write may have committed just before. Its outcome record then
   * forgets it, so outcomeOf could not tell the caller, but the answer is about to arrive.
   */
  static <T> T lastAnswer(CompletableFuture<T> future, KvException end, Deadline deadline) {
    if (end instanceof OutcomeUnknownException unknown
        && unknown.requestId().isPresent()
        && untilDone(future, GRACE_SECONDS, deadline.ticker())
        && !future.isCompletedExceptionally()) {
      return Blocking.join(future);
    }
    throw end;
  }

  /** Repeats a call until the deadline while too much is in flight; a refusal changes nothing. */
  public static <T> T forRoom(Deadline deadline, Ticker ticker, Supplier<T> call) {
    while (true) {
      try {
        return call.get();
      } catch (OverloadedException e) {
        long pause = e.retryAfter().toNanos();
        if (deadline.remainingNanos() <= pause) {
          throw e;
        }
        ticker.pause(pause, "while waiting for in-flight requests to finish");
      }
    }
  }

  /**
   * Waits until the future is done, however it ends, also in a thread that is interrupted; its flag
   * is set afterwards.
   *
   * @return false if it was not done when the time had passed
   */
  public static boolean untilDone(CompletableFuture<?> future, long seconds, Ticker ticker) {
    long end = ticker.nanos() + TimeUnit.SECONDS.toNanos(seconds);
    return Blocking.despiteInterrupts(() -> Blocking.isDoneWithin(future, end - ticker.nanos()));
  }

  /** The exception itself, with this thread's stack, if it is one of ours; else wrapped. */
  public static RuntimeException forCaller(Throwable error) {
    Throwable cause = CompletionCause.of(error);
    if (cause instanceof KvException || cause instanceof InvalidArgumentException) {
      RuntimeException ours = (RuntimeException) cause;
      ours.fillInStackTrace();
      return ours;
    }
    return new KvException("the call failed: " + cause, cause);
  }
}
