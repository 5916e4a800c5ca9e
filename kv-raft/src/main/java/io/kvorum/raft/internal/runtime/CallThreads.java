// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.AsyncCall;
import io.kvorum.api.internal.call.Daemons;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The threads of a node's asynchronous calls. A few threads read the store, and the background
 * threads do the library's work that may wait for other nodes. The other threads run only user
 * code, so user code that waits or is slow holds up no other call.
 */
public final class CallThreads implements UserCode {

  private static final int READERS = 4;
  private static final int FEW = 4;

  /** How many threads user code can hold up before the dependents of other calls wait for it. */
  public static final int MOST = 1_024;

  /* Bound while the thread is in together(). */
  private static final ScopedValue<Map<CallThreads, List<Runnable>>> GATHERED =
      ScopedValue.newInstance();

  /** Stands for the node or client, and keeps none of its memory alive. */
  public final Object owner = new Object();

  private final String node;
  private final Scheduler scheduler;
  private final Set<Runnable> pauses = ConcurrentHashMap.newKeySet();
  private final List<Worker> workers = new CopyOnWriteArrayList<>();
  private final ExecutorService readers;
  private final UserThreads users;
  private final UserThreads background;
  private volatile boolean ending;

  /** Threads named after the node. */
  public CallThreads(String node, Scheduler scheduler) {
    this.node = node;
    this.scheduler = scheduler;
    this.readers = scheduler.pool("kvorum-" + node + "-read", READERS);
    this.users = new UserThreads("kvorum-" + node + "-callback", FEW, MOST, scheduler);
    this.background = new UserThreads("kvorum-" + node + "-background", FEW, MOST, scheduler);
  }

  /**
   * Ends many calls, and hands their dependents over afterwards, all at once. One by one, each
   * hand-over would wake a thread that has just run the previous dependent.
   */
  public static void together(Runnable ending) {
    if (GATHERED.isBound()) {
      ending.run();
      return;
    }
    Map<CallThreads, List<Runnable>> gathered = new HashMap<>(2);
    try {
      ScopedValue.where(GATHERED, gathered).run(ending);
    } finally {
      gathered.forEach(CallThreads::runAllForUser);
    }
  }

  private void runAllForUser(List<Runnable> tasks) {
    try {
      users.executeAll(tasks);
    } catch (RejectedExecutionException e) {
      tasks.forEach(this::runForUser);
    }
  }

  /** The scheduler that made these threads. */
  public Scheduler scheduler() {
    return scheduler;
  }

  /** Where the library reads the store for an asynchronous call; never for code of a user. */
  public Executor readers() {
    return task -> runOn(readers, task);
  }

  /** Where the library does work that may wait for other nodes; never for code of a user. */
  public Executor background() {
    return task -> runOn(background, task);
  }

  /** As {@link Scheduler#worker(Runnable)}, for a worker that {@link #end} stops and waits for. */
  public Worker worker(Runnable task) {
    Worker worker = scheduler.worker(task);
    workers.add(worker);
    return worker;
  }

  /* After the end a task finds its group closed, and fails its call. */
  private void runOn(Executor pool, Runnable task) {
    try {
      pool.execute(task);
    } catch (RejectedExecutionException e) {
      scheduler.start("kvorum-closed-background", task);
    }
  }

  /**
   * Runs code of a user that a call cannot end without, such as the listener of a commit. If all
   * threads are held up until the deadline, the code gets a thread of its own.
   */
  public Executor users(Deadline deadline) {
    return task -> {
      AtomicBoolean isTaken = new AtomicBoolean();
      Runnable once =
          () -> {
            if (!isTaken.getAndSet(true)) {
              task.run();
            }
          };
      Future<?> late =
          scheduler.after(
              deadline.remainingNanos(),
              () -> scheduler.start("kvorum-" + node + "-late-callback", once));
      runForUser(() -> {
        if (late != null) {
          late.cancel(false);
        }
        once.run();
      });
    };
  }

