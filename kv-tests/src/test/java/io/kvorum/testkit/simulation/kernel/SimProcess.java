// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Threads and tasks that share clocks and pause together. A thread belongs to the process of the
 * thread that has started it. Two processes cannot compare their values of {@code nanoTime}, so
 * call a node only from its own process.
 */
public final class SimProcess {

  /** The wall clock when a seed begins: 2027-01-01, 00:00 UTC. */
  static final long EPOCH_MILLIS = 1_798_761_600_000L;

  final int number;
  final Random random;
  final StaticPools staticPools = new StaticPools();
  final Deque<Alarm> heldTasks = new ArrayDeque<>();
  final List<SimThread> heldThreads = new ArrayList<>();
  final List<Alarm> heldAlarms = new ArrayList<>();
  boolean isSuspended;
  boolean isPaused;
  long stalledNanos;
  Function<Integer, @Nullable DiskFailure> fileErrors = site -> null;

  private final Dispatcher dispatcher;
  private final String name;
  private final long nanoOrigin;
  private long wallShiftMillis;
  private int slowPerMille;
  private long pauseBegan;
  private long pausedNanos;
  private long suspendBegan;
  private long suspendedNanos;

  SimProcess(Dispatcher dispatcher, String name, int number, Random random) {
    this.dispatcher = dispatcher;
    this.name = name;
    this.number = number;
    this.random = random;
    this.nanoOrigin = random.nextLong() >> 8;
  }

  /** The process of the calling thread or task. */
  public static SimProcess current() {
    return Kernel.current().dispatcher.running.process;
  }

  public String name() {
    return name;
  }

  /** Runs work in a new thread of this process. Its exception only completes the future. */
  public <T extends @Nullable Object> CompletableFuture<T> spawn(String name, Callable<T> work) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Runnable body =
        () -> {
          try {
            result.complete(work.call());
          } catch (Throwable e) {
            result.completeExceptionally(e);
          }
        };
    Thread thread = new Thread(body, name);
    thread.setDaemon(true);
    dispatcher.start(thread, this);
    return result;
  }

  /**
   * Runs a task in this process once the time has passed. Tasks that are due together begin in the
   * order of these calls. A task is not preempted; while it blocks, other tasks and threads run. A
   * task that throws fails the seed.
   *
   * @return good for cancelling, but not for waiting
   */
  public Future<?> after(long nanos, Runnable task) {
    return dispatcher.schedule(this, nanos, task, false);
  }

  /** As {@link #after}, for a task that is never cancelled. */
  public void later(long nanos, Runnable task) {
    var _ = after(nanos, task);
  }

  /** Runs work that may block and be preempted, as {@link #spawn} does, but on a reused thread. */
  public void execute(Runnable work) {
    var _ = dispatcher.schedule(this, 0, work, true);
  }

  /** Holds this process's threads and tasks back, while its clocks go on. */
  public void pause() {
    if (!isPaused) {
      pauseBegan = dispatcher.now;
    }
    isPaused = true;
  }

  /** As {@link #pause}, but its timers and monotonic clock stand still. Its wall clock goes on. */
  public void suspend() {
    pause();
    if (!isSuspended) {
      suspendBegan = dispatcher.now;
    }
    isSuspended = true;
  }

  public void resume() {
    suspendedNanos = suspendedNanos();
    isSuspended = false;
    pausedNanos += isPaused ? dispatcher.now - pauseBegan : 0;
    isPaused = false;
    dispatcher.resume(this);
  }

  public boolean isPaused() {
    return isPaused;
  }

  /** The sum of the pauses that have ended. */
  public long pausedNanos() {
    return pausedNanos;
  }

  /** The sum of its threads' {@link Stalls}. */
  public long stalledNanos() {
    return stalledNanos;
  }

  /** Sets what the product gets when it changes a file, by the call site; null for no error. */
  public void failFiles(Function<Integer, @Nullable DiskFailure> errors) {
    fileErrors = errors;
  }

  /** Sets the wall clock forward, or back. Shifts add up. */
  public void shiftWallClock(long millis) {
    wallShiftMillis += millis;
  }

  /** Has the monotonic clock run slower. To be called before it is read. Timers keep true time. */
  public void slowClockBy(int perMille) {
    slowPerMille = perMille;
  }

  /** A scheduler on this process's tasks, clocks and randomness. Its tasks can be preempted. */
  public Scheduler scheduler(String node) {
    return new Scheduler(
        node,
        new ProcessTicker(),
        (task, nanos) -> dispatcher.schedule(this, nanos, task, true),
        random);
  }

  /** The true time since the seed began, without this process's suspends. */
  public long awakeNanos() {
    return dispatcher.now - suspendedNanos();
  }

  /** The sum of its suspends, up to now. */
  public long suspendedNanos() {
    return suspendedNanos + (isSuspended ? dispatcher.now - suspendBegan : 0);
  }

  long nanoTime() {
    long elapsed = dispatcher.readClock() - suspendedNanos();
    return nanoOrigin + elapsed - elapsed * slowPerMille / 1_000;
  }

  long epochMillis() {
    return EPOCH_MILLIS + wallShiftMillis + dispatcher.readClock() / 1_000_000;
  }

  /** Runs a task after the time, unless the future has completed. */
  <T extends @Nullable Object> CompletableFuture<T> unlessDone(
      CompletableFuture<T> future, long nanos, Runnable task) {
    if (!future.isDone()) {
      Alarm alarm = dispatcher.schedule(this, nanos, task, true);
      CompletableFuture<T> _ = future.whenComplete((value, error) -> alarm.cancel(false));
    }
    return future;
  }

  @Override
  public String toString() {
    return name;
  }

  private final class ProcessTicker implements Ticker {

    @Override
    public long nanos() {
      return nanoTime();
    }

    @Override
    public long epochMillis() {
      return SimProcess.this.epochMillis();
    }

    @Override
    public <T> CompletableFuture<T> orTimeout(
        CompletableFuture<T> future, long time, TimeUnit unit) {
      return unlessDone(
          future, unit.toNanos(time), () -> future.completeExceptionally(new TimeoutException()));
    }

    @Override
    public <T extends @Nullable Object> CompletableFuture<T> completeOnTimeout(
        CompletableFuture<T> future, T value, long time, TimeUnit unit) {
      return unlessDone(future, unit.toNanos(time), () -> future.complete(value));
    }

    @Override
    public void park(long nanos) {
      LockSupport.parkNanos(nanos);
    }
  }
}
