// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.call.ApplicationCode;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.Daemons;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.api.internal.time.HostTime;
import io.kvorum.records.internal.WrongPhase;
import io.kvorum.records.internal.queue.Attempt;
import io.kvorum.records.internal.queue.Backlog;
import io.kvorum.records.internal.queue.ErrorText;
import io.kvorum.records.internal.queue.LostThreads;
import io.kvorum.records.internal.queue.PayloadReader;
import io.kvorum.records.internal.queue.ProcessWorkers;
import io.kvorum.records.internal.queue.QueueStore;
import io.kvorum.records.internal.queue.QueueStore.Claim;
import io.kvorum.records.internal.queue.QueueStore.Outcome;
import io.kvorum.records.internal.queue.QueueStore.Settlement;
import io.kvorum.records.internal.queue.WorkPlan;
import io.kvorum.records.internal.queue.WorkPlan.Answer;
import io.kvorum.records.internal.queue.WorkPlan.Round;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads of {@link Workers}, from their start until they are stopped or their node is closed.
 * They have one id in the store. Thread-safe.
 */
final class WorkerThreads {

  /*
   * One thread, the dispatcher, talks to the store. WorkPlan decides what it and the others do.
   *
   * The dispatcher renews the lease and ends attempts, so it must go on while handlers occupy all
   * carriers. It is a platform thread, and never queues behind a virtual one at a lock or condition.
   */

  private static final Logger LOG = LoggerFactory.getLogger(Workers.class);

  /** How often deadlines and the clock are checked. A check reads only memory. */
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /** Runs a job. Returns whether it has committed its own settlement. */
  interface Runner {
    boolean run(Attempt attempt) throws Throwable;
  }

  // Immutable after construction.
  private final QueueStore queue;
  private final Runner runner;
  private final StoreInternals node;
  private final String id = UUID.randomUUID().toString();
  private final Backlog backlog;
  private final Thread dispatcher;
  private final boolean isVirtual;
  private final ShortLock lock = new ShortLock();

  // Guarded by lock.
  private final WorkPlan plan;
  private final Set<Thread> threads = new HashSet<>();
  private final SequencedSet<Thread> idle = new LinkedHashSet<>();
  private final Map<Attempt, Thread> handlers = new HashMap<>();
  private final LostThreads lost = new LostThreads();
  private int startedThreads;
  private boolean hasChanged;
  private boolean isDispatcherParked;

  private final Set<String> loggedInabilities = ConcurrentHashMap.newKeySet();
  private volatile @Nullable Throwable failure;

  private WorkerThreads(QueueStore queue, int count, boolean isVirtual, Runner runner) {
    this.isVirtual = isVirtual;
    this.queue = queue;
    this.runner = runner;
    node = StoreInternals.of(queue.kv);
    ClassLoader loader = Daemons.taskLoader(node.classLoader());
    plan = new WorkPlan(id, count, queue.settings, this::interrupt, HostTime.now());
    backlog = new Backlog(queue, id, () -> locked(this::wakeDispatcher));
    dispatcher = Daemons.thread("kvorum-queue-" + queue.name, loader, this::dispatch);
    dispatcher.setDaemon(false);
  }

  static WorkerThreads start(QueueStore queue, int count, boolean isVirtual, Runner runner) {
    WorkerThreads workers = new WorkerThreads(queue, count, isVirtual, runner);
    try {
      for (int i = 0; i < count; i++) {
        workers.locked(workers::startThread);
      }
      workers.dispatcher.start();
    } catch (OutOfMemoryError noThread) {
      workers.stop(Duration.ZERO);
      throw noThread;
    }
    return workers;
  }

  Optional<Throwable> failure() {
    Throwable ofStore = failure;
    int hanging = lostThreads();
    if (ofStore == null && hanging > LostThreads.LIMIT) {
      return Optional.of(
          new IllegalStateException(
              "queue "
                  + queue.name
                  + ": "
                  + hanging
                  + " handlers ignore interrupts and are stuck. The limit on replacement threads"
                  + " has been reached. Add timeouts to the blocking calls in the handler, and"
                  + " restart the process"));
    }
    return Optional.ofNullable(ofStore);
  }

  int lostThreads() {
    return locked(() -> lost.count(System.nanoTime()));
  }

  void stop(Duration grace) {
    locked(() -> beginStop(grace));
  }