  /** Completes when the time has passed, or the node closes. */
  @Override
  public CompletableFuture<@Nullable Void> pause(long nanos) {
    CompletableFuture<@Nullable Void> pause = new CompletableFuture<>();
    Runnable end = () -> pause.complete(null);
    pauses.add(end);
    if (ending || scheduler.after(nanos, end) == null) {
      end.run();
    }
    return pause.whenComplete((ended, error) -> pauses.remove(end));
  }

  /** The future for the caller, whose dependents run on threads for user code. */
  public <T extends @Nullable Object> CompletableFuture<T> handOver(CompletableFuture<T> answer) {
    return handOver(answer, null);
  }

  /** As {@link #handOver(CompletableFuture)}; a context wraps the tasks that run the dependents. */
  @SuppressWarnings("ReferenceEquality")
  public <T extends @Nullable Object> CompletableFuture<T> handOver(
      CompletableFuture<T> answer, @Nullable UnaryOperator<Runnable> context) {
    ClassLoader loader = Daemons.taskLoader(scheduler.classLoader());
    return AsyncCall.of(
        answer,
        loader == scheduler.classLoader()
            ? this::runForUser
            : task -> runForUser(Daemons.with(loader, task)),
        context);
  }

  /* After the node has closed there are no threads left, and few calls. */
  private void runForUser(Runnable task) {
    if (GATHERED.isBound()) {
      GATHERED.get().computeIfAbsent(this, threads -> new ArrayList<>()).add(task);
      return;
    }
    try {
      users.execute(task);
    } catch (RejectedExecutionException e) {
      scheduler.start("kvorum-closed-callback", task);
    }
  }

  /**
   * Runs code of a user that a call needs to go on.
   *
   * @return the code's result; UnavailableException if the code has not begun before the deadline,
   *     and then the code never runs
   */
  @Override
  public <T extends @Nullable Object> CompletableFuture<T> run(
      Supplier<CompletableFuture<T>> code, Deadline deadline) {
    CompletableFuture<@Nullable Void> turn = new CompletableFuture<>();
    CompletableFuture<T> result = turn.thenCompose(begun -> code.get()); // before it completes
    Future<?> late =
        scheduler.after(
            deadline.remainingNanos(),
            () -> turn.completeExceptionally(new UnavailableException(whyNotBegun(), null)));
    try {
      users.execute(() -> {
        if (late != null) {
          late.cancel(false);
        }
        turn.complete(null);
      });
    } catch (RejectedExecutionException e) {
      turn.completeExceptionally(Lifecycle.closed(node));
    }
    return result;
  }

  /* Below the bound, slow callbacks would have got more threads: the call may just be late. */
  private String whyNotBegun() {
    return users.load().busy() >= MOST
        ? "all "
            + MOST
            + " threads for callbacks of asynchronous calls are busy, because some callbacks are"
            + " slow or blocked; run such callbacks on your own executor"
        : "the call timed out before its next step could begin; "
            + users.load().queued()
            + " tasks were waiting for the threads of asynchronous calls";
  }

  /** Whether the calling thread runs code of a user. */
  public boolean isOwn() {
    return users.isOwn();
  }

  /**
   * Ends the threads when their tasks have run.
   *
   * @return false if some still run when the time has passed
   */
  public boolean end(long seconds) throws InterruptedException {
    ending = true; // before: a pause that begins now sees it, or is ended here
    pauses.forEach(Runnable::run);
    workers.forEach(Worker::stop);
    readers.shutdown();
    background.shutdown();
    users.shutdown();
    return readers.awaitTermination(seconds, TimeUnit.SECONDS)
        && workers.stream().allMatch(worker -> worker.awaitEnd(seconds, TimeUnit.SECONDS))
        && background.awaitTermination(seconds, TimeUnit.SECONDS)
        && users.awaitTermination(seconds, TimeUnit.SECONDS);
  }
}
