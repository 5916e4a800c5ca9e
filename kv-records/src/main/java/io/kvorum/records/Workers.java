// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.call.ApplicationCode;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.api.internal.time.HostTime;
import io.kvorum.records.internal.queue.Attempt;
import io.kvorum.records.internal.queue.Backlog;
import io.kvorum.records.internal.queue.DetailsSweep;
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
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads that run the jobs of a queue in this process, see {@link WorkQueue#work}. They
 * outlast outages of the store, and keep the JVM alive until they or their store are closed. Close
 * them before the node or client, because otherwise the running jobs cannot complete, and will run
 * again. Thread-safe.
 */
public final class Workers implements AutoCloseable {

  /* One thread, the dispatcher, talks to the store. WorkPlan decides what it and the others do. */

  private static final Logger LOG = LoggerFactory.getLogger(Workers.class);
  private static final Duration DEFAULT_GRACE = Duration.ofSeconds(30);

  /** How often deadlines and the clock are checked. A check reads only memory. */
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /** Runs a job. Returns whether it has committed its own settlement. */
  interface Runner {
    boolean run(Attempt attempt) throws Throwable;
  }

  // Immutable after construction.
  private final QueueStore queue;
  private final Runner runner;
  private final String id = UUID.randomUUID().toString();
  private final Backlog backlog;
  private final Thread dispatcher;
  private final DetailsSweep sweep;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final Condition jobArrived = lock.newCondition();

  // Guarded by lock.
  private final WorkPlan plan;
  private final Set<Thread> threads = new HashSet<>();
  private final Map<Attempt, Thread> handlers = new HashMap<>();
  private final LostThreads lost = new LostThreads();
  private int startedThreads;
  private boolean hasChanged;

  private final AtomicBoolean hasLoggedDeferral = new AtomicBoolean();
  private volatile @Nullable Throwable failure;

  /** The store, or the one behind its wrapper. Of the dispatcher. */
  private @Nullable StoreInternals target;

  private Workers(QueueStore queue, int count, Runner runner) {
    this.queue = queue;
    this.runner = runner;
    plan = new WorkPlan(id, count, queue.settings, this::interrupt, HostTime.now());
    backlog = new Backlog(queue, id, () -> locked(this::wakeDispatcher));
    dispatcher = new Thread(this::dispatch, "kvorum-queue-" + queue.name);
    dispatcher.setDaemon(false);
    sweep = new DetailsSweep(queue);
  }

  static Workers start(QueueStore queue, int count, Runner runner) {
    Workers workers = new Workers(queue, count, runner);
    try {
      for (int i = 0; i < count; i++) {
        workers.locked(workers::startThread);
      }
      workers.dispatcher.start();
    } catch (OutOfMemoryError noThread) {
      workers.close(Duration.ZERO);
      throw noThread;
    }
    return workers;
  }

  /**
   * Returns why the workers cannot use the store or the queue at the moment; empty if they can.
   * They keep trying. The failures of handlers are not reported here, unless so many {@linkplain
   * #lostThreads threads are lost} that they are no longer replaced.
   */
  public Optional<Throwable> failure() {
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

  /**
   * Returns the number of handlers that still run a second after their attempt was interrupted. Up
   * to 256 of their threads are replaced, so that other jobs go on.
   *
   * @since 0.6
   */
  public int lostThreads() {
    StackReserve.check();
    return locked(() -> lost.count(System.nanoTime()));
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
    locked(() -> beginStop(grace));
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
    if (!locked(() -> threads.contains(Thread.currentThread()))) {
      try {
        while (dispatcher.isAlive() && locked(this::keepsClosing)) {
          dispatcher.join(TimeUnit.NANOSECONDS.toMillis(TICK_NANOS));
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
    jobArrived.signalAll();
    wakeDispatcher();
  }

  // The threads of the handlers

  private void startThread() {
    Thread thread = new Thread(this::work, dispatcher.getName() + "-" + ++startedThreads);
    thread.setDaemon(true); // a handler may ignore its interrupt
    thread.start();
    threads.add(thread);
  }

  private void work() {
    while (true) {
      Attempt attempt = locked(this::awaitJob);
      if (attempt == null) {
        return;
      }
      Settlement settlement = run(attempt);
      locked(() -> finish(attempt, settlement));
    }
  }

  private @Nullable Attempt awaitJob() {
    while (!plan.isStopping() && threads.contains(Thread.currentThread())) {
      Attempt attempt = plan.start(HostTime.now(), lost::isAtLimit);
      if (attempt != null) {
        Thread.interrupted(); // it was meant for the previous job
        handlers.put(attempt, Thread.currentThread());
        return attempt;
      }
      jobArrived.awaitUninterruptibly();
    }
    return null;
  }

  private @Nullable Settlement run(Attempt attempt) {
    Claim claim = attempt.job.claim();
    try {
      return runner.run(attempt) ? null : new Settlement(claim, Outcome.DONE, "");
    } catch (PayloadReader.DeferredException e) {
      String reason = String.valueOf(e.getMessage());
      if (!hasLoggedDeferral.getAndSet(true)) {
        LOG.warn(
            "queue {}: leaving job {} to other instances, because this instance cannot"
                + " read its payload (logged only once): {}",
            queue.name,
            attempt.job.ticket().id(),
            reason);
      }
      return new Settlement(claim, Outcome.DEFERRED, reason);
    } catch (Throwable e) { // an Error, too, must neither end the thread nor keep the job
      attempt.log(queue.name, e);
      return attempt.isExcused()
          ? Settlement.interrupt(claim)
          : new Settlement(claim, Outcome.FAILED, ErrorText.of(e), ErrorText.frameOf(e));
    }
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
      sweep.close();
      backlog.close();
    }
  }

  private void step(ProcessWorkers process) {
    boolean hasEnded = hasNodeEnded();
    Round round = locked(() -> planRound(hasEnded));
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
      sweep.startIfDue(round != null);
    }
    boolean hasRecovered = isStopping || backlog.isSteady();
    locked(() -> plan.succeeded(System.nanoTime(), hasRecovered));
    if (hasRecovered) {
      failure = null;
    }
    if (round == null) {
      locked(this::awaitChange);
    }
  }

  /* Idle workers make no calls, so a wrapper is asked again only if it may have changed its node. */
  private boolean hasNodeEnded() {
    if (target == null || failure != null || target.isClosedForGood()) {
      target = StoreInternals.of(queue.kv).target();
    }
    return target.isClosedForGood();
  }

  private @Nullable Round planRound(boolean hasNodeEnded) {
    if (!plan.isStopping() && hasNodeEnded) {
      beginStop(DEFAULT_GRACE);
    }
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
        locked(
            () -> {
              answer.claimed().forEach(job -> jobArrived.signal());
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

  private void awaitChange() {
    if (!hasChanged && !plan.hasStopped()) {
      await(Math.min(TICK_NANOS, plan.wantedJobs() > 0 ? backlog.nanosUntilNextJob() : TICK_NANOS));
    }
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
    locked(
        () -> {
          long end = System.nanoTime() + plan.backOff();
          while (end - System.nanoTime() > 0 && !plan.hasStopped()) {
            await(end - System.nanoTime());
          }
        });
  }

  @SuppressWarnings("WaitNotInLoop") // the callers loop
  private void await(long nanos) {
    try {
      changed.awaitNanos(nanos);
    } catch (InterruptedException e) {
      hasChanged = true; // only close stops the workers
    }
  }

  private void wakeDispatcher() {
    hasChanged = true;
    changed.signal();
  }

  private void locked(Runnable action) {
    lock.lock();
    try {
      action.run();
    } finally {
      lock.unlock();
    }
  }

  private <T extends @Nullable Object> T locked(Supplier<T> action) {
    lock.lock();
    try {
      return action.get();
    } finally {
      lock.unlock();
    }
  }
}
