// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import io.kvorum.api.internal.call.Backoff;
import io.kvorum.api.internal.time.HostTime;
import io.kvorum.records.internal.queue.QueueStore.Claim;
import io.kvorum.records.internal.queue.QueueStore.Claimed;
import io.kvorum.records.internal.queue.QueueStore.Outcome;
import io.kvorum.records.internal.queue.QueueStore.Settlement;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which jobs one set of workers claims, starts, abandons and settles, and when the workers
 * have stopped. It uses no thread, clock or store; each time is an argument. The lease is measured
 * in {@link HostTime}, and all else in monotonic nanoseconds. Not thread-safe.
 *
 * <p>Invariants: (1) a slot is taken from before its claim until its settlement has committed; (2)
 * the claim of a taken slot is in the current round, unstarted, running or ended.
 */
public final class WorkPlan {

  /*
   * A round is one transaction that is the heartbeat, settles the jobs that have ended, and claims
   * new ones. Jobs that end during a round share the next one. To keep fast handlers busy, about two
   * rounds of work are claimed ahead, and what has not started within a second is given back. Slow
   * handlers get no job ahead.
   *
   * A round that fails may have committed. The next round repeats its settlements and releases its
   * claims; both do nothing to a claim that does not exist.
   *
   * A restore or an undo brings back claims that the workers have long forgotten. The heartbeat need
   * not reveal that, because a handler completes its job without one. So the stored claims are
   * audited once in each lease, and no round overwrites or leaves behind a claim unread.
   */

  private static final Backoff BACKOFF = Backoff.ofMillis(30, 1_000);

  private static final long MAX_UNSTARTED_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int MAX_AHEAD = 2 * QueueStore.BATCH;
  private static final int MAX_AHEAD_BYTES = 4 << 20;
  private static final int FAILURES_WHEN_STOPPING = 3;

  /** After its grace period, a close waits this long for each answer of the store. */
  private static final long CLOSING_PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

  /**
   * What one transaction does.
   *
   * @param claims by the path of the wanted ticket
   * @param isLeaving whether the workers hold nothing, and delete their record
   */
  public record Round(
      String worker,
      long number,
      HostTime sentAt,
      List<Settlement> settlements,
      Map<String, Claim> claims,
      boolean holdsSuspect,
      boolean isLeaving) {}

  /**
   * What the transaction of a round has found.
   *
   * @param previousRound the round of the stored heartbeat; 0 if there was none
   */
  public record Answer(long previousRound, List<Claimed> claimed, boolean hasLeft) {}

  private record Unstarted(Claimed job, HostTime sentAt, long receivedAt) {}

  private final String worker;
  private final int threads;
  private final long leaseNanos;
  private final Duration timeout;
  private final ObjLongConsumer<Attempt> interrupt;

  // The jobs.
  private final Deque<Unstarted> unstarted = new ArrayDeque<>();
  private final Set<Attempt> running = new LinkedHashSet<>();
  private final Deque<Settlement> ended = new ArrayDeque<>();
  private final BitSet slots = new BitSet();
  private int suspectSlot = -1;
  private int busyThreads;

  // How far to claim ahead.
  private long meanJobNanos; // 0 if unknown
  private long meanRoundNanos;
  private int largestJobBytes = 1; // of the last round with claims

  // The record in the store.
  private long roundNumber;
  private long storedRound; // 0 if the last committed round has deleted the record
  private boolean mayHaveRecord;
  private HostTime lastHeartbeat;
  private long nextAudit;

  // Failures of the store, and the stop.
  private long lastSuccess;
  private int failuresInARow;
  private int failuresSinceStop;
  private boolean isStopping;
  private long stopDeadline;

  /**
   * @param interrupt called with each attempt that is abandoned, and the time
   */
  public WorkPlan(
      String worker,
      int threads,
      QueueSettings settings,
      ObjLongConsumer<Attempt> interrupt,
      HostTime now) {
    this.worker = worker;
    this.threads = threads;
    this.interrupt = interrupt;
    leaseNanos = settings.lease().toNanos();
    timeout = settings.timeout();
    lastHeartbeat = now;
    lastSuccess = now.nanos();
    nextAudit = now.nanos() + leaseNanos;
  }

  // Attempts

