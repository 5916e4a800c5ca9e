// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import com.fasterxml.jackson.annotation.JsonValue;
import io.kvorum.api.KvException;
import io.kvorum.api.LockLostException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.call.ApplicationCode;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.records.internal.ObservedHandler;
import io.kvorum.records.internal.QueueHook;
import io.kvorum.records.internal.queue.Attempt;
import io.kvorum.records.internal.queue.ErrorText;
import io.kvorum.records.internal.queue.PayloadReader;
import io.kvorum.records.internal.queue.QueueStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to run a job of a {@link WorkQueue}. It is valid until its handler returns.
 *
 * <pre>{@code
 * Workers workers =
 *     parcels.work(
 *         4,
 *         (Job<Parcel> job) -> {
 *           String order = job.payload().order();
 *           if ("paid".equals(states.get(order))) {
 *             job.complete(tx -> states.in(tx).put(order, "shipped")); // commits exactly once
 *           } else {
 *             job.postpone(Duration.ofHours(1)); // uses no attempt
 *           }
 *         });
 * }</pre>
 *
 * @param <J> the type of the payload
 */
public final class Job<J> {

  private final QueueStore queue;
  private final QueueHook<?> hook;
  private final QueueStore.Claimed claimed;
  private final Attempt attempt;
  private final J payload;
  private volatile boolean isSettled;
  private volatile boolean hasReturned;
  private volatile @Nullable Throwable failedSettlement;

  private Job(QueueStore queue, QueueHook<?> hook, Attempt attempt, J payload) {
    this.queue = queue;
    this.hook = hook;
    this.attempt = attempt;
    this.payload = payload;
    claimed = attempt.job;
  }

  /** See {@link WorkerThreads.Runner}. */
  static <J> boolean run(
      QueueStore queue,
      QueueHook<?> hook,
      Attempt attempt,
      PayloadReader<J> payloads,
      WorkQueue.Handler<J> handler)
      throws Throwable {
    Job<J> job = new Job<>(queue, hook, attempt, payloads.read(attempt.job));
    if (handler instanceof ObservedHandler<J> observed) {
      observed.observe(job, () -> job.passTo(handler));
    } else {
      job.passTo(handler);
    }
    return job.isSettled;
  }

  private void passTo(WorkQueue.Handler<J> handler) throws Exception {
    try {
      try {
        handler.handle(this);
      } finally {
        hasReturned = true;
      }
      if (!isSettled && failedSettlement != null) {
        throw new KvException(
            "the job could not be completed: " + ApplicationCode.describe(failedSettlement),
            failedSettlement);
      }
    } catch (Throwable e) {
      attempt.log(queue.name, e); // here, so that the line has the trace id of the observation
      throw e;
    }
  }

  /** Returns the record that was enqueued. */
  public J payload() {
    return payload;
  }

  /**
   * Returns the job's id. It is the same in every attempt, so it can serve as an idempotency key
   * for other systems. It is unique, unless the application reuses an id of its {@linkplain
   * WorkQueue#enqueueIfAbsent own choice}.
   */
  public String id() {
    return claimed.ticket().jobId();
  }

  /**
   * Returns the headers that the job was {@linkplain WorkQueue#withHeaders enqueued with}.
   *
   * @since 0.6
   */
  public Map<String, String> headers() {
    return claimed.details().headers();
  }

  /**
   * Returns the number of this attempt, starting at 1. It counts each earlier run that failed, was
   * interrupted or was lost with its process. But only failures take it to {@link
   * WorkQueue.Builder#maxAttempts}, so a handler can recognize its last attempt; until then, the
   * number below that limit repeats. A {@linkplain #postpone postponement}, and the end of the
   * grace period of {@link Workers#close}, leave the number as it is. So does a worker that lacks a
   * field, enum constant or case of the job, or that does not fit the phase of a migration. The
   * number begins at 1 again when a dead letter is retried.
   *
   * <p>The number counts a lost run even if its handler had not started. It also counts a run that
   * an undo, an import or a restore has ended, which is no failure. With a limit of 3, a job whose
   * first run is lost and whose others fail has the attempts 1, 2, 2 and 3. With a limit of 1 or 2,
   * a lost run does not raise the number. So 1 does not prove a first run.
   */
  public int attempt() {
    return claimed.attempt();
  }

