// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import io.kvorum.api.StoreFailedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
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
 *       thread of the process, each replica must pass a self-test, or the node stops. Some
 *       collectors give the same sign without an error, so a replica's test waits while the replica
 *       has an excuse.
 *   <li>A node whose timers stand still is not ready. That alone does not stop it, because the
 *       timers may be waiting for a disk.
 * </ol>
 *
 * <p>The watchdog has its own thread, because the timer may be the victim, and a new thread may not
 * start. It needs no memory to take note of an error, and repeats a step that fails.
 */
public final class Watchdog implements AutoCloseable {

  /** For a self-test. Counted in rounds, so a pause of the process uses up only one of them. */
  static final int TEST_ROUNDS = 20;

  static final int SILENT_ROUNDS = 10;

  private static final int ROUNDS_PER_ATTEMPT = 4;
  private static final Logger LOG = LoggerFactory.getLogger(Watchdog.class);

  /** A replica that can test itself. */
  public interface Part {
    /**
     * Whether a cause outside the process, such as a disk, a link or another node, may keep it from
     * serving.
     */
    CompletableFuture<Boolean> isExcused();

    /** Completes normally once it has shown that it serves. */
    CompletableFuture<?> selfTest();
  }

  /** The node that is watched. As a part, it stands for its first group. */
  public interface Subject extends Part {
    /** The replicas of its additional groups. */
    default List<? extends Part> additional() {
      return List.of();
    }

    /** Stops the node for good. Repeated in each round, because it may fail halfway. */
    void stop(StoreFailedException reason);
  }

  private final String node;
  private final Scheduler scheduler;
  private final BooleanSupplier heapRanOut;
  private final AtomicInteger silentRounds = new AtomicInteger(); // since the timer last ran

  // Written under the monitor.
  private volatile @Nullable Throwable failure;
  private volatile String failedThread = "";
  private volatile boolean closed;
  private boolean isDue;

  // Confined to the watchdog's thread.
  private long shortages;
  private final Map<Part, Trial> trials = new HashMap<>();
  private boolean isUntested;
  private @Nullable StoreFailedException reason;

  Watchdog(String node, Scheduler scheduler, BooleanSupplier heapRanOut) {
    this.node = node;
    this.scheduler = scheduler;
    this.heapRanOut = heapRanOut;
  }

  /** Starts the rounds; once. An earlier failure stops the node now. */
  public void start(Subject subject, Duration period) {
    scheduler.every(period.toNanos(), () -> silentRounds.set(0));
    scheduler.start("kvorum-" + node + "-watchdog", () -> run(subject, period.toMillis()));
  }

  /** Why the node is not ready; empty while its timers run. Never waits. */
  public Optional<String> unready() {
    return silentRounds.get() < SILENT_ROUNDS
        ? Optional.empty()
        : Optional.of(
            "the node's timers are blocked; check its disk, take a thread dump, and restart it");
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
    silentRounds.incrementAndGet();
    if (heapRanOut.getAsBoolean()) {
      shortages++;
      isUntested = true;
    }
    Throwable cause = failure;
    if (cause != null) {
      stop(subject, cause);
    } else if (isUntested) {
      test(subject);
    }
  }

  private void test(Subject subject) {
    List<Part> parts = new ArrayList<>(subject.additional());
    parts.add(subject);
    trials.keySet().retainAll(parts);
    boolean haveAllPassed = true;
    for (Part part : parts) {
      if (!trials.containsKey(part)) {
        trials.put(part, new Trial(part));
      }
      haveAllPassed &= trials.get(part).round();
    }
    if (haveAllPassed) {
      isUntested = false;
      trials.clear();
    }
  }

  private void stop(Subject subject, Throwable cause) {
    if (reason == null) {
      reason = new StoreFailedException(explain(cause), cause);
      LOG.error("{}: the node is stopping permanently because of a fatal error", node, reason);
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
    if (isUntested && !(cause instanceof OutOfMemoryError)) {
      text.append(", after the heap of this JVM ran short (look for an OutOfMemoryError)");
    }
    return text.append("; restart the process, and keep its data directory").toString();
  }

  @Override
  public synchronized void close() {
    closed = true;
    notifyAll();
  }

  /** The self-test of one part. The excuse of one part does not cover the others. */
  private final class Trial {
    private final Part part;
    private final AtomicLong survived = new AtomicLong(); // the last shortage with a passed test
    private final AtomicBoolean resetsRounds = new AtomicBoolean();
    private int rounds; // confined to the watchdog's thread

    Trial(Part part) {
      this.part = part;
    }

    /** Returns whether the part has passed since the last shortage. */
    boolean round() {
      long shortage = shortages;
      if (survived.get() >= shortage) {
        return true;
      }
      if (resetsRounds.getAndSet(false)) {
        rounds = 0;
      }
      if (rounds >= TEST_ROUNDS) {
        fail(new IllegalStateException("the node no longer serves reads or writes"));
      } else if (rounds++ % ROUNDS_PER_ATTEMPT == 0) {
        // Not on this thread: the test may wait for a lock that an error has left locked.
        scheduler.later(0, () -> attempt(shortage));
      }
      return false;
    }

    private void attempt(long shortage) {
      var _ =
          part.isExcused()
              .thenAccept(isExcused -> {
                if (isExcused) {
                  resetsRounds.set(true);
                } else { // not on the network's thread
                  scheduler.later(0, () -> run(shortage));
                }
              });
    }

    private void run(long shortage) {
      var _ =
          part.selfTest()
              .thenRun(() -> {
                resetsRounds.set(true);
                survived.accumulateAndGet(shortage, Math::max);
              });
    }
  }
}
