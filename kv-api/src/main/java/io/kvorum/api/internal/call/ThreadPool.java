// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. Unlike the JDK's pools and timers, this pool has only a ShortLock, whose
 * holder never waits.
 *
 * The idle threads are a stack, so a light load keeps few of them alive. One of them, the keeper,
 * sleeps until the first alarm. A thread is woken outside the lock, which it needs next.
 */

/**
 * The library's pool of threads, and its timer. Adding or cancelling a task needs no free carrier,
 * so the caller may hold a {@link ShortLock}. Threads start on demand, and end when they are idle.
 * Thread-safe.
 */
public class ThreadPool extends AbstractExecutorService {

  /** The size of a pool in which no task waits for another. */
  public static final int UNBOUNDED = Integer.MAX_VALUE;

  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The threads and tasks of a moment. {@code taken} counts all tasks that have left the queue. */
  public record Load(int threads, int busy, int queued, long taken) {}

  private final ShortLock lock = new ShortLock();
  private final int size;
  private final ThreadFactory factory;
  private final CountDownLatch terminated = new CountDownLatch(1);

  // guarded by lock
  private final Deque<Runnable> queue = new ArrayDeque<>();
  private final TreeSet<Alarm> alarms = new TreeSet<>();
  private final Set<Thread> threads = new HashSet<>();
  private final Deque<Thread> idle = new ArrayDeque<>();
  private @Nullable Thread keeper;
  private long scheduled;
  private long taken;
  private boolean isShutdown;

  /** A pool of up to {@code size} threads, unless it is told to {@link #grow}. */
  public ThreadPool(int size, ThreadFactory factory) {
    this.size = size;
    this.factory = factory;
  }

  /** If this throws, for example because no thread can start, the task does not run. */
  @Override
  public void execute(Runnable task) {
    Thread woken;
    try (var _ = lock.hold()) {
      woken = add(task);
    }
    LockSupport.unpark(woken);
  }

  /** Queues tasks in one step, so that a thread that is woken finds them all. */
  public void executeAll(List<Runnable> tasks) {
    List<@Nullable Thread> woken = new ArrayList<>(tasks.size());
    try (var _ = lock.hold()) {
      tasks.forEach(task -> woken.add(add(task)));
    }
    woken.forEach(LockSupport::unpark);
  }

  private @Nullable Thread add(Runnable task) {
    refuseIfShutdown();
    if (idle.isEmpty()) {
      startThread(size);
    }
    queue.add(task);
    return idle.poll();
  }

  /**
   * Runs a task once the time has passed, unless the result is cancelled or the pool is shut down
   * before. Tasks that are due at the same time begin in the order of these calls.
   */
  public Future<?> schedule(Runnable task, long nanos) {
    Alarm alarm;
    Thread woken = null;
    try (var _ = lock.hold()) {
      refuseIfShutdown();
      startThread(size);
      long bounded = Math.min(Math.max(nanos, 0), Long.MAX_VALUE / 2);
      alarm = new Alarm(task, System.nanoTime() + bounded, scheduled++);
      alarms.add(alarm);
      if (alarm.equals(alarms.first())) {
        keeper = null;
        woken = idle.poll();
      }
    }
    LockSupport.unpark(woken);
    return alarm;
  }

  private void refuseIfShutdown() {
    if (isShutdown) {
      throw new RejectedExecutionException("the threads have been shut down");
    }
  }

  /** Starts a thread for each queued task, up to this number of threads. */
  public void grow(int most) {
    try (var _ = lock.hold()) {
      for (int left = Math.min(queue.size(), most - threads.size()); left > 0; left--) {
        startThread(most);
      }
    }
  }

  private void startThread(int most) {
    Thread started = threads.size() < most ? start(this::work) : null;
    if (started != null) {
      threads.add(started);
    }
  }

  /** Starts a thread. A subclass may return null instead, and {@link #grow} later. */
  protected @Nullable Thread start(Runnable work) {
    Thread thread = factory.newThread(work);
    thread.start();
    return thread;
  }

  /* A task that throws ends its thread, which reports that. */
  private void work() {
    try {
      while (runNext()) {}
    } finally {
      try (var _ = lock.hold()) {
        if (leave() && !(queue.isEmpty() && alarms.isEmpty())) {
          startThread(threads.size() + 1);
        }
        noteTermination();
      }
    }
  }

