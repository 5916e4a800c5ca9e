// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.OpenStores;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.WrappedStore;
import io.kvorum.api.internal.call.Backoff;
import io.kvorum.api.internal.call.Daemons;
import io.kvorum.api.internal.call.Mutex;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.records.internal.queue.QueueStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads that run the jobs of a queue in this process, see {@link WorkQueue#work}. They
 * outlast outages of the store, and keep the JVM alive until they or their store are closed. Close
 * them before the node or client, because otherwise the running jobs cannot complete, and will run
 * again. Thread-safe.
 *
 * <p>On your own wrapper of the store, the threads end when the node behind it is closed, and start
 * again when the wrapper leads to an open node. A new call of {@link WorkQueue#work} for that queue
 * on that wrapper takes the place of such workers, and stops them for good. While no node or client
 * is open in this JVM, such workers have no thread, unless their wrapper throws when it is called.
 */
public final class Workers implements AutoCloseable {

  static final Duration DEFAULT_GRACE = Duration.ofSeconds(30);

  private static final Logger LOG = LoggerFactory.getLogger(Workers.class);
  private static final Backoff POLLS = Backoff.ofMillis(50, 1_000);

  /** The workers that have outlived a node, until they are stopped. */
  private static final Set<Workers> REPLACEABLE = ConcurrentHashMap.newKeySet();

  // Immutable after construction.
  private final QueueStore queue;
  private final Object owner;
  private final int count;
  private final WorkerThreads.Runner runner;
  private final ClassLoader loader;
  private final CountDownLatch stopped = new CountDownLatch(1); // counted down under the lock
  private final Mutex lock = new Mutex();
  private final Runnable onNextOpen = this::pollAgain;

  /** The current threads are last. Earlier ones stay while their handlers hang. Guarded by lock. */
  private final List<WorkerThreads> generations = new ArrayList<>();

  private boolean awaitsNode; // guarded by lock

  private Workers(QueueStore queue, int count, WorkerThreads.Runner runner) {
    this.queue = queue;
    this.count = count;
    this.runner = runner;
    this.loader = Daemons.taskLoader(StoreInternals.of(queue.kv).classLoader());
    owner = StoreInternals.of(queue.kv).owner();
  }

  @SuppressWarnings("ReferenceEquality") // a wrapper may forward equals
  static Workers start(QueueStore queue, int count, WorkerThreads.Runner runner) {
    Workers workers = new Workers(queue, count, runner);
    for (Workers earlier : REPLACEABLE) {
      if (earlier.owner == workers.owner && earlier.queue.name.equals(queue.name)) {
        earlier.stop(DEFAULT_GRACE);
      }
    }
    workers.startThreads();
    return workers;
  }

  /**
   * Returns why the workers cannot use the store or the queue at the moment; empty if they can.
   * They keep trying. The failures of handlers are not reported here, unless so many {@linkplain
   * #lostThreads threads are lost} that they are no longer replaced.
   */
  public Optional<Throwable> failure() {
    try (var held = lock.hold()) {
      return awaitsNode
          ? Optional.of(
              new UnavailableException(
                  "queue " + queue.name + ": the node or client behind its store is closed", null))
          : current().failure();
    }
  }

  /**
   * Returns the number of handlers that still run a second after their attempt was interrupted. Up
   * to 256 of their threads are replaced, so that other jobs go on.
   *
   * @since 0.6
   */
  public int lostThreads() {
    StackReserve.check();
    try (var held = lock.hold()) {
      return generations.stream().mapToInt(WorkerThreads::lostThreads).sum();
    }
  }

  /**
   * Begins a {@link #close(Duration)}, and returns at once. No further job starts. To give several
   * workers one shared grace period, stop them all and then close each: a later call never extends
   * the period.
   *
   * @param grace from zero to a day
   * @since 0.6
   */
  public void stop(Duration grace) {
    StackReserve.check();
    Preconditions.between(grace, Duration.ZERO, Duration.ofDays(1), "grace");
    try (var held = lock.hold()) {
      stopped.countDown();
      awaitsNode = false;
      REPLACEABLE.remove(this);
      OpenStores.cancel(onNextOpen);
      current().stop(grace);
    }
  }

  /** As {@link #close(Duration)}, with 30 seconds. */
  @Override
  public void close() {
    close(DEFAULT_GRACE);
  }

  /**
   * Starts no further job, and waits for the running jobs. Jobs that have not finished in time are
   * interrupted, fenced and given back, which does not count as an attempt. After the grace period,
   * the call waits only while the store has answered in the last three seconds. The workers then
   * try a few more times in the background; if they fail, the jobs return when the lease ends.
   *
   * <p>In a handler or an interrupted thread, the call begins the stop and returns at once.
   *
   * @param grace from zero to a day
   */
  public void close(Duration grace) {
    stop(grace);
    current().awaitEnd();
  }

  private WorkerThreads current() {
    try (var held = lock.hold()) {
      return generations.get(generations.size() - 1);
    }
  }

  private void startThreads() {
    try (var held = lock.hold()) {
      if (stopped.getCount() > 0) {
        WorkerThreads next = WorkerThreads.start(queue, count, runner, loader, this::onNodeEnd);
        generations.removeIf(earlier -> !earlier.runsHandlers());
        generations.add(next);
        awaitsNode = false;
      }
    }
  }

  private void onNodeEnd() {
    if (StoreInternals.of(queue.kv).isClosedForGood()) {
      return; // only a wrapper can lead to another node
    }
    try (var held = lock.hold()) {
      if (stopped.getCount() > 0) {
        startPolling();
        awaitsNode = true;
        REPLACEABLE.add(this);
      }
    }
  }

  private void startPolling() {
    Daemons.thread("kvorum-resume-" + queue.name, loader, this::resumeWithNextNode).start();
  }

  /* In the thread that opens a node or client, whose start must not fail for these workers. */
  private void pollAgain() {
    try {
      startPolling();
    } catch (OutOfMemoryError noThread) {
      LOG.warn("queue {}: the workers cannot start again; call work() anew", queue.name, noThread);
    }
  }

  /* Under the lock, so that stopped workers are never left waiting. */
  private boolean waitsWithoutThread() {
    try (var held = lock.hold()) {
      return stopped.getCount() > 0 && OpenStores.deferIfNoneIsOpen(onNextOpen);
    }
  }

  /*
   * A wrapper does not report that it has changed its node, so it is asked. It is asked once more
   * after the last node has closed, because it may open one on demand. That may fail, so only a
   * wrapper that has led to a closed node is left alone.
   */
  private void resumeWithNextNode() {
    int polls = 0;
    boolean hasAnsweredLast = false;
    while (!(hasAnsweredLast && waitsWithoutThread()) && !stopsWithin(POLLS.nanos(polls++))) {
      boolean isNoneOpen = OpenStores.isNoneOpen();
      StoreInternals node = current().hasEnded() ? nodeBehindWrapper() : null;
      hasAnsweredLast = isNoneOpen && node != null;
      if (node != null && !node.isClosedForGood()) {
        try {
          startThreads();
          return;
        } catch (OutOfMemoryError noThread) {
          LOG.warn("queue {}: the workers cannot start, and will try again", queue.name, noThread);
        }
      }
    }
  }

  private @Nullable StoreInternals nodeBehindWrapper() {
    StoreInternals target = StoreInternals.of(queue.kv).target();
    return target instanceof WrappedStore ? null : target;
  }

  private boolean stopsWithin(long nanos) {
    try {
      return stopped.await(nanos, TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      return false; // only close stops the workers
    }
  }
}
