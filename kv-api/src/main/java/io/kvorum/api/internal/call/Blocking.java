// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Lock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The library's only way to wait for a future. A wait behaves the same in every thread.
 *
 * <p>In a thread of a {@link ForkJoinPool}, the waits of {@link CompletableFuture} do two things
 * that a caller does not expect. They run other tasks of the pool on the caller's stack, inside its
 * monitors and its transaction. And they throw {@link RejectedExecutionException} when the pool has
 * no spare thread left, although the request goes on. These waits do neither. They still ask the
 * pool for a spare thread, because the task that ends the wait may be queued there.
 */
public final class Blocking {

  /** A wait for something other than a future, such as a queue, a latch or a monitor. */
  @FunctionalInterface
  public interface Wait<T extends @Nullable Object> {
    T await() throws InterruptedException;
  }

  /** A {@link Wait} without a result. */
  @FunctionalInterface
  public interface Pause {
    void await() throws InterruptedException;
  }

  /** A wait with a limit, which tells whether the awaited thing has happened. */
  @FunctionalInterface
  public interface TimedWait {
    boolean await(long nanos) throws InterruptedException;
  }

  private static final long CLOSE_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private static final long LOCK_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private Blocking() {}

  /** As {@link CompletableFuture#join}. */
  public static <T extends @Nullable Object> T join(CompletableFuture<T> future) {
    if (wouldRunOtherTasks(future)) {
      awaitUninterruptibly(future, false);
    }
    return future.join();
  }

  /** As {@link CompletableFuture#get()}. */
  public static <T extends @Nullable Object> T get(CompletableFuture<T> future)
      throws InterruptedException, ExecutionException {
    if (wouldRunOtherTasks(future)) {
      await(future, false);
    }
    return future.get();
  }

  /** As {@link Future#get(long, TimeUnit)}. */
  public static <T extends @Nullable Object> T get(Future<T> future, long time, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    if (future instanceof CompletableFuture<T> pending && wouldRunOtherTasks(pending)) {
      await(pending, false, time, unit);
    }
    return future.get(time, unit);
  }

  /** Waits up to the given time, and returns whether the future is done, however it has ended. */
  public static boolean isDoneWithin(Future<?> future, long nanos) throws InterruptedException {
    try {
      var _ = get(future, nanos, TimeUnit.NANOSECONDS);
    } catch (ExecutionException | TimeoutException | CancellationException e) {
      // isDone tells
    }
    return future.isDone();
  }

  /** Waits up to the given time for the end of a thread, and returns whether it has ended. */
  public static boolean join(Thread thread, long nanos) throws InterruptedException {
    during(() -> TimeUnit.NANOSECONDS.timedJoin(thread, nanos));
    return !thread.isAlive();
  }

