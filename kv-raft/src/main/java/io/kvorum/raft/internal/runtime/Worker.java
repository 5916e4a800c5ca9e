// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * A thread for a loop that may block. It is asked to stop and is never interrupted, because an
 * interrupt closes the file channels that it uses. The loop must end once {@link #isStopping} is
 * true. Thread-safe.
 */
public final class Worker implements AutoCloseable {

  private static final long CLOSE_SECONDS = 30;

  private final CountDownLatch stopping = new CountDownLatch(1);
  private final Thread thread;

  Worker(Thread thread) {
    this.thread = thread;
  }

  /** Starts the thread; call once. */
  public void start() {
    thread.start();
  }

  /** Pauses the loop for the given time, or until it is asked to stop. */
  public void rest(long time, TimeUnit unit) {
    try {
      boolean unused = stopping.await(time, unit);
    } catch (InterruptedException e) {
      throw new IllegalStateException("nobody interrupts this thread", e);
    }
  }

  /** Whether the loop was asked to stop. */
  public boolean isStopping() {
    return stopping.getCount() == 0;
  }

  /** Asks the loop to stop, and does not wait for it. */
  public void stop() {
    stopping.countDown();
  }

  /** Waits up to the given time for the end of the loop; true once it has ended. */
  public boolean awaitEnd(long time, TimeUnit unit) {
    try {
      unit.timedJoin(thread, time);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return !thread.isAlive();
  }

  /** Asks the loop to stop, and waits up to 30 s for its end. The loop itself does not wait. */
  @Override
  public void close() {
    stop();
    if (thread != Thread.currentThread()) {
      boolean unused = awaitEnd(CLOSE_SECONDS, TimeUnit.SECONDS);
    }
  }
}