  /** Waits after a {@link #stop}, as {@link Workers#close(Duration)} describes. */
  void awaitEnd() {
    if (!locked(() -> threads.contains(Thread.currentThread()))) {
      try {
        while (dispatcher.isAlive() && locked(this::keepsClosing)) {
          var _ = Blocking.join(dispatcher, TICK_NANOS);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /* The dispatcher may be waiting for the store when the grace period ends. */
  private boolean keepsClosing() {
    long now = System.nanoTime();
    plan.abandonOverdue(now);
    return plan.isWorthAwaiting(now);
  }

  private void beginStop(Duration grace) {
    plan.stop(System.nanoTime(), grace);
    idle.forEach(LockSupport::unpark);
    wakeDispatcher();
  }

  // The threads of the handlers

  private void startThread() {
    String name = dispatcher.getName() + "-" + ++startedThreads;
    ClassLoader loader = dispatcher.getContextClassLoader();
    // A daemon, because a handler may ignore its interrupt.
    Thread thread =
        isVirtual
            ? Daemons.virtualThread(name, loader, this::work)
            : Daemons.thread(name, loader, this::work);
    thread.start();
    threads.add(thread);
  }

  private void work() {
    while (true) {
      Attempt attempt = awaitJob();
      if (attempt == null) {
        return;
      }
      Settlement settlement = run(attempt);
      locked(() -> finish(attempt, settlement));
    }
  }

  private @Nullable Attempt awaitJob() {
    Thread self = Thread.currentThread();
    while (true) {
      try (var _ = lock.hold()) {
        idle.remove(self);
        if (plan.isStopping() || !threads.contains(self)) {
          return null;
        }
        Thread.interrupted(); // it was meant for the previous job
        Attempt attempt = plan.start(HostTime.now(), lost::isAtLimit);
        if (attempt != null) {
          handlers.put(attempt, self);
          return attempt;
        }
        idle.add(self);
      }
      LockSupport.park(this);
    }
  }

  private void wakeHandler() {
    if (!idle.isEmpty()) {
      LockSupport.unpark(idle.removeFirst());
    }
  }

  private @Nullable Settlement run(Attempt attempt) {
    Claim claim = attempt.job.claim();
    try {
      return runner.run(attempt) ? null : new Settlement(claim, Outcome.DONE, "");
    } catch (PayloadReader.DeferredException e) {
      return defer(attempt, "read its payload", String.valueOf(e.getMessage()));
    } catch (Throwable e) { // an Error, too, must neither end the thread nor keep the job
      if (WrongPhase.isBehind(e)) {
        return defer(attempt, "use a table of a migration", ErrorText.of(e));
      }
      attempt.log(queue.name, e);
      return attempt.isExcused()
          ? Settlement.interrupt(claim)
          : new Settlement(claim, Outcome.FAILED, ErrorText.of(e), ErrorText.frameOf(e));
    }
  }

  private Settlement defer(Attempt attempt, String inability, String reason) {
    if (loggedInabilities.add(inability)) {
      LOG.warn(
          "queue {}: leaving job {} to other instances, because this instance cannot {} (logged"
              + " only once): {}",
          queue.name,
          attempt.job.ticket().id(),
          inability,
          reason);
    }
    return new Settlement(attempt.job.claim(), Outcome.DEFERRED, reason);
  }

  private void finish(Attempt attempt, @Nullable Settlement settlement) {
    handlers.remove(attempt);
    if (lost.returned(Thread.currentThread())) {
      threads.remove(Thread.currentThread());
    } else {
      plan.freeThread();
    }
    plan.finish(attempt, settlement, System.nanoTime());
    wakeDispatcher();
  }

  private void interrupt(Attempt attempt, long now) {
    lost.interrupt(requireNonNull(handlers.get(attempt)), attempt.job.ticket().id(), now);
  }

  // The dispatcher

  private void dispatch() {
    ProcessWorkers process = ProcessWorkers.join(queue.kv, id);
    try {
      while (!locked(plan::hasStopped)) {
        // It calls the queue's clock.
        Throwable thrown = ApplicationCode.failureOf(() -> step(process));
        if (thrown != null) {
          backOff(thrown);
        }
      }
    } catch (Error e) {
      failure = e;
      throw e;
    } finally {
      process.leave(id);
      backlog.close();
    }
  }

  private void step(ProcessWorkers process) {
    if (!locked(plan::isStopping) && node.isClosedForGood()) {
      stop(Workers.DEFAULT_GRACE);
    }
    Round round = locked(this::planRound);
    if (round != null) {
      commit(round, process);
    }
    if (!locked(plan::holdsSuspect)) {
      process.releaseSuspect(id);
    }
    boolean isStopping = locked(plan::isStopping);
    if (!isStopping) {
      backlog.refresh();
      backlog.reclaimLostJobs();
      backlog.enqueueOccurrences();
      auditIfDue();
      locked(this::replaceLostThreads);
    }
    boolean hasRecovered = isStopping || backlog.isSteady();
    locked(() -> plan.succeeded(System.nanoTime(), hasRecovered));
    if (hasRecovered) {
      failure = null;
    }
    if (round == null) {
      await(this::nanosUntilNextStep);
    }
  }

  private @Nullable Round planRound() {
    hasChanged = false;
    return plan.nextRound(HostTime.now(), backlog::take, backlog.showsOwnRecord());
  }

  private void commit(Round round, ProcessWorkers process) {
    Answer answer;
    try {
      answer = queue.commit(round, process);
    } catch (Throwable e) {
      locked(() -> plan.failed(round));
      backlog.putBack(round.claims().keySet());
      throw e;
    }
    boolean isContinuous =
        locked(() -> {
          answer.claimed().forEach(_ -> wakeHandler());
          return plan.committed(round, answer, System.nanoTime());
        });
    if (!isContinuous) {
      backlog.close(); // the view may lack jobs that have come back, so the refresh loads it again
    }
  }

  private void auditIfDue() {
    if (locked(() -> plan.isAuditDue(System.nanoTime()))) {
      List<Claim> stored = queue.claimsOf(id);
      locked(() -> plan.audit(stored, System.nanoTime()));
    }
  }

  private void replaceLostThreads() {
    for (LostThreads.Hanging handler : lost.toReplace(System.nanoTime())) {
      startThread();
      lost.replaced(handler);
      plan.freeThread();
      hasChanged = true;
      Exception where =
          new Exception("stack trace of the stuck worker thread " + handler.thread().getName());
      where.setStackTrace(handler.thread().getStackTrace());
      LOG.warn(
          "queue {}: the handler of job {} did not stop when interrupted, so a new"
              + " worker thread was started; add timeouts to the blocking calls in the"
              + " handler",
          queue.name,
          handler.job(),
          where);
    }
  }

  private long nanosUntilNextStep() {
    if (hasChanged || plan.hasStopped()) {
      return 0;
    }
    return plan.wantedJobs() > 0 ? Math.min(TICK_NANOS, backlog.nanosUntilNextJob()) : TICK_NANOS;
  }

  private void backOff(Throwable why) {
    failure = why;
    if (locked(plan::isFailing)) {
      LOG.debug(
          "queue {}: the workers still cannot use the store: {}",
          queue.name,
          ApplicationCode.describe(why));
    } else {
      ApplicationCode.warn(
          LOG,
          "queue " + queue.name + ": the workers cannot use the store, and will try again",
          why);
    }
    long end = System.nanoTime() + locked(plan::backOff);
    while (await(() -> plan.hasStopped() ? 0 : end - System.nanoTime())) {}
  }

  /** Waits for a change, up to a time that is asked for under the lock. False if that is none. */
  private boolean await(LongSupplier limit) {
    long nanos;
    try (var _ = lock.hold()) {
      nanos = limit.getAsLong();
      isDispatcherParked = nanos > 0;
    }
    if (nanos > 0) {
      LockSupport.parkNanos(this, nanos);
      try (var _ = lock.hold()) {
        isDispatcherParked = false;
      }
    }
    Thread.interrupted(); // only close stops the workers
    return nanos > 0;
  }

  private void wakeDispatcher() {
    hasChanged = true;
    if (isDispatcherParked) {
      isDispatcherParked = false;
      LockSupport.unpark(dispatcher);
    }
  }

  private void locked(Runnable action) {
    try (var _ = lock.hold()) {
      action.run();
    }
  }

  private <T extends @Nullable Object> T locked(Supplier<T> action) {
    try (var _ = lock.hold()) {
      return action.get();
    }
  }
}