  /**
   * Begins the wait again after each interrupt, and sets the thread's flag at the end. A wait with
   * a limit computes the rest of its time.
   */
  public static <T extends @Nullable Object> T despiteInterrupts(Wait<T> wait) {
    boolean isInterrupted = false;
    try {
      while (true) {
        try {
          return wait.await();
        } catch (InterruptedException e) {
          isInterrupted = true;
        }
      }
    } finally {
      if (isInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /**
   * Runs a wait for up to the given time, and returns its result. It gives up soon after the node
   * or other owner, without which it cannot succeed, has closed.
   */
  public static boolean unlessClosed(BooleanSupplier isClosed, long nanos, TimedWait wait)
      throws InterruptedException {
    for (long left = nanos; left > 0 && !isClosed.getAsBoolean(); left -= CLOSE_POLL_NANOS) {
      if (wait.await(Math.min(left, CLOSE_POLL_NANOS))) {
        return true;
      }
    }
    return wait.await(0);
  }

  /**
   * Takes a lock that callers share with a node's threads, and that is held too long for a {@link
   * ShortLock}. A virtual thread polls, so that no thread queues behind it.
   */
  public static void lock(Lock lock) {
    if (!Thread.currentThread().isVirtual()) {
      lock.lock();
      return;
    }
    boolean _ =
        despiteInterrupts(() -> {
          while (!lock.tryLock(0, TimeUnit.NANOSECONDS)) { // this form yields to waiting writers
            TimeUnit.NANOSECONDS.sleep(LOCK_POLL_NANOS);
          }
          return true;
        });
  }

  /** Sleeps for the given time, or {@linkplain #unlessClosed until the close}. */
  public static void sleep(long nanos, BooleanSupplier isClosed) throws InterruptedException {
    boolean _ =
        unlessClosed(
            isClosed,
            nanos,
            part -> {
              TimeUnit.NANOSECONDS.sleep(part);
              return false;
            });
  }

  /** Runs the wait once. A pool gets a spare thread meanwhile, if it has one to give. */
  public static <T extends @Nullable Object> T on(Wait<T> wait) throws InterruptedException {
    return isInPool() ? inPool(wait, wait) : wait.await();
  }

  private static <T extends @Nullable Object> T inPool(Wait<T> wait, Wait<T> withoutSpare)
      throws InterruptedException {
    Blocker<T> blocker = new Blocker<>(wait);
    try {
      ForkJoinPool.managedBlock(blocker);
    } catch (RejectedExecutionException | InterruptedException | OutOfMemoryError e) {
      if (blocker.hasBegun) {
        throw e;
      }
      // The pool is at its limit, is stopping, or cannot start a thread.
      return withoutSpare.await();
    }
    return blocker.result;
  }

  /** As {@link #on}. */
  public static void during(Pause pause) throws InterruptedException {
    on(() -> {
      pause.await();
      return true;
    });
  }

  static boolean isInPool() {
    return Thread.currentThread() instanceof ForkJoinWorkerThread;
  }

  private static boolean wouldRunOtherTasks(CompletableFuture<?> future) {
    return isInPool() && !(future instanceof ManagedFuture) && !future.isDone();
  }

  /*
   * These three are for a pool's thread. With needsSpare, they return at once if the pool refuses a
   * spare thread.
   */

  static void awaitUninterruptibly(CompletableFuture<?> future, boolean needsSpare) {
    boolean _ = despiteInterrupts(() -> timesOut(future, needsSpare, Long.MAX_VALUE));
  }

  static void await(CompletableFuture<?> future, boolean needsSpare) throws InterruptedException {
    boolean _ = timesOut(future, needsSpare, Long.MAX_VALUE);
  }

  static void await(CompletableFuture<?> future, boolean needsSpare, long time, TimeUnit unit)
      throws InterruptedException, TimeoutException {
    if (timesOut(future, needsSpare, unit.toNanos(time)) && !future.isDone()) {
      throw new TimeoutException();
    }
  }

  /* anyOf removes its dependent from the future when the wait ends, so polling leaks nothing. */
  private static boolean timesOut(CompletableFuture<?> future, boolean needsSpare, long nanos)
      throws InterruptedException {
    CountDownLatch done = new CountDownLatch(1);
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    var _ = CompletableFuture.anyOf(future, ended).whenComplete((value, error) -> done.countDown());
    Wait<Boolean> wait = () -> !done.await(nanos, TimeUnit.NANOSECONDS);
    try {
      return inPool(wait, needsSpare ? () -> false : wait);
    } catch (InterruptedException e) {
      if (!future.isDone()) {
        throw e;
      }
      Thread.currentThread().interrupt(); // as in the JDK, a result wins over an interrupt
      return false;
    } finally {
      ended.complete(true);
    }
  }

  private static final class Blocker<T extends @Nullable Object>
      implements ForkJoinPool.ManagedBlocker {

    private final Wait<T> wait;
    boolean hasBegun;

    @SuppressWarnings("NullAway.Init") // read only after block() has returned
    T result;

    Blocker(Wait<T> wait) {
      this.wait = wait;
    }

    @Override
    public boolean block() throws InterruptedException {
      hasBegun = true;
      result = wait.await();
      return true;
    }

    @Override
    public boolean isReleasable() {
      return false;
    }
  }
}