  /* A method of its own, so that an idle thread refers to no task. */
  private boolean runNext() {
    Thread self = Thread.currentThread();
    long idleUntil = System.nanoTime() + IDLE_NANOS;
    for (boolean hasSlept = false; ; hasSlept = true) {
      Runnable task;
      Thread nextKeeper = null;
      long sleep = IDLE_NANOS;
      try (var _ = lock.hold()) {
        var _ = Thread.interrupted(); // it was meant for the last task
        if (hasSlept) {
          idle.remove(self);
          keeper = self.equals(keeper) ? null : keeper;
        }
        long now = System.nanoTime();
        task = take(now);
        boolean needsKeeper = keeper == null && !alarms.isEmpty();
        if (task != null) {
          nextKeeper = needsKeeper ? idle.poll() : null;
        } else if (alarms.isEmpty() && (isShutdown || now - idleUntil >= 0 || hasSurplus())) {
          return !leave();
        } else {
          idle.push(self);
          if (needsKeeper) {
            keeper = self;
            sleep = Math.min(sleep, alarms.first().due - now); // it may be cancelled
          }
        }
      }
      if (task != null) {
        LockSupport.unpark(nextKeeper);
        task.run();
        return true;
      }
      LockSupport.parkNanos(this, sleep);
    }
  }

  private @Nullable Runnable take(long now) {
    if (!alarms.isEmpty() && alarms.first().due - now <= 0) {
      return alarms.pollFirst();
    }
    taken += queue.isEmpty() ? 0 : 1;
    return queue.poll();
  }

  private boolean hasSurplus() {
    return idle.size() >= Math.max(size, threads.size() / 2);
  }

  private boolean leave() {
    return threads.remove(Thread.currentThread());
  }

  private void noteTermination() {
    if (isShutdown && threads.isEmpty()) {
      terminated.countDown();
    }
  }

  /** What the pool is doing now. */
  public Load load() {
    try (var _ = lock.hold()) {
      return new Load(threads.size(), threads.size() - idle.size(), queue.size(), taken);
    }
  }

  /** The threads that the pool has now. */
  public List<Thread> threads() {
    try (var _ = lock.hold()) {
      return List.copyOf(threads);
    }
  }

  /** Whether the calling thread is one of the pool's. */
  public boolean isOwn() {
    try (var _ = lock.hold()) {
      return threads.contains(Thread.currentThread());
    }
  }

  /** The tasks that are queued or due still run. */
  @Override
  public void shutdown() {
    try (var _ = lock.hold()) {
      isShutdown = true;
      long now = System.nanoTime();
      alarms.removeIf(alarm -> alarm.due - now > 0);
      idle.forEach(LockSupport::unpark);
      noteTermination();
    }
  }

  @Override
  public List<Runnable> shutdownNow() {
    try (var _ = lock.hold()) {
      shutdown();
      List<Runnable> dropped = List.copyOf(queue);
      queue.clear();
      alarms.clear();
      threads.forEach(Thread::interrupt);
      return dropped;
    }
  }

  @Override
  public boolean isShutdown() {
    try (var _ = lock.hold()) {
      return isShutdown;
    }
  }

  @Override
  public boolean isTerminated() {
    return terminated.getCount() == 0;
  }

  @Override
  public boolean awaitTermination(long time, TimeUnit unit) throws InterruptedException {
    return isTerminated() || terminated.await(time, unit);
  }

  private final class Alarm extends FutureTask<@Nullable Void> implements Comparable<Alarm> {
    final long due;
    private final long number;

    Alarm(Runnable task, long due, long number) {
      super(task, null);
      this.due = due;
      this.number = number;
    }

    @Override
    public int compareTo(Alarm other) {
      return Long.signum(due == other.due ? number - other.number : due - other.due);
    }

    @Override
    protected void done() {
      if (isCancelled()) {
        try (var _ = lock.hold()) {
          alarms.remove(this);
        }
      }
    }

    /* No caller looks at the future. */
    @Override
    protected void setException(Throwable failure) {
      super.setException(failure);
      Thread thread = Thread.currentThread();
      thread.getUncaughtExceptionHandler().uncaughtException(thread, failure);
    }
  }
}
