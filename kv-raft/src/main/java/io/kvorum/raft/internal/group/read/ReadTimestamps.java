// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.DefaultRead;
import io.kvorum.fsm.apply.UnappliedEntries;
import io.kvorum.fsm.interpret.Footprint;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.store.ArgumentChecks;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Finds the timestamp at which this replica's own store is to be read, and waits until the store
 * has reached that timestamp. No commit ever lands at or below such a timestamp afterwards.
 * Thread-safe; never blocks. The futures fail with UnavailableException at the deadline, and
 * complete on threads that must not be held up.
 */
public final class ReadTimestamps implements TimestampSource {

  private final ReadIndexes indexes;
  private final AppliedWaiters applied;
  private final UnappliedEntries unapplied;
  private final ForkCheck forks;
  private final Scheduler scheduler;
  private final Supplier<KvException> closed;
  private final Freshness freshness;

  /**
   * @param closed the exception with which a read fails once the timer is closed
   */
  public ReadTimestamps(
      ReadIndexes indexes,
      AppliedWaiters applied,
      UnappliedEntries unapplied,
      ForkCheck forks,
      Scheduler scheduler,
      Supplier<KvException> closed) {
    this.indexes = indexes;
    this.applied = applied;
    this.unapplied = unapplied;
    this.forks = forks;
    this.scheduler = scheduler;
    this.closed = closed;
    this.freshness = new Freshness(scheduler::nanos);
  }

  @Override
  public CompletableFuture<Long> find(ReadOptions options, Deadline deadline) {
    ArgumentChecks.notNull(options, "options");
    if (options instanceof ReadOptions.AtLeast atLeast) {
      return committed(atLeast.commitTs(), deadline);
    } else if (options instanceof ReadOptions.At at) {
      return committed(at.timestamp(), deadline)
          .thenApply(
              reached -> {
                forks.check(at.timestamp());
                return at.timestamp();
              });
    } else if (options instanceof ReadOptions.Stale stale) {
      return notOlderThan(stale.maxAge(), deadline);
    }
    return confirmed(deadline, options instanceof ReadOptions.Lease);
  }

  @Override
  public CompletableFuture<Long> find(byte[] key, ReadOptions options, Deadline deadline) {
    return findOnly(footprint -> footprint.touches(key), options, deadline);
  }

  @Override
  public CompletableFuture<Long> findAll(
      List<byte[]> keys, ReadOptions options, Deadline deadline) {
    return findOnly(footprint -> keys.stream().anyMatch(footprint::touches), options, deadline);
  }

  @Override
  public CompletableFuture<Long> findOnly(KeyRange keys, ReadOptions options, Deadline deadline) {
    return findOnly(footprint -> footprint.touches(keys), options, deadline);
  }

  @Override
  public CompletableFuture<Long> findOnly(
      List<KeyRange> keys, ReadOptions options, Deadline deadline) {
    return findOnly(footprint -> keys.stream().anyMatch(footprint::touches), options, deadline);
  }

  private CompletableFuture<Long> findOnly(
      Predicate<Footprint> isRead, ReadOptions options, Deadline deadline) {
    return options instanceof ReadOptions.Linearizable || options instanceof ReadOptions.Lease
        ? confirm(isRead, options, deadline).thenApply(Confirmation::timestamp)
        : find(options, deadline);
  }

  /**
   * As {@link #findOnly(List, ReadOptions, Deadline)}, for the keys that a transaction has read.
   */
  public CompletableFuture<Confirmation> confirm(List<KeyRange> keys, Deadline deadline) {
    return confirm(
        footprint -> keys.stream().anyMatch(footprint::touches), DefaultRead.OPTIONS, deadline);
  }

  private CompletableFuture<Confirmation> confirm(
      Predicate<Footprint> isRead, ReadOptions options, Deadline deadline) {
    long began = scheduler.nanos();
    return indexes
        .find(deadline, true, options instanceof ReadOptions.Lease)
        .thenCompose(
            found ->
                found.index() > applied.applied().index()
                        && unapplied.leaveAlone(found.term(), found.index(), isRead)
                    ? CompletableFuture.completedFuture(
                        new Confirmation(
                            applied.lastCommitTs(), () -> reach(found, began, deadline)))
                    : reach(found, began, deadline).thenApply(Confirmation::ofAllKeys));
  }

  /**
   * Completes once all entries that are committed now are applied. The call is no read, and does
   * not count for the freshness of stale reads.
   */
  public CompletableFuture<LogPosition> catchUp(Deadline deadline) {
    return indexes
        .find(deadline, true, false)
        .thenCompose(found -> applied(found.index(), deadline));
  }

  /** Completes once the log entry with this index is applied. */
  public CompletableFuture<LogPosition> applied(long index, Deadline deadline) {
    return within(
        deadline,
        applied.await(index),
        () ->
            "log index "
                + index
                + " was not applied before the deadline; this replica is at "
                + applied.applied().index());
  }

  /* The newest timestamp once it is at or above the requested timestamp. */
  private CompletableFuture<Long> committed(long commitTs, Deadline deadline) {
    return within(
        deadline,
        applied.awaitTimestamp(commitTs),
        () ->
            "no commit at or above timestamp "
                + commitTs
                + " was applied before the deadline; this replica is at "
                + applied.lastCommitTs());
  }

  private CompletableFuture<Long> confirmed(Deadline deadline, boolean byLease) {
    long began = scheduler.nanos();
    return indexes
        .find(deadline, true, byLease)
        .thenCompose(found -> reach(found, began, deadline));
  }

  private CompletableFuture<Long> reach(ReadIndex found, long began, Deadline deadline) {
    return applied(found.index(), deadline)
        .thenApply(
            position -> {
              freshness.caughtUp(began);
              return applied.lastCommitTs();
            });
  }

  private CompletableFuture<Long> notOlderThan(Duration maxAge, Deadline deadline) {
    if (freshness.isWithin(maxAge)) {
      return CompletableFuture.completedFuture(applied.lastCommitTs());
    }
    return confirmed(deadline, false);
  }

  private <T> CompletableFuture<T> within(
      Deadline deadline, CompletableFuture<T> future, Supplier<String> problem) {
    if (future.isDone()) {
      return future;
    }
    Future<?> alarm =
        scheduler.after(
            deadline.remainingNanos(),
            () -> future.completeExceptionally(new UnavailableException(problem.get(), null)));
    if (alarm == null) {
      future.completeExceptionally(closed.get());
    } else {
      CompletableFuture<T> unused = future.whenComplete((v, error) -> alarm.cancel(false));
    }
    return future;
  }
}
