// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import io.kvorum.api.StoreFailedException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a node's rule for an {@link Error}: the node goes on, or stops with the reason.
 * Thread-safe.
 *
 * <ol>
 *   <li>An error that has interrupted the node's own work stops the node, because that work is half
 *       done. It arrives through {@link Scheduler#fail}.
 *   <li>Futures, Ratis, gRPC and Netty also swallow errors. So after the heap has run out, on any
 *       thread of the process, the node must pass a self-test, or it stops. Some collectors give
 *       the same sign without an error, so the test waits while the node has an excuse.
 * </ol>
 *
 * <p>The watchdog has its own thread, because the timer may be the victim, and a new thread may not
 * start. It needs no memory to take note of an error, and repeats a step that fails.
 */
public final class Watchdog implements AutoCloseable {

  /** For a self-test. Counted in rounds, so a pause of the process uses up only one of them. */
  static final int TEST_ROUNDS = 20;

  private static final int ROUNDS_PER_ATTEMPT = 4;
  private static final Logger LOG = LoggerFactory.getLogger(Watchdog.class);

  /** The node that is watched. */
  public interface Subject {

    /** Whether a slow disk, a missing majority or catching up keeps a sound node from serving. */
    CompletableFuture<Boolean> isExcused();

    /** Completes normally once the node has shown that it serves. */
    CompletableFuture<?> selfTest();

    /** Stops the node for good. Repeated in each round, because it may fail halfway. */
    void stop(StoreFailedException reason);
  }

  private final String node;
  private final Scheduler scheduler;
  private final BooleanSupplier heapRanOut;
  private final AtomicLong survived = new AtomicLong(); // the last shortage with a passed test
  private final AtomicBoolean resetsRounds = new AtomicBoolean();

  // Written under the monitor.
  private volatile @Nullable Throwable failure;
  private volatile String failedThread = "";
  private volatile boolean closed;
  private boolean isDue;

  // Confined to the watchdog's thread.
  private long shortages;
  private int rounds;
  private @Nullable StoreFailedException reason;

  Watchdog(String node, Scheduler scheduler, BooleanSupplier heapRanOut) {
    this.node = node;
    this.scheduler = scheduler;
    this.heapRanOut = heapRanOut;
  }

  /** Starts the rounds; once. An earlier failure stops the node now. */
  public void start(Subject subject, Duration period) {
    scheduler.start("kvorum-" + node + "-watchdog", () -> run(subject, period.toMillis()));
  }

  synchronized void fail(Throwable cause) {
    if (failure == null) {
      failedThread = Thread.currentThread().getName();
      failure = cause;
      isDue = true;
      notifyAll();
    }
  }

  boolean hasFailed() {
    return failure != null;
  }

  private void run(Subject subject, long periodMillis) {
    while (!closed) {
      try {
        if (awaitRound(periodMillis)) {
          round(subject);
        }
      } catch (Throwable e) {
        // The next round tries again. Even a line in the log would need memory.
      }
    }
  }

  @SuppressWarnings("WaitNotInLoop") // a rare early round does no harm
  private synchronized boolean awaitRound(long periodMillis) throws InterruptedException {
    if (!isDue && !closed) {
      wait(periodMillis);
    }
    isDue = false;
    return !closed;
  }

  void round(Subject subject) {
    if (heapRanOut.getAsBoolean()) {
      shortages++;
    }
    Throwable cause = failure;
    if (cause != null) {
      stop(subject, cause);
    } else if (isUntested()) {
      test(subject);
    }
  }

  private boolean isUntested() {
    return survived.get() < shortages;
  }

  private void test(Subject subject) {
    if (resetsRounds.getAndSet(false)) {
      rounds = 0;
    }
    if (rounds >= TEST_ROUNDS) {
      fail(new IllegalStateException("the node does not write and read any more"));
    } else if (rounds++ % ROUNDS_PER_ATTEMPT == 0) {
      long shortage = shortages;
      // Not on this thread: the test may wait for a lock that an error has left locked.
      scheduler.later(0, () -> attempt(subject, shortage));
    }
  }

  private void attempt(Subject subject, long shortage) {
    var unused =
        subject
            .isExcused()
            .thenAccept(
                isExcused -> {
                  if (isExcused) {
                    resetsRounds.set(true);
                  } else { // not on the network's thread
                    scheduler.later(
                        0,
                        () -> {
                          var unusedToo = subject.selfTest().thenRun(() -> passed(shortage));
                        });
                  }
                });
  }

  private void passed(long shortage) {
    resetsRounds.set(true);
    survived.accumulateAndGet(shortage, Math::max);
  }

  private void stop(Subject subject, Throwable cause) {
    if (reason == null) {
      reason = new StoreFailedException(explain(cause), cause);
      LOG.error("{}: the node stops for good", node, reason);
    }
    subject.stop(reason);
  }

  /* Without "+", whose first use needs much memory and can fail for good. */
  private String explain(Throwable cause) {
    StringBuilder text = new StringBuilder();
    if (cause instanceof Error) {
      text.append(cause).append(" has interrupted the node's work in thread ").append(failedThread);
    } else {
      text.append(cause.getMessage());
    }
    if (isUntested() && !(cause instanceof OutOfMemoryError)) {
      text.append(", after the heap of this JVM ran short (look for an OutOfMemoryError)");
    }
    return text.append("; restart the process, and keep its data directory").toString();
  }

  @Override
  public synchronized void close() {
    closed = true;
    notifyAll();
  }
}
