// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import io.kvorum.api.Commit;
import io.kvorum.api.KeyLockedException;
import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Backoff;
import io.kvorum.raft.internal.group.health.Counts;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A write to one group that is sent again, until its deadline, while transactions lock its keys.
 * Over several groups that is normal, and lasts as long as a commit takes.
 */
public final class LockRetries {

  private static final Backoff BACKOFF = Backoff.ofMillis(1, 50);

  /* The write keeps its deadline itself; this is for a timer that is closed between two attempts. */
  private static final long GRACE_MILLIS = 2_000;

  private final Function<Deadline, GroupWrites.Submitted> way;
  private final Deadline deadline;
  private final Scheduler scheduler;
  private final Counts counts;
  private final CompletableFuture<Commit> result = new CompletableFuture<>();
  private final Object mutex = new Object();

  // guarded by mutex
  private GroupWrites.@Nullable Submitted current;
  private boolean givenUp;
  private int retries;

  /**
   * @param way submits the write once
   */
  public LockRetries(
      Function<Deadline, GroupWrites.Submitted> way,
      Deadline deadline,
      Scheduler scheduler,
      Counts counts) {
    this.way = way;
    this.counts = counts;
    this.deadline = deadline;
    this.scheduler = scheduler;
  }

  /** Submits the write; an exception of the first attempt is thrown to the caller. */
  public GroupWrites.Submitted submit() {
    attempt();
    return new GroupWrites.Submitted(deadline, this::giveUp, result);
  }

  private void attempt() {
    synchronized (mutex) {
      if (givenUp) {
        return;
      }
      GroupWrites.Submitted submitted = way.apply(deadline);
      current = submitted;
      CompletableFuture<Commit> _ = submitted.commit().whenComplete(this::ended);
    }
  }

  private void ended(@Nullable Commit commit, @Nullable Throwable error) {
    if (commit != null) {
      result.complete(commit);
      return;
    }
    Throwable cause = error == null ? new IllegalStateException() : CompletionCause.of(error);
    if (!(cause instanceof KeyLockedException) || !isSentAgain()) {
      result.completeExceptionally(cause);
    }
  }

  private boolean isSentAgain() {
    synchronized (mutex) {
      current = null;
      if (retries == 0) {
        CompletableFuture<Boolean> _ =
            scheduler
                .orTimeout(
                    result.copy(), deadline.remainingMillis() + GRACE_MILLIS, TimeUnit.MILLISECONDS)
                .handle((commit, error) ->
                    !result.isDone()
                        && result.completeExceptionally(giveUp("the deadline has passed", null)));
      }
      counts.conflict();
      boolean isSent = scheduler.retry(BACKOFF, retries++, deadline, this::again);
      if (isSent) {
        counts.retry();
      }
      return isSent;
    }
  }

  private void again() {
    try {
      attempt();
    } catch (RuntimeException e) {
      result.completeExceptionally(e);
    }
  }

  private KvException giveUp(String why, @Nullable Throwable cause) {
    synchronized (mutex) {
      givenUp = true;
      return current == null
          ? new UnavailableException(
              why + "; one of the keys to write was locked by a transaction", cause)
          : current.giveUp().because(why, cause);
    }
  }
}
