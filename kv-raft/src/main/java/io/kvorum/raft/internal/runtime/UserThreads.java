// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import io.kvorum.api.internal.call.ThreadPool;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. While tasks are queued the pool is polled every few milliseconds. The pool
 * is held up when its threads have taken less than one task each since the last poll, although some
 * tasks that were queued then still wait. Threads that compute are no reason for more of them, so
 * only a bounded number may be runnable. A thread that waits in a native call counts as runnable
 * too, so the bound is far above the number of processors.
 *
 * A pool of cached threads would start a thread for each task of a burst, a pool of a fixed size is
 * dead as soon as each of its threads waits for a task that is still in the queue.
 */

/**
 * The threads on which code of users runs: the dependents of the futures of asynchronous calls, the
 * bodies of asynchronous transactions, the subscribers of watches. A few threads serve all this
 * code while it is quick. When the code waits or is slow, more threads are started, up to a bound;
 * they end when they are idle. A node's {@linkplain Scheduler#worker(Runnable) background work} has
 * such a pool of its own.
 */
public final class UserThreads extends ThreadPool {

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final int MAX_RUNNABLE = 64;

  private final int most;
  private final Scheduler scheduler;
  private final AtomicBoolean watched = new AtomicBoolean();

  /**
   * @param name what the threads are called, with a number behind it
   * @param few how many there are at most while none is held up
   * @param most how many there are at most
   */
  public UserThreads(String name, int few, int most, Scheduler scheduler) {
    this(work -> scheduler.thread(name, work), few, most, scheduler);
  }

  UserThreads(ThreadFactory factory, int few, int most, Scheduler scheduler) {
    super(few, factory);
    this.most = most;
    this.scheduler = scheduler;
  }

  @Override
  public void execute(Runnable task) {
    super.execute(task);
    watch();
  }

  @Override
  public void executeAll(List<Runnable> tasks) {
    super.executeAll(tasks);
    watch();
  }

  @Override
  protected @Nullable Thread start(Runnable work) {
    try {
      return super.start(work);
    } catch (OutOfMemoryError e) {
      return null; // the process may have no more threads; the next poll tries again
    }
  }

  /** Ends the pool without the timer's help: each task that is still queued gets a thread. */
  void end() {
    shutdown();
    grow(most);
  }

  private void watch() {
    if (!watched.get()) {
      Load now = load();
      if (now.queued() > 0 && watched.compareAndSet(false, true)) {
        scheduler.later(POLL_NANOS, () -> poll(now));
      }
    }
  }

  private void poll(Load before) {
    try {
      Load now = load();
      int size = now.threads();
      long taken = now.taken() - before.taken();
      if (size == 0 || (taken < Math.min(before.queued(), size) && runnable() < MAX_RUNNABLE)) {
        grow(Math.min(most, size + Math.max(1, size / 2)));
      }
    } finally {
      watched.set(false);
      watch();
    }
  }

  private long runnable() {
    return threads().stream().filter(t -> t.getState() == Thread.State.RUNNABLE).count();
  }
}