  /**
   * Gives a free thread its next job; null if there is none. The thread counts as busy until {@link
   * #freeThread}.
   *
   * @param hangsTooOften whether too many attempts of the job with this id still hang
   */
  public @Nullable Attempt start(HostTime now, Predicate<String> hangsTooOften) {
    releaseUnstarted(now);
    for (Unstarted next = unstarted.poll(); next != null; next = unstarted.poll()) {
      Claimed job = next.job();
      if (!hangsTooOften.test(job.ticket().id())) {
        Attempt attempt = new Attempt(job, now.nanos());
        running.add(attempt);
        busyThreads++;
        return attempt;
      }
      String error =
          LostThreads.LIMIT_PER_JOB + " of its earlier attempts still hang in this process";
      ended.add(new Settlement(job.claim(), Outcome.FAILED, error));
    }
    return null;
  }

  /**
   * Notes that a handler has returned.
   *
   * @param settlement null if the handler has committed its own
   */
  public void finish(Attempt attempt, @Nullable Settlement settlement, long now) {
    if (running.remove(attempt)) { // otherwise it was abandoned
      meanJobNanos = average(meanJobNanos, now - attempt.startedAt);
      if (settlement == null) {
        free(attempt.job.claim());
      } else {
        ended.add(settlement);
      }
    }
  }

  /** Notes that a busy thread is free again, or was replaced. */
  public void freeThread() {
    busyThreads--;
  }

  /** Interrupts and fences the attempts whose timeout or grace period has ended. */
  public void abandonOverdue(long now) {
    boolean isOver = isStopping && now - stopDeadline >= 0;
    abandon(now, isOver ? Settlement::release : null);
  }

  /**
   * @param ofOthers ends the attempts that have not timed out; null lets them go on
   */
  private void abandon(long now, @Nullable Function<Claim, Settlement> ofOthers) {
    for (Iterator<Attempt> oldestFirst = running.iterator(); oldestFirst.hasNext(); ) {
      Attempt attempt = oldestFirst.next();
      Claim claim = attempt.job.claim();
      if (now - attempt.startedAt >= timeout.toNanos()) {
        ended.add(new Settlement(claim, Outcome.FAILED, "it ran longer than " + timeout));
      } else if (ofOthers != null) {
        attempt.excuse();
        ended.add(ofOthers.apply(claim));
      } else {
        return;
      }
      attempt.abandon();
      interrupt.accept(attempt, now);
      oldestFirst.remove();
    }
  }

  /* After a pause as long as the lease, another process may have run the job and its successors. */
  private void releaseUnstarted(HostTime now) {
    for (Unstarted first = unstarted.peek(); first != null; first = unstarted.peek()) {
      if (!isStopping
          && now.nanos() - first.receivedAt() < MAX_UNSTARTED_NANOS
          && now.maxNanosSince(first.sentAt()) < leaseNanos) {
        return;
      }
      ended.add(Settlement.release(unstarted.remove().job().claim()));
      meanJobNanos = 0;
    }
  }

  private void free(Claim claim) {
    slots.clear(claim.slot());
    if (claim.slot() == suspectSlot) {
      suspectSlot = -1;
    }
  }

  // Rounds

  /**
   * Plans the next transaction; null if none is needed. {@link #committed} or {@link #failed} must
   * follow a round.
   *
   * @param take returns the paths of up to so many tickets
   * @param isRecordWatched whether the watch shows a record of these workers. A restore or an undo
   *     may have brought it back while they were idle
   */
  public @Nullable Round nextRound(
      HostTime now, IntFunction<List<String>> take, boolean isRecordWatched) {
    releaseUnstarted(now);
    abandonOverdue(now.nanos());
    List<Settlement> settlements = ended.stream().limit(QueueStore.BATCH).toList();
    Map<String, Claim> claims = new LinkedHashMap<>();
    roundNumber++;
    for (String path : take.apply(wantedJobs())) {
      int slot = slots.nextClearBit(0);
      slots.set(slot);
      claims.put(path, new Claim(worker, slot, roundNumber));
    }
    // Idle workers delete their record in place of a heartbeat, and then write nothing.
    boolean isHeartbeatDue =
        (mayHaveRecord || isRecordWatched)
            && (now.maxNanosSince(lastHeartbeat) >= leaseNanos / 3
                || (isStopping && slots.isEmpty()));
    if (settlements.isEmpty() && claims.isEmpty() && !isHeartbeatDue) {
      return null;
    }
    mayHaveRecord = true;
    return new Round(
        worker, roundNumber, now, settlements, claims, holdsSuspect(), slots.isEmpty());
  }

