// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Backoff;
import io.kvorum.api.internal.call.CriticalPath;
import io.kvorum.api.internal.call.Daemons;
import io.kvorum.api.internal.call.ThreadPool;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.FastThreadLocalThread;
import org.jspecify.annotations.Nullable;

/**
 * The only source of time, timers, threads and randomness for a node or client, so that a
 * simulation can replace them all. Thread-safe.
 *
 * <p>A timer's task must not block. A task that throws is {@linkplain #report reported}. After
 * {@link #close()} no such task runs any more, so the owner first settles the calls that are under
 * way. The clock, its timeouts, new threads and random numbers still work then.
 */
public final class Scheduler implements Ticker, AutoCloseable {

  /** Runs tasks after a delay. */
  public interface Delays {

    /**
     * Runs a task once the time has passed, unless the result is cancelled.
     *
     * @throws RejectedExecutionException after the end
     */
    Future<?> schedule(Runnable task, long nanos);
  }

  /**
   * The clock, threads and randomness of this host, for the entry points. It is never closed: a
   * node or client runs its tasks on the result of {@link #open}.
   */
  public static final Scheduler SYSTEM =
      new Scheduler(
          "kvorum",
          Ticker.SYSTEM,
          Timeouts::schedule,
          () -> ThreadLocalRandom.current().nextLong(),
          UUID::randomUUID,
          TaskFailures.ALL,
          null,
          null,
          () -> {});

  private static final int THREADS = 2;

  private final String node;
  private final Ticker ticker;
  private final Delays delays;
  private final RandomGenerator random;
  private final Supplier<UUID> uuids;
  private final TaskFailures failures;
  private final @Nullable ClassLoader loader; // null: this scheduler belongs to no node
  private final UserThreads upkeep;
  private final UserThreads relay;
  private final boolean ownsPools;
  private final Runnable end;
  private final LeaderSignal leaderSignal;
  private volatile boolean closed;
  private volatile boolean stopping;

  /** On the clock and the randomness of a test or a simulation. */
  public Scheduler(String node, Ticker ticker, Delays delays, RandomGenerator random) {
    this(
        node,
        ticker,
        delays,
        random,
        () -> new UUID(random.nextLong(), random.nextLong()),
        new TaskFailures(ticker),
        null,
        null,
        () -> {});
  }

  private Scheduler(
      String node,
      Ticker ticker,
      Delays delays,
      RandomGenerator random,
      Supplier<UUID> uuids,
      TaskFailures failures,
      @Nullable ClassLoader loader,
      @Nullable Scheduler shared,
      Runnable end) {
    this.node = node;
    this.ticker = ticker;
    this.delays = delays;
    this.random = random;
    this.uuids = uuids;
    this.failures = failures;
    this.loader = loader;
    this.upkeep =
        shared != null
            ? shared.upkeep
            : new UserThreads("kvorum-" + node + "-upkeep", 1, CallThreads.MOST, this);
    this.relay =
        shared != null
            ? shared.relay
            : new UserThreads("kvorum-" + node + "-relay", 1, CallThreads.MOST, this);
    this.ownsPools = shared == null;
    this.end = end;
    this.leaderSignal = new LeaderSignal(this, shared == null ? null : shared.leaderSignal);
  }

  /**
   * The scheduler of a node or client, which closes it. {@link #SYSTEM} gives each one timer
   * threads of its own. All its threads get the {@linkplain #classLoader loader} of this call.
   */
  public Scheduler open(String owner) {
    TaskFailures own = new TaskFailures(ticker);
    ClassLoader starters = classLoader();
    if (this != SYSTEM) {
      return new Scheduler(owner, ticker, delays, random, uuids, own, starters, null, () -> {});
    }
    ThreadPool timer =
        new ThreadPool(
            THREADS, task -> Threads.create("kvorum-" + owner + "-timer", starters, task, own));
    return new Scheduler(
        owner, ticker, timer::schedule, random, uuids, own, starters, null, timer::shutdownNow);
  }

  /** A scheduler on the same threads that can be closed alone. */
  public Scheduler share() {
    return new Scheduler(node, ticker, delays, random, uuids, failures, loader, this, () -> {});
  }

