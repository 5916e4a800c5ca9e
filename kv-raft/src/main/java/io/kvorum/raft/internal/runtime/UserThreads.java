// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/*
 * Implementation notes. While tasks are queued the pool is polled every few milliseconds. The pool
 * is held up when its threads have taken less than one task each since the last poll, although some
 * tasks that were queued then still wait. Threads that compute are no reason for more of them, so
 * only a bounded number may be runnable. A thread that waits in a native call counts as runnable
 * too, so the bound is far above the number of processors.
 *
 * Idle threads take their tasks in turn, so a few tasks a second would keep hundreds of them.
 * Surplus threads end as soon as nothing is queued.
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
public final class UserThreads extends ThreadPoolExecutor {

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final int MAX_RUNNABLE = 64;
  private static final int IDLE_SECONDS = 10;

  private final int few;
  private final int most;
  private final Scheduler scheduler;
  private final Set<Thread> threads;
  private final AtomicBoolean watched = new AtomicBoolean();

  /**
   * @param name what the threads are called, with a number behind it
   * @param few how many there are at most while none is held up
   * @param most how many there are at most
   */
  public UserThreads(String name, int few, int most, Scheduler scheduler) {
    this(name, few, most, scheduler, ConcurrentHashMap.newKeySet());
  }

  private UserThreads(String name, int few, int most, Scheduler scheduler, Set<Thread> threads) {
    super(
        few,
        most,
        IDLE_SECONDS,
        TimeUnit.SECONDS,
        new LinkedBlockingDeque<>(),
        new NamedThreads(name, scheduler, threads));
    this.few = few;
    this.most = most;
    this.scheduler = scheduler;
    this.threads = threads;
    allowCoreThreadTimeOut(true);
  }

  /** Whether this is called by one of these threads. */
  public boolean isOwn() {
    return threads.contains(Thread.currentThread());
  }

  /* A task is queued first, so it is not lost if no thread can start now. */
  @Override
  public void execute(Runnable task) {
    boolean isQueued = !isShutdown() && getQueue().add(task);
    if (!isQueued || (isShutdown() && remove(task))) {
      throw new RejectedExecutionException("the callback threads have been shut down");
    }
    startThreads(1);
    if (!watched.get() && !getQueue().isEmpty()) {
      watch();
    }
  }

  /**
   * Queues tasks in one step, so that the threads are woken once for all of them.
   *
   * @return the tasks that are not run, because the pool has ended
   */
  List<Runnable> executeAll(List<Runnable> tasks) {
    List<Runnable> first = tasks.subList(0, tasks.size() - 1);
    Runnable last = tasks.get(first.size());
    startThreads(few);
    getQueue().addAll(first);
    try {
      execute(last); // it finds out whether the pool has ended
      return List.of();
    } catch (RejectedExecutionException e) {
      return Stream.concat(first.stream().filter(this::remove), Stream.of(last)).toList();
    }
  }

  /** Ends the pool without the timer's help: each task that is still queued gets a thread. */
  void end() {
    grow(most);
    shutdown();
  }

  /* Up to the few that need no reason. */
  private void startThreads(int count) {
    try {
      for (int left = count; left > 0; left--) {
        if (!prestartCoreThread()) {
          return;
        }
      }
    } catch (OutOfMemoryError e) {
      // The process may have no more threads. The next poll tries again.
    }
  }

  private void watch() {
    if (watched.compareAndSet(false, true)) {
      pollAfter(getTaskCount());
    }
  }

  /**
   * @param submitted all tasks up to now
   */
  private void pollAfter(long submitted) {
    long taken = submitted - getQueue().size();
    scheduler.later(POLL_NANOS, () -> poll(submitted, taken));
  }

  private void poll(long submittedBefore, long takenBefore) {
    if (getQueue().isEmpty()) {
      shrink();
      watched.set(false);
      if (!getQueue().isEmpty()) {
        watch();
      }
      return;
    }
    startThreads(1);
    long submitted = getTaskCount();
    long taken = submitted - getQueue().size();
    int size = getPoolSize();
    if (taken < submittedBefore && taken - takenBefore < size && runnable() < MAX_RUNNABLE) {
      grow(Math.min(most, size + Math.max(1, size / 2)));
    }
    pollAfter(submitted);
  }

  private long runnable() {
    return threads.stream().filter(t -> t.getState() == Thread.State.RUNNABLE).count();
  }

  /* Raising the core starts threads for what is queued; lowering it again lets idle ones end. */
  private void grow(int size) {
    try {
      setMaximumPoolSize(most);
      setCorePoolSize(size);
    } catch (OutOfMemoryError e) {
      // The process may have no more threads. The existing threads go on.
    } finally {
      setCorePoolSize(few);
    }
  }

  /* Idle threads above the maximum end; grow() raises it again. */
  private void shrink() {
    int enough = Math.max(few, 2 * getActiveCount());
    if (getPoolSize() > enough) {
      setMaximumPoolSize(enough);
    }
  }

  private record NamedThreads(String name, Scheduler scheduler, Set<Thread> threads)
      implements ThreadFactory {

    @Override
    public Thread newThread(Runnable work) {
      Thread thread =
          scheduler.thread(
              name,
              () -> {
                threads.add(Thread.currentThread());
                try {
                  work.run();
                } finally {
                  threads.remove(Thread.currentThread());
                }
              });
      return thread;
    }
  }
}
