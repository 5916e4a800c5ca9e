// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import io.kvorum.api.internal.ApplicationCode;
import io.kvorum.api.internal.StackReserve;
import io.kvorum.api.internal.StoreLifeCycle;
import io.kvorum.records.internal.Arguments;
import io.kvorum.records.internal.queue.Backlog;
import io.kvorum.records.internal.queue.DetailsSweep;
import io.kvorum.records.internal.queue.ErrorText;
import io.kvorum.records.internal.queue.JobTicket;
import io.kvorum.records.internal.queue.LostThreads;
import io.kvorum.records.internal.queue.PayloadReader;
import io.kvorum.records.internal.queue.QueueStore;
import io.kvorum.records.internal.queue.QueueStore.Claim;
import io.kvorum.records.internal.queue.QueueStore.Claimed;
import io.kvorum.records.internal.queue.QueueStore.Outcome;
import io.kvorum.records.internal.queue.QueueStore.Settlement;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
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

  /*
   * One thread, the dispatcher, talks to the store in rounds. A round is one transaction that is the
   * heartbeat, settles the jobs that have ended, and claims new ones. Jobs that end during a round
   * share the next one. To keep fast handlers busy, the dispatcher claims about two rounds of work
   * ahead, and gives back what has not started within a second. Slow handlers get no job ahead.
   *
   * A round that fails may have committed. The next round repeats its settlements and releases its
   * claims; both do nothing to a claim that does not exist.
   */

  private static final Logger LOG = LoggerFactory.getLogger(Workers.class);
  private static final Duration DEFAULT_GRACE = Duration.ofSeconds(30);
  private static final Duration LAST_ROUNDS = Duration.ofMinutes(1);
  private static final long MAX_UNSTARTED_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int MAX_AHEAD = 2 * QueueStore.BATCH;
  private static final int FAILURES_WHEN_STOPPING = 3;

  /** How often deadlines and the clock are checked. A check reads only memory. */
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /** Runs a job. Returns whether it has committed its own settlement. */
  interface Runner {
    boolean run(Claimed job, BooleanSupplier isAbandoned) throws Exception;
  }

  /** A claimed job, with the times at which its round began and ended. */
  private record Unstarted(Claimed job, long sentAt, long receivedAt) {}

  private record Running(Thread thread, String job, long startedAt) {}

  private record Round(
      List<Settlement> settlements,
      Map<String, Claim> claims,
      boolean holdsSuspect,
      boolean isLeaving) {}

  /**
   * @param hadRecord false if the process was idle, or others have taken its jobs
   */
  private record Committed(boolean hadRecord, List<Claimed> claimed) {}

  // Immutable after construction.
  private final QueueStore queue;
  private final Runner runner;
  private final String id = UUID.randomUUID().toString();
  private final long leaseNanos;
  private final Backlog backlog;
  private final Thread dispatcher;
  private final int concurrency;
  private final DetailsSweep sweep;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final Condition jobArrived = lock.newCondition();

  // Guarded by lock. A slot is taken from before its claim until its settlement has committed.
  private final Deque<Unstarted> unstarted = new ArrayDeque<>();
  private final Map<Claim, Running> running = new LinkedHashMap<>();
  private final Deque<Settlement> ended = new ArrayDeque<>();
  private final BitSet slots = new BitSet();
  private final Set<Thread> threads = new HashSet<>();
  private final LostThreads lost = new LostThreads();
  private int suspectSlot = -1;
  private int startedThreads;
  private int busyThreads; // without those that were replaced
  private long meanJobNanos; // 0 if unknown
  private boolean hasChanged;
  private boolean isStopping;
  private long stopDeadline;

  // Dispatcher only.
  private long roundNumber;
  private long meanRoundNanos;
  private long lastHeartbeat = System.nanoTime();
  private boolean mayHaveRecord;
  private int failuresInARow;
  private int failuresSinceStop;

  private final AtomicBoolean hasLoggedDeferral = new AtomicBoolean();
  private volatile @Nullable Throwable failure;

  private Workers(QueueStore queue, int count, Runner runner) {
    this.queue = queue;
    this.runner = runner;
    leaseNanos = queue.settings.lease().toNanos();
    backlog = new Backlog(queue, id, () -> locked(this::wakeDispatcher));
    dispatcher = new Thread(this::dispatch, "kvorum-queue-" + queue.name);
    dispatcher.setDaemon(false);
    concurrency = count;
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
   * Returns why the workers cannot use the store at the moment; empty if they can. They keep
   * trying. The failures of handlers are not reported here, unless so many {@linkplain #lostThreads
   * threads are lost} that they are no longer replaced.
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
    Arguments.between(grace, Duration.ZERO, Duration.ofDays(1), "grace");
    locked(() -> beginStop(grace));
  }

  /** As {@link #close(Duration)}, with 30 seconds. */
  @Override
  public void close() {
    close(DEFAULT_GRACE);
  }

  /**
   * Starts no further job, and waits for the running jobs. Jobs that have not finished in time are
   * interrupted, fenced and given back, which does not count as an attempt. If the store cannot be
   * reached, the call takes up to a minute longer, and the jobs return when the lease ends.
   *
   * <p>In a handler or an interrupted thread, the call begins the stop and returns at once.
   *
   * @param grace from zero to a day
   */
  public void close(Duration grace) {
    stop(grace);
    if (!locked(() -> threads.contains(Thread.currentThread()))) {
      try {
        dispatcher.join(grace.plus(LAST_ROUNDS).toMillis());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void beginStop(Duration grace) {
    long deadline = System.nanoTime() + grace.toNanos();
    if (!isStopping || deadline - stopDeadline < 0) {
      stopDeadline = deadline;
    }
    isStopping = true;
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
    for (Claimed job = locked(this::awaitJob); job != null; job = locked(this::awaitJob)) {
      Claim claim = job.claim();
      Settlement settlement = run(job);
      locked(() -> finish(claim, settlement));
    }
  }

  private @Nullable Claimed awaitJob() {
    while (!isStopping && threads.contains(Thread.currentThread())) {
      long now = System.nanoTime();
      releaseUnstarted(now);
      Unstarted next = unstarted.poll();
      if (next == null) {
        jobArrived.awaitUninterruptibly();
        continue;
      }
      Claimed job = next.job();
      String jobId = job.ticket().id();
      if (!lost.isAtLimit(jobId)) {
        Thread.interrupted(); // it was meant for the previous job
        running.put(job.claim(), new Running(Thread.currentThread(), jobId, now));
        busyThreads++;
        return job;
      }
      ended.add(
          new Settlement(
              job.claim(),
              Outcome.FAILED,
              LostThreads.LIMIT_PER_JOB + " of its earlier attempts still hang in this process"));
      wakeDispatcher();
    }
    return null;
  }

  private @Nullable Settlement run(Claimed job) {
    try {
      return runner.run(job, () -> locked(() -> !running.containsKey(job.claim())))
          ? null
          : new Settlement(job.claim(), Outcome.DONE, "");
    } catch (PayloadReader.DeferredException e) {
      String reason = String.valueOf(e.getMessage());
      if (!hasLoggedDeferral.getAndSet(true)) {
        LOG.warn(
            "queue {}: leaving job {} to other instances, because this instance cannot"
                + " read its payload (logged only once): {}",
            queue.name,
            job.ticket().id(),
            reason);
      }
      return new Settlement(job.claim(), Outcome.DEFERRED, reason);
    } catch (Throwable e) { // an Error, too, must neither end the thread nor keep the job
      JobTicket ticket = job.ticket();
      String event =
          "queue "
              + queue.name
              + ": job "
              + ticket.id()
              + " threw in attempt "
              + (ticket.failures() + 1);
      ApplicationCode.warn(LOG, event, e);
      return new Settlement(job.claim(), Outcome.FAILED, ErrorText.of(e), ErrorText.frameOf(e));
    }
  }

  private void finish(Claim claim, @Nullable Settlement settlement) {
    if (lost.returned(Thread.currentThread())) {
      threads.remove(Thread.currentThread());
    } else {
      busyThreads--;
    }
    Running job = running.remove(claim);
    if (job != null) { // otherwise it was abandoned
      meanJobNanos = average(meanJobNanos, System.nanoTime() - job.startedAt());
      if (settlement == null) {
        free(claim);
      } else {
        ended.add(settlement);
      }
    }
    wakeDispatcher();
  }

  private void free(Claim claim) {
    slots.clear(claim.slot());
    if (claim.slot() == suspectSlot) {
      suspectSlot = -1;
    }
  }

  /* After a pause as long as the lease, another process may have run the job and its successors. */
  private void releaseUnstarted(long now) {
    for (Unstarted first = unstarted.peek(); first != null; first = unstarted.peek()) {
      if (!isStopping
          && now - first.receivedAt() < MAX_UNSTARTED_NANOS
          && now - first.sentAt() < leaseNanos) {
        return;
      }
      ended.add(Settlement.release(unstarted.remove().job().claim()));
      meanJobNanos = 0;
    }
  }

  // The dispatcher

  private void dispatch() {
    try {
      while (!locked(this::hasStopped)) {
        Throwable thrown = ApplicationCode.failureOf(this::step); // it calls the queue's clock
        if (thrown != null) {
          backOff(thrown);
        }
      }
    } catch (Error e) {
      failure = e;
      throw e;
    } finally {
      sweep.close();
      backlog.close();
    }
  }

  private void step() {
    Round round = locked(this::planRound);
    if (round != null) {
      commit(round);
    }
    if (!locked(() -> isStopping)) {
      backlog.refresh();
      backlog.reclaimLostJobs();
      backlog.enqueueOccurrence();
      locked(this::replaceLostThreads);
      sweep.startIfDue(round != null);
    }
    failure = null;
    failuresInARow = 0;
    if (round == null) {
      locked(this::awaitChange);
    }
  }

  private void replaceLostThreads() {
    for (LostThreads.Attempt attempt : lost.toReplace(System.nanoTime())) {
      startThread();
      lost.replaced(attempt);
      busyThreads--;
      hasChanged = true;
      Exception where =
          new Exception("stack trace of the stuck worker thread " + attempt.thread().getName());
      where.setStackTrace(attempt.thread().getStackTrace());
      LOG.warn(
          "queue {}: the handler of job {} did not stop when interrupted, so a new"
              + " worker thread was started; add timeouts to the blocking calls in the"
              + " handler",
          queue.name,
          attempt.job(),
          where);
    }
  }

  private boolean hasStopped() {
    boolean givesUp =
        Math.min(failuresInARow, failuresSinceStop)
            >= (slots.isEmpty() ? 1 : FAILURES_WHEN_STOPPING);
    return isStopping && running.isEmpty() && (!mayHaveRecord || givesUp);
  }

  private @Nullable Round planRound() {
    if (!isStopping && StoreLifeCycle.hasEnded(queue.kv)) {
      beginStop(DEFAULT_GRACE);
    }
    hasChanged = false;
    long now = System.nanoTime();
    releaseUnstarted(now);
    abandon(now, isStopping && now - stopDeadline >= 0);
    List<Settlement> settlements = ended.stream().limit(QueueStore.BATCH).toList();
    Map<String, Claim> claims = new LinkedHashMap<>();
    roundNumber++;
    for (String path : backlog.take(wantedJobs())) {
      int slot = slots.nextClearBit(0);
      slots.set(slot);
      claims.put(path, new Claim(id, slot, roundNumber));
    }
    // An idle process deletes its record in place of a heartbeat, and then writes nothing.
    boolean isHeartbeatDue =
        mayHaveRecord && (now - lastHeartbeat >= leaseNanos / 3 || (isStopping && slots.isEmpty()));
    return settlements.isEmpty() && claims.isEmpty() && !isHeartbeatDue
        ? null
        : new Round(settlements, claims, suspectSlot >= 0, slots.isEmpty());
  }

  private int wantedJobs() {
    if (isStopping || (failuresInARow > 0 && !ended.isEmpty())) {
      return 0;
    }
    long ahead =
        meanJobNanos == 0
            ? 0
            : Math.min(MAX_AHEAD, 2 * meanRoundNanos * concurrency / meanJobNanos);
    long wanted = concurrency + ahead - busyThreads - unstarted.size();
    return (int) Math.max(0, Math.min(QueueStore.BATCH, wanted));
  }

  /** Interrupts and fences the attempts that have timed out, or all of them. */
  private void abandon(long now, boolean all) {
    Duration timeout = queue.settings.timeout();
    Iterator<Map.Entry<Claim, Running>> oldestFirst = running.entrySet().iterator();
    while (oldestFirst.hasNext()) {
      Map.Entry<Claim, Running> job = oldestFirst.next();
      if (now - job.getValue().startedAt() >= timeout.toNanos()) {
        ended.add(new Settlement(job.getKey(), Outcome.FAILED, "it ran longer than " + timeout));
      } else if (all) {
        ended.add(Settlement.release(job.getKey()));
      } else {
        return;
      }
      lost.interrupt(job.getValue().thread(), job.getValue().job(), now);
      oldestFirst.remove();
    }
  }

  private void commit(Round round) {
    long sentAt = System.nanoTime();
    mayHaveRecord = true;
    Committed committed;
    try {
      committed =
          queue.kv.transact(
              tx -> {
                boolean hadRecord = queue.heartbeat(tx, id, roundNumber, round.isLeaving());
                // First, or a job that this round puts back could be taken for a wanted one.
                List<Claimed> jobs = queue.claim(tx, round.claims(), round.holdsSuspect());
                queue.settle(tx, round.settlements());
                return new Committed(hadRecord, jobs);
              });
    } catch (Throwable e) {
      locked(() -> round.claims().values().forEach(claim -> ended.add(Settlement.release(claim))));
      backlog.putBack(round.claims().keySet());
      throw e;
    }
    long receivedAt = System.nanoTime();
    mayHaveRecord = !round.isLeaving();
    lastHeartbeat = sentAt;
    meanRoundNanos =
        average(meanRoundNanos, Math.min(receivedAt - sentAt, MAX_UNSTARTED_NANOS / 4));
    locked(
        () -> {
          round.settlements().forEach(first -> free(ended.remove().claim()));
          round.claims().values().forEach(this::free);
          if (!committed.hadRecord()) {
            abandon(receivedAt, true);
          }
          for (Claimed job : committed.claimed()) {
            slots.set(job.claim().slot());
            if (job.details().isSuspect()) {
              suspectSlot = job.claim().slot();
            }
            unstarted.add(new Unstarted(job, sentAt, receivedAt));
            jobArrived.signal();
          }
        });
  }

  private void awaitChange() {
    if (!hasChanged && !hasStopped()) {
      await(Math.min(TICK_NANOS, wantedJobs() > 0 ? backlog.nanosUntilNextJob() : TICK_NANOS));
    }
  }

  private void backOff(Throwable why) {
    failure = why;
    if (failuresInARow++ == 0) {
      ApplicationCode.warn(
          LOG,
          "queue " + queue.name + ": the workers cannot use the store, and will try again",
          why);
    } else {
      LOG.debug(
          "queue {}: the workers still cannot use the store: {}",
          queue.name,
          ApplicationCode.describe(why));
    }
    long pause = TimeUnit.MILLISECONDS.toNanos(15L << Math.min(failuresInARow, 6));
    long end = System.nanoTime() + Math.min(pause, leaseNanos / 6);
    locked(
        () -> {
          if (isStopping) {
            failuresSinceStop++;
          }
          while (end - System.nanoTime() > 0 && !hasStopped()) {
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

  private static long average(long mean, long sample) {
    return Math.max(1, mean == 0 ? sample : mean + (sample - mean) / 8);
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