  @Override
  public long nanos() {
    return ticker.nanos();
  }

  @Override
  public long epochMillis() {
    return ticker.epochMillis();
  }

  @Override
  public <T> CompletableFuture<T> orTimeout(CompletableFuture<T> future, long time, TimeUnit unit) {
    return ticker.orTimeout(future, time, unit);
  }

  @Override
  public <T extends @Nullable Object> CompletableFuture<T> completeOnTimeout(
      CompletableFuture<T> future, T value, long time, TimeUnit unit) {
    return ticker.completeOnTimeout(future, value, time, unit);
  }

  @Override
  public void park(long nanos) {
    ticker.park(nanos);
  }

  /** Also throws UnavailableException if this scheduler is closed, so that no poll outlives it. */
  @Override
  public void pause(long nanos, String when) {
    Ticker.super.pause(nanos, when);
    if (closed) {
      throw new UnavailableException(node + " was closed " + when, null);
    }
  }

  /** Random numbers for jitter and first sequence numbers; predictable. */
  public RandomGenerator random() {
    return random;
  }

  /** An id that no other process draws. */
  public UUID uuid() {
    return uuids.get();
  }

  /** The delay before the next attempt, after the given number of retries. */
  public long backoffNanos(Backoff backoff, int retries) {
    return backoff.nanos(retries, random);
  }

  /**
   * The context class loader of new threads: that of the thread that has started the node or
   * client, or Kvorum's own if that loader does not see Kvorum.
   */
  public ClassLoader classLoader() {
    return loader != null ? loader : Daemons.callersLoader(Scheduler.class);
  }

  /** A daemon thread that is not started yet. An exception that ends it is logged. */
  public Thread thread(String name, Runnable task) {
    return Threads.create(name, classLoader(), task, failures);
  }

  /** Runs a task that may block in a new thread. */
  public void start(String name, Runnable task) {
    thread(name, task).start();
  }

  /** Up to the given number of threads for tasks that may block. Idle threads end. */
  public ExecutorService pool(String name, int threads) {
    return new ThreadPool(threads, task -> thread(name, task));
  }

  /**
   * A thread for each task that runs, so that tasks which block hold up no other. Idle threads end.
   * After a shutdown a task runs in the caller's thread.
   */
  public ExecutorService onDemand(String name) {
    return Threads.onDemand(task -> thread(name, task));
  }

  /** A worker with a thread of its own, for a loop; not started yet. */
  public Worker worker(String name, Runnable loop) {
    return new Worker(loop, run -> start(name, run), this);
  }

  /**
   * A worker for a task that runs now and then; not started yet. All such workers of a node share
   * one thread. More are started while a task holds the others up.
   */
  public Worker worker(Runnable task) {
    return new Worker(task, upkeep, this);
  }

  /**
   * Runs work in a new thread, waits for its end, and passes on its result or exception. An
   * interrupt of the calling thread does not reach the work; the flag is set afterwards. Threads
   * that Ratis starts from there are daemons, too.
   */
  public <T> T call(String name, Supplier<T> work) {
    return Threads.call(work, task -> start(name, task), ticker, /* endsAtExit= */ false);
  }

  /**
   * As {@link #call}, but an interrupt during the JVM's shutdown ends the wait with an
   * UnavailableException. The work then ends with the process, so it must be safe against a crash.
   */
  public <T> T callUntilExit(String name, Supplier<T> work) {
    return Threads.call(work, task -> start(name, task), ticker, /* endsAtExit= */ true);
  }

  /**
   * Logs the failure of a step after which the loop of this thread goes on. That a replica is away,
   * or a group has closed meanwhile, is not worth reporting.
   */
  public void reportStep(Exception failure) {
    Threads.report(failure, failures);
  }

  /** Runs a task once the time has passed; null when this scheduler is closed. */
  public @Nullable Future<?> after(long nanos, Runnable task) {
    if (closed) {
      return null;
    }
    try {
      return delays.schedule(() -> run(task), nanos);
    } catch (RejectedExecutionException e) {
      return null;
    }
  }

  /** Whether this thread serves connections, so that it must not wait for a disk. */
  public static boolean isOnEventLoop() {
    return Thread.currentThread() instanceof FastThreadLocalThread;
  }

