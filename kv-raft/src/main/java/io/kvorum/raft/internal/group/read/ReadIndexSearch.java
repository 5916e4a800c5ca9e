// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Backoff;
import io.kvorum.raft.internal.net.protocol.NotConfirmedException;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.OpenCalls;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.UnansweredCalls;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The search of one read for its index: asks again, until the deadline, while there is no leader.
 * At most one attempt is under way or due.
 */
final class ReadIndexSearch extends OpenCalls.Call {

  private static final Backoff BACKOFF = Backoff.ofMillis(5, 100);

  /** The source of the read index. Methods must not block. */
  interface Oracle {

    /** Asks the current leader; null if another replica leads, and must not be asked. */
    @Nullable CompletableFuture<ReadIndex> ask();

    /** The first part of the error message when no leader gave an index in time. */
    String cause(String lastError);
  }

  private final Oracle oracle;
  private final Scheduler scheduler;
  private final Deadline deadline;
  private final OpenCalls<ReadIndexSearch> open;
  private final UnansweredCalls unanswered;
  private final CompletableFuture<ReadIndex> result = new CompletableFuture<>();
  private volatile String lastError = "the leader did not answer";

  // of the attempt under way
  private int retries;
  private long newsSeen;

  ReadIndexSearch(
      Oracle oracle,
      Scheduler scheduler,
      Deadline deadline,
      OpenCalls<ReadIndexSearch> open,
      UnansweredCalls unanswered) {
    this.oracle = oracle;
    this.scheduler = scheduler;
    this.deadline = deadline;
    this.open = open;
    this.unanswered = unanswered;
  }

  CompletableFuture<ReadIndex> result() {
    return result;
  }

  void start() {
    open.add(this, deadline.remainingNanos());
    attempt();
  }

  void fail(RuntimeException error) {
    if (result.completeExceptionally(error)) {
      open.remove(this);
    }
  }

  private void attempt() {
    if (result.isDone()) {
      return;
    }
    if (deadline.hasPassed()) { // the alarm is late
      expire();
      return;
    }
    newsSeen = scheduler.leaderSignal().count();
    CompletableFuture<ReadIndex> answer = oracle.ask();
    if (answer == null) {
      unanswered.answered();
      fail(new NotConfirmedException("this replica is not the leader"));
      return;
    }
    CompletableFuture<Void> _ =
        answer.handle( // one stage for both ends: each of them may lead to an attempt
            (index, error) -> {
              answered(index, error);
              return null;
            });
  }

  private void answered(@Nullable ReadIndex index, @Nullable Throwable error) {
    if (index == null) {
      tryLater(NotConfirmedException.why(error));
      return;
    }
    unanswered.answered(); // also if it is too late for this read
    if (result.complete(index)) {
      open.remove(this);
    }
  }

  private void tryLater(String why) {
    lastError = why;
    long pause = Math.min(scheduler.backoffNanos(BACKOFF, retries++), deadline.remainingNanos());
    boolean _ = scheduler.leaderSignal().await(newsSeen, pause, this::attempt);
  }

  @Override
  protected void expire() {
    fail(
        new UnavailableException(
            oracle.cause(lastError) + "; no leader confirmed the read before its deadline", null));
  }
}
