// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import io.kvorum.api.KvException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes every thread of this module. All are daemons, and a task that throws is logged. Work that
 * never blocks needs no thread: it belongs on the {@link Scheduler}.
 */
public final class Threads {

  private static final Logger LOG = LoggerFactory.getLogger(Threads.class);
  private static final long IDLE_SECONDS = 10;
  private static final long YEAR_SECONDS = 365L * 24 * 3600;

  private Threads() {}

  /** A thread that is not started yet. */
  public static Thread create(String name, Runnable task) {
    return create(name, task, TaskFailures.ALL);
  }

  static Thread create(String name, Runnable task, TaskFailures failures) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    thread.setUncaughtExceptionHandler((ended, failure) -> failures.report(name, failure));
    return thread;
  }

  /** Runs a task in a new thread. */
  public static void start(String name, Runnable task) {
    create(name, task).start();
  }

  /** Up to the given number of threads for tasks that may block. Idle threads end. */
  public static ExecutorService pool(String name, int threads) {
    return pool(threads, task -> create(name, task));
  }

  static ExecutorService pool(int threads, ThreadFactory factory) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads, threads, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), factory);
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  /**
   * Runs work in a new thread, waits for its end, and passes on its result or exception. An
   * interrupt of the calling thread does not reach the work; the flag is set afterwards. Threads
   * that Ratis starts from there are daemons, too.
   */
  public static <T> T call(String name, Supplier<T> work) {
    return call(work, task -> start(name, task));
  }

  static <T> T call(Supplier<T> work, Executor thread) {
    CompletableFuture<T> result = new CompletableFuture<>();
    CompletableFuture<Throwable> failure = new CompletableFuture<>();
    thread.execute(
        () -> {
          try {
            result.complete(work.get());
          } catch (RuntimeException | Error e) {
            failure.complete(e);
          }
        });
    boolean unused = Waiting.untilDone(CompletableFuture.anyOf(result, failure), YEAR_SECONDS);
    if (result.isDone()) {
      return result.join();
    }
    Throwable thrown = failure.join();
    thrown.setStackTrace(
        Stream.of(thrown.getStackTrace(), new Throwable().getStackTrace())
            .flatMap(Stream::of)
            .toArray(StackTraceElement[]::new));
    if (thrown instanceof Error error) {
      throw error;
    }
    throw (RuntimeException) thrown;
  }

  /** Sleeps for up to the given time; an interrupt ends the sleep and stays set. */
  public static void park(long nanos) {
    LockSupport.parkNanos(nanos);
  }

  /** Sleeps for the given time. */
  public static void sleep(long millis) throws InterruptedException {
    Thread.sleep(millis);
  }

  /**
   * Logs the failure of a step after which the loop of this thread goes on. That a replica is away,
   * or a group has closed meanwhile, is not worth reporting.
   */
  public static void report(Exception failure) {
    report(failure, TaskFailures.ALL);
  }

  static void report(Exception failure, TaskFailures failures) {
    if (failure instanceof IOException
        || failure instanceof UncheckedIOException
        || failure instanceof KvException
        || failure instanceof IllegalStateException) {
      LOG.debug("a step is tried again later", failure);
    } else {
      failures.report(Thread.currentThread().getName(), failure);
    }
  }
}