  /**
   * Runs a task that may wait for a disk, or for a monitor of Ratis: in this thread, unless it is
   * an event loop or {@linkplain #offCarrier a virtual thread}.
   */
  public void offEventLoop(Runnable task) {
    if (isOnEventLoop()) {
      runOn(upkeep, task);
    } else {
      offCarrier(task);
    }
  }

  /**
   * Runs a task that takes a monitor of the node or of a library: in this thread, unless it is a
   * virtual thread. After a wait, that needs a free carrier, and the node's own threads would wait
   * behind it.
   */
  public void offCarrier(Runnable task) {
    if (Thread.currentThread().isVirtual()) {
      relay(task);
    } else {
      task.run();
    }
  }

  /** Runs a short task in a thread of the node. */
  void relay(Runnable task) {
    runOn(relay, task);
  }

  private static void runOn(Executor threads, Runnable task) {
    try {
      threads.execute(task);
    } catch (RejectedExecutionException ended) {
      task.run(); // it finds its group closed, and fails its calls
    }
  }

  /** Runs a task once the time has passed, unless this scheduler is closed before. */
  public void later(long nanos, Runnable task) {
    var _ = after(nanos, task);
  }

  /**
   * Runs a task at the next multiple of the period on the clock, so that the polls of all groups
   * share one wake-up. The delay is at least half the period, and at most the whole.
   */
  public void atNextTick(long periodNanos, Runnable task) {
    later(Math.max(periodNanos / 2, periodNanos - Math.floorMod(nanos(), periodNanos)), task);
  }

  /**
   * Runs a task {@linkplain #atNextTick at each tick} of the period, until this scheduler is
   * closed. An exception of the task does not end that.
   */
  public void every(long nanos, Runnable task) {
    atNextTick(
        nanos,
        () -> {
          try {
            task.run();
          } finally {
            every(nanos, task);
          }
        });
  }

  /**
   * Runs the next attempt of a call after its backoff.
   *
   * @return false if there is no next attempt: the deadline would pass first, or this scheduler is
   *     closed
   */
  public boolean retry(Backoff backoff, int retries, Deadline deadline, Runnable attempt) {
    long nanos = backoffNanos(backoff, retries);
    return deadline.remainingNanos() > nanos && after(nanos, attempt) != null;
  }

  /** Ends the backoffs that wait for a leader. A {@link #share} passes its news on to this one. */
  public LeaderSignal leaderSignal() {
    return leaderSignal;
  }

  /** Logs the failure of background work that nothing waits for, if it fails. */
  public void watch(CompletableFuture<?> work) {
    CompletableFuture<?> _ =
        work.whenComplete((result, failure) -> {
          if (failure != null) {
            report(CompletionCause.of(failure));
          }
        });
  }

  private void run(Runnable task) {
    try {
      if (!closed) {
        CriticalPath.run(task);
      }
    } catch (RuntimeException | Error e) {
      report(e);
    }
  }

  /** Creates the watchdog of the node that owns this scheduler; once. */
  public Watchdog watchdog() {
    Watchdog watchdog = new Watchdog(node, this, new HeapSensor());
    failures.tell(watchdog);
    return watchdog;
  }

  /**
   * Has the {@link Watchdog} stop the node, because only a restart can repair its state in memory.
   * Needs no memory, and does not wait. A client logs the cause and goes on.
   */
  public void fail(Throwable cause) {
    failures.fail(node, cause);
  }

  /** Whether the watchdog is stopping the node, or has stopped it. */
  public boolean hasFailed() {
    return failures.hasFailed();
  }

  /**
   * Logs a failure of background work, unless the replica stops. A VirtualMachineError can strike
   * between any two statements, so it {@linkplain #fail stops the node}.
   */
  public void report(Throwable failure) {
    if (!closed && !stopping) {
      failures.report(node, failure);
    }
  }

  /**
   * The replica begins to stop, which breaks work off. Tasks still run; failures are not logged.
   */
  public void beginStop() {
    stopping = true;
  }

  @Override
  public void close() {
    closed = true;
    if (ownsPools) {
      upkeep.end();
      relay.end();
    }
    end.run();
  }
}
