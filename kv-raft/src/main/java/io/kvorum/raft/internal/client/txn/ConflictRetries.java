// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.KeyLockedException;
import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.WriteConflictException;
import io.kvorum.api.internal.call.Backoff;
import io.kvorum.raft.internal.client.group.StartTooOldException;
import io.kvorum.raft.internal.group.health.Counts;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a transaction runs again, and when. Used for one transaction, by one thread at a
 * time.
 */
final class ConflictRetries {

  private final Deadline deadline;
  private final Counts counts;
  private final Scheduler scheduler;
  private int retries;
  private @Nullable KvException conflict;

  ConflictRetries(Deadline deadline, Counts counts, Scheduler scheduler) {
    this.deadline = deadline;
    this.counts = counts;
    this.scheduler = scheduler;
  }

  /**
   * How long to wait before the next run, in nanoseconds: a random time, so that conflicting
   * transactions do not collide again.
   *
   * @param why the run was not committed
   * @throws RuntimeException the transaction's final exception, if it is not run again
   */
  long pauseAfter(RuntimeException why, Backoff backoff) {
    KvException met = conflict(why);
    if (met == null) {
      throw atDeadline(why);
    }
    conflict = met;
    counts.conflict();
    long nanos = scheduler.backoffNanos(backoff, retries++);
    if (deadline.remainingNanos() <= nanos) {
      throw met;
    }
    counts.retry();
    return nanos;
  }

  /**
   * The transaction's final exception when a run could not even begin, or was not proposed: if that
   * is because the deadline has passed, the previous conflict is more informative.
   */
  RuntimeException atDeadline(RuntimeException why) {
    return why instanceof UnavailableException && conflict != null && deadline.hasPassed()
        ? conflict
        : why;
  }

  private static @Nullable KvException conflict(RuntimeException why) {
    if (why instanceof StartTooOldException old) {
      return old.forCaller();
    }
    return why instanceof WriteConflictException || why instanceof KeyLockedException
        ? (KvException) why
        : null;
  }
}
