// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import io.kvorum.api.KvException;
import io.kvorum.api.LockLostException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to run a job of a {@link WorkQueue}. It is valid until its handler returns.
 *
 * @param <J> the type of the payload
 */
public final class Job<J> {

  private final QueueStore queue;
  private final QueueStore.Claimed claimed;
  private final BooleanSupplier isAbandoned;
  private final J payload;
  private volatile boolean isCompleted;
  private volatile boolean hasReturned;
  private volatile @Nullable Throwable failedCompletion;

  private Job(
      QueueStore queue, QueueStore.Claimed claimed, BooleanSupplier isAbandoned, J payload) {
    this.queue = queue;
    this.claimed = claimed;
    this.isAbandoned = isAbandoned;
    this.payload = payload;
  }

  /** See {@link Workers.Runner}. */
  static <J> boolean run(
      QueueStore queue,
      QueueStore.Claimed claimed,
      BooleanSupplier isAbandoned,
      PayloadReader<J> payloads,
      WorkQueue.Handler<J> handler)
      throws Exception {
    Job<J> job = new Job<>(queue, claimed, isAbandoned, payloads.read(claimed));
    try {
      handler.handle(job);
    } finally {
      job.hasReturned = true;
    }
    if (!job.isCompleted && job.failedCompletion != null) {
      throw new KvException("the completion failed: " + job.failedCompletion, job.failedCompletion);
    }
    return job.isCompleted;
  }

  /** The record that was enqueued. */
  public J payload() {
    return payload;
  }

  /** The same in every attempt, and unique: an idempotency key for other systems. */
  public String id() {
    return claimed.ticket().id();
  }

  /** 1 for the first attempt. It begins at 1 again when a dead letter is retried. */
  public int attempt() {
    return claimed.ticket().failures() + 1;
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
   * @throws IllegalStateException if the job is already completed, or its handler has returned
   */
  public void complete(Consumer<Transaction> body) {
    Arguments.notNull(body, "body");
    if (isCompleted || hasReturned) {
      throw new IllegalStateException(
          "job " + id() + " can be completed once, before its handler returns");
    }
    var done = new QueueStore.Settlement(claimed.claim(), QueueStore.Outcome.DONE, "");
    try {
      queue.kv.transact(
          tx -> {
            if (isAbandoned.getAsBoolean() || queue.settle(tx, List.of(done)) == 0) {
              throw new LockLostException("job " + id(), queue.claimKey(claimed.claim()));
            }
            body.accept(tx);
            return null;
          });
      isCompleted = true;
    } catch (Throwable e) {
      failedCompletion = e;
      throw e;
    }
  }
}