  public int wantedJobs() {
    if (isStopping || (failuresInARow > 0 && !ended.isEmpty())) {
      return 0;
    }
    long mostAhead = Math.min(MAX_AHEAD, MAX_AHEAD_BYTES / largestJobBytes);
    long ahead =
        meanJobNanos == 0 ? 0 : Math.min(mostAhead, 2 * meanRoundNanos * threads / meanJobNanos);
    long wanted = threads + ahead - busyThreads - unstarted.size();
    return (int) Math.max(0, Math.min(QueueStore.BATCH, wanted));
  }

  public boolean holdsSuspect() {
    return suspectSlot >= 0;
  }

  /**
   * Takes the result of a round.
   *
   * @return false if the store no longer had the last heartbeat: other workers have taken the jobs,
   *     or the store has gone back in time
   */
  public boolean committed(Round round, Answer answer, long now) {
    boolean isContinuous = answer.previousRound() >= storedRound;
    storedRound = answer.hasLeft() ? 0 : round.number();
    mayHaveRecord = !answer.hasLeft();
    lastHeartbeat = round.sentAt();
    meanRoundNanos =
        average(meanRoundNanos, Math.min(now - round.sentAt().nanos(), MAX_UNSTARTED_NANOS / 4));
    round.settlements().forEach(first -> free(ended.remove().claim()));
    round.claims().values().forEach(this::free);
    if (!isContinuous) {
      abandon(now, Settlement::interrupt);
      unstarted.forEach(each -> ended.add(Settlement.release(each.job().claim())));
      unstarted.clear();
      nextAudit = now;
    }
    largestJobBytes =
        answer.claimed().stream().mapToInt(Claimed::size).max().orElse(largestJobBytes);
    for (Claimed job : answer.claimed()) {
      slots.set(job.claim().slot());
      if (job.details().isSuspect()) {
        suspectSlot = job.claim().slot();
      }
      unstarted.add(new Unstarted(job, round.sentAt(), now));
    }
    return isContinuous;
  }

  /** Notes a round that has thrown, and may have committed. */
  public void failed(Round round) {
    round.claims().values().forEach(claim -> ended.add(Settlement.release(claim)));
  }

  public boolean isAuditDue(long now) {
    return mayHaveRecord && now - nextAudit >= 0;
  }

  /** Gives back those of the stored claims that the workers do not hold. Between two rounds. */
  public void audit(List<Claim> stored, long now) {
    nextAudit = now + leaseNanos;
    for (Claim claim : stored) {
      if (!slots.get(claim.slot())) {
        slots.set(claim.slot());
        ended.add(Settlement.interrupt(claim));
      }
    }
  }

  // Failures of the store, and the stop

  /**
   * Notes that the dispatcher has made all its calls, if it had any.
   *
   * @param hasRecovered false if it is too early to forget the failures
   */
  public void succeeded(long now, boolean hasRecovered) {
    lastSuccess = now;
    failuresInARow = hasRecovered ? 0 : failuresInARow;
  }

  public boolean isFailing() {
    return failuresInARow > 0;
  }

  /** Notes a failed call of the store, and returns the pause before the next one. */
  public long backOff() {
    failuresSinceStop += isStopping ? 1 : 0;
    return Math.min(BACKOFF.nanos(failuresInARow++), leaseNanos / 6);
  }

  /** Starts no further job. A later call never extends the grace period. */
  public void stop(long now, Duration grace) {
    long deadline = now + grace.toNanos();
    if (!isStopping || deadline - stopDeadline < 0) {
      stopDeadline = deadline;
    }
    isStopping = true;
  }

  public boolean isStopping() {
    return isStopping;
  }

  public boolean hasStopped() {
    boolean givesUp =
        Math.min(failuresInARow, failuresSinceStop)
            >= (slots.isEmpty() ? 1 : FAILURES_WHEN_STOPPING);
    return isStopping && running.isEmpty() && (!mayHaveRecord || givesUp);
  }

  /** Whether a close should wait for the last rounds: in its grace period, or while they go on. */
  public boolean isWorthAwaiting(long now) {
    return now - stopDeadline < 0 || now - lastSuccess < CLOSING_PATIENCE_NANOS;
  }

  private static long average(long mean, long sample) {
    return Math.max(1, mean == 0 ? sample : mean + (sample - mean) / 8);
  }
}
