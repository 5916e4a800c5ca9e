// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.BackgroundTask;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.call.ApplicationCode;
import io.kvorum.api.internal.call.Backoff;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.Daemons;
import io.kvorum.api.internal.call.StackReserve;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs an attempt again and again on one thread, with a backoff after each failure. */
public final class RetryLoop implements BackgroundTask {

  private static final Logger LOG = LoggerFactory.getLogger(BackgroundTask.class);
  private static final Backoff BACKOFF = Backoff.ofMillis(100, 10_000);
  private static final long CLOSE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Works for as long as the loop {@link RetryLoop#isRunning}, or until it has to start over. */
  public interface Attempt {
    void run(RetryLoop loop) throws Exception;
  }

  private final Thread thread;
  private final ReplicatedKv kv;
  private volatile boolean isClosed;
  private volatile @Nullable Throwable failure;
  private int failuresInARow; // the loop's thread only

  private RetryLoop(String name, ReplicatedKv kv, Attempt attempt) {
    this.kv = kv;
    ClassLoader loader = Daemons.taskLoader(StoreInternals.of(kv).classLoader());
    this.thread = Daemons.thread(name, loader, () -> run(attempt));
  }

  /** Starts a loop that also ends when the store is closed. */
  public static BackgroundTask start(String name, ReplicatedKv kv, Attempt attempt) {
    StackReserve.check();
    RetryLoop loop = new RetryLoop(name, kv, attempt);
    loop.thread.start();
    return loop;
  }

  /** Check this before each wait, because a user's code may swallow the interrupt of a close. */
  public boolean isRunning() {
    return !isClosed && !StoreInternals.of(kv).isClosedForGood();
  }

  /** Sleeps for the given time, or until the loop ends. */
  public void sleep(long nanos) throws InterruptedException {
    Blocking.sleep(nanos, () -> !isRunning());
  }

  /** Clears the failure and resets the backoff. */
  public void succeeded() {
    failure = null;
    failuresInARow = 0;
  }

  private void run(Attempt attempt) {
    long pauseMillis = 0;
    while (isRunning()) {
      long pause = pauseMillis;
      Throwable thrown =
          ApplicationCode.failureOf(() -> {
            sleep(TimeUnit.MILLISECONDS.toNanos(pause));
            if (isRunning()) {
              attempt.run(this);
            }
          });
      pauseMillis = 0;
      if (thrown != null && isRunning()) {
        failure = thrown;
        pauseMillis = TimeUnit.NANOSECONDS.toMillis(BACKOFF.nanos(failuresInARow++));
        ApplicationCode.warn(
            LOG, thread.getName() + " failed; retrying in " + pauseMillis + " ms", thrown);
      }
      var _ = Thread.interrupted(); // it was meant for the attempt that has ended
    }
  }

  @Override
  public Optional<Throwable> failure() {
    return Optional.ofNullable(failure);
  }

  @Override
  public void join() throws InterruptedException {
    if (Thread.currentThread() == thread) {
      throw new IllegalStateException(
          "join() was called from the task's own thread: a background task cannot wait for"
              + " itself to finish");
    }
    var _ = Blocking.join(thread, Long.MAX_VALUE);
  }

  @Override
  public void close() {
    StackReserve.check();
    isClosed = true;
    if (Thread.currentThread() == thread) {
      return;
    }
    thread.interrupt();
    long end = System.nanoTime() + CLOSE_NANOS;
    if (!Blocking.despiteInterrupts(() -> Blocking.join(thread, end - System.nanoTime()))) {
      LOG.warn(
          "the background task {} is still running after close(); if it does not stop, take a"
              + " thread dump to see where it is blocked",
          thread.getName());
    }
  }
}
