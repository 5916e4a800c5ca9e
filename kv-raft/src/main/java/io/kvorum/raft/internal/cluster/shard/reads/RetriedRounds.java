// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.reads;

import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Backoff;
import io.kvorum.raft.internal.group.read.SharedRounds;
import io.kvorum.raft.internal.net.protocol.WrongShardException;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.LeaderSignal;
import io.kvorum.raft.internal.runtime.Lifecycle;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Asks for a shared round again while it fails, until a deadline. Never blocks. */
final class RetriedRounds<T> {

  private static final Backoff BACKOFF = Backoff.ofMillis(5, 200);
  private static final long GRACE_MILLIS = 100;

  private final Supplier<CompletableFuture<T>> round;
  private final Lifecycle owner;
  private final Scheduler scheduler;
  private final Deadline deadline;
  private final CompletableFuture<T> found = new CompletableFuture<>();

  private RetriedRounds(
      Supplier<CompletableFuture<T>> round,
      Lifecycle owner,
      Scheduler scheduler,
      Deadline deadline) {
    this.round = round;
    this.owner = owner;
    this.scheduler = scheduler;
    this.deadline = deadline;
  }

  /** Fails at once if keys have moved, or if the node or client that owns the call is closing. */
  static <T> CompletableFuture<T> ask(
      SharedRounds<T> rounds, Lifecycle owner, Scheduler scheduler, Deadline deadline) {
    RetriedRounds<T> retried = new RetriedRounds<>(rounds::ask, owner, scheduler, deadline);
    retried.attempt(0);
    return retried.found;
  }

  private void attempt(int retries) {
    LeaderSignal news = scheduler.leaderSignal();
    long seen = news.count();
    CompletableFuture<Void> _ =
        scheduler
            .orTimeout(
                round.get().copy() // others wait for the same answer
                ,
                deadline.remainingMillis() + 1,
                TimeUnit.MILLISECONDS)
            .handle((answer, error) -> {
              if (error == null) {
                found.complete(answer);
              } else if (owner.isClosing()) {
                found.completeExceptionally(owner.refusal());
              } else if (WrongShardException.isReasonOf(error)) {
                found.completeExceptionally(WrongShardException.forCaller());
              } else if (!news.retry(
                  seen, BACKOFF, retries, deadline, () -> attempt(retries + 1))) {
                found.completeExceptionally(late(CompletionCause.of(error)));
              } else if (retries == 0) {
                endAfterDeadline(CompletionCause.of(error));
              }
              return null;
            });
  }

  /* A scheduler that closes drops the next attempt, but not a timeout. */
  private void endAfterDeadline(Throwable why) {
    long millis = deadline.remainingMillis() + GRACE_MILLIS;
    CompletableFuture<Boolean> _ =
        scheduler
            .orTimeout(found.copy(), millis, TimeUnit.MILLISECONDS)
            .handle((answer, error) -> error != null && found.completeExceptionally(late(why)));
  }

  private static UnavailableException late(Throwable why) {
    return new UnavailableException(
        "could not get a consistent read across the groups before the deadline: "
            + CompletionCause.reason(why),
        why);
  }
}