  /**
   * Completes the job and commits the writes of {@code body} in one transaction. Of all attempts of
   * a job, at most one gets this commit. The body may run more than once, as in {@link
   * ReplicatedKv#transact}, so call other systems before this method.
   *
   * <p>If this call throws and no later call succeeds, the attempt counts as failed, even if the
   * handler catches the exception. After an {@link OutcomeUnknownException}, the job runs again
   * only if the transaction did not commit.
   *
   * @throws LockLostException if this attempt has lost the job; nothing was written
   * @throws SchemaException if an undo or import has closed the queue; the job goes back without a
   *     failure
   * @throws IllegalStateException if the job is already completed, postponed or given up, or its
   *     handler has returned; with the Spring Boot starter, also inside a Spring transaction that
   *     may still fail
   */
  public void complete(Consumer<Transaction> body) {
    var done = new QueueStore.Settlement(claimed.claim(), QueueStore.Outcome.DONE, "");
    settle(
        tx -> {
          hook.checkCompletion();
          return queue.settle(tx, List.of(done)) == 1;
        },
        body);
  }

  /**
   * Gives the job back to run after a delay, without using an attempt. The handler should return
   * after this call. The job keeps its id, its headers and its place among the jobs of its ordering
   * key. Failures are as for {@link #complete}.
   *
   * @param delay as in {@link WorkQueue#enqueue(Object, Duration)}
   * @since 0.6
   */
  public void postpone(Duration delay) {
    postpone(delay, tx -> {});
  }

  /**
   * As {@link #postpone(Duration)}, in one transaction with the writes of {@code body}.
   *
   * @since 0.6
   */
  public void postpone(Duration delay, Consumer<Transaction> body) {
    long delayMillis = WorkQueue.millisOf(delay);
    settle(tx -> queue.postpone(tx, claimed, delayMillis), body);
  }

  /**
   * Makes the job a {@linkplain WorkQueue#deadLetters dead letter} at once, because no further
   * attempt can succeed. The handler should return after this call. Failures are as for {@link
   * #complete}.
   *
   * @param reason its first 1,000 characters become the letter's error
   * @since 0.11
   */
  public void giveUp(String reason) {
    String error = ErrorText.of(Preconditions.notNull(reason, "reason"));
    var dead = new QueueStore.Settlement(claimed.claim(), QueueStore.Outcome.GIVEN_UP, error);
    settle(tx -> queue.settle(tx, List.of(dead)) == 1, tx -> {});
  }

  @JsonValue
  Map<String, Object> properties() {
    return new TreeMap<>(
        Map.of("id", id(), "attempt", attempt(), "headers", headers(), "payload", payload));
  }

  private void settle(Predicate<Transaction> endClaim, Consumer<Transaction> body) {
    Preconditions.notNull(body, "body");
    if (isSettled || hasReturned) {
      throw new IllegalStateException(
          "job "
              + id()
              + " can be completed or postponed only once, and only before its handler returns");
    }
    try {
      queue.kv.transact(tx -> {
        checkOpen(tx);
        if (attempt.isAbandoned() || !endClaim.test(tx)) {
          throw new LockLostException("job " + id(), queue.claimKey(claimed.claim()));
        }
        body.accept(tx);
        return null;
      });
      isSettled = true;
    } catch (Throwable e) {
      failedSettlement = e;
      throw e;
    }
  }

  private void checkOpen(Transaction tx) {
    try {
      queue.checkOpen(tx, queue.claimKey(claimed.claim()));
    } catch (SchemaException closed) {
      attempt.excuse();
      throw closed;
    }
  }
}
