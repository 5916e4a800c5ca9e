// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.Daemons;
import io.kvorum.api.internal.call.ThreadPool;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes the threads of a {@link Scheduler}. All are daemons, and a task that throws is logged. */
final class Threads {

  private static final Logger LOG = LoggerFactory.getLogger(Threads.class);
  private static final long YEAR_SECONDS = 365L * 24 * 3600;

  private Threads() {}

  static Thread create(String name, ClassLoader loader, Runnable task, TaskFailures failures) {
    Thread thread = Daemons.thread(name, loader, () -> run(task, failures));
    thread.setUncaughtExceptionHandler(failures); // for code that reports a failure and goes on
    return thread;
  }

  private static void run(Runnable task, TaskFailures failures) {
    try {
      task.run();
    } catch (Throwable e) {
      failures.report(Thread.currentThread().getName(), e);
    }
  }

  static ExecutorService onDemand(ThreadFactory factory) {
    return new ThreadPool(ThreadPool.UNBOUNDED, factory) {
      @Override
      public void execute(Runnable task) {
        try {
          super.execute(task);
        } catch (RejectedExecutionException e) {
          task.run();
        }
      }
    };
  }

  static <T> T call(Supplier<T> work, Executor thread, Ticker ticker, boolean endsAtExit) {
    CompletableFuture<T> result = new CompletableFuture<>();
    CompletableFuture<Throwable> failure = new CompletableFuture<>();
    thread.execute(() -> {
      try {
        result.complete(work.get());
      } catch (RuntimeException | Error e) {
        failure.complete(e);
      }
    });
    CompletableFuture<?> end = CompletableFuture.anyOf(result, failure);
    if (endsAtExit) {
      awaitEndOrInterrupt(end);
    }
    var _ = Waiting.untilDone(end, YEAR_SECONDS, ticker);
    if (result.isDone()) {
      return Blocking.join(result);
    }
    Throwable thrown = Blocking.join(failure);
    thrown.setStackTrace(
        Stream.of(thrown.getStackTrace(), new Throwable().getStackTrace())
            .flatMap(Stream::of)
            .toArray(StackTraceElement[]::new));
    if (thrown instanceof Error error) {
      throw error;
    }
    throw (RuntimeException) thrown;
  }

  private static void awaitEndOrInterrupt(CompletableFuture<?> end) {
    try {
      var _ = Blocking.isDoneWithin(end, Long.MAX_VALUE);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      if (isJvmExiting()) {
        throw new UnavailableException("the JVM is shutting down", e);
      }
    }
  }

  /* The JDK has no query for this. The thread is not a hook, so nothing is removed. */
  private static boolean isJvmExiting() {
    try {
      Runtime.getRuntime().removeShutdownHook(Thread.currentThread());
      return false;
    } catch (IllegalStateException shutdownInProgress) {
      return true;
    }
  }

  static void report(Exception failure, TaskFailures failures) {
    if (failure instanceof IOException
        || failure instanceof UncheckedIOException
        || failure instanceof KvException
        || failure instanceof IllegalStateException) {
      LOG.debug("a background task failed and will be retried", failure);
    } else {
      failures.report(Thread.currentThread().getName(), failure);
    }
  }
}
