// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.ReadCounts;
import io.kvorum.api.internal.call.DefaultRead;
import io.kvorum.api.internal.time.HostTime;
import io.kvorum.fsm.apply.UnappliedEntries;
import io.kvorum.fsm.interpret.Footprint;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.store.ArgumentChecks;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the timestamp at which this replica's own store is to be read, and waits until the store
 * has reached that timestamp. No commit ever lands at or below such a timestamp afterwards.
 * Thread-safe; never blocks. The futures fail with UnavailableException at the deadline, and
 * complete on threads that must not be held up.
 */
public final class ReadTimestamps implements TimestampSource {

  private final RaftGroup server;
  private final ReadIndexes indexes;
  private final ReadLease lease;
  private final ReadCounters counts;
  private final AppliedWaiters applied;
  private final UnappliedEntries unapplied;
  private final ForkCheck forks;
  private final Executor readers;
  private final Scheduler scheduler;
  private final Supplier<KvException> closed;
  private final Freshness freshness;

  /**
   * @param readers read the records that are not in memory
   * @param closed the exception with which a read fails once the timer is closed
   */
  public ReadTimestamps(
      RaftGroup server,
      ReadIndexes indexes,
      ReadLease lease,
      ReadCounters counts,
      AppliedWaiters applied,
      UnappliedEntries unapplied,
      ForkCheck forks,
      Executor readers,
      Scheduler scheduler,
      Supplier<KvException> closed) {
    this.server = server;
    this.indexes = indexes;
    this.lease = lease;
    this.counts = counts;
    this.applied = applied;
    this.unapplied = unapplied;
    this.forks = forks;
    this.readers = readers;
    this.scheduler = scheduler;
    this.closed = closed;
    this.freshness = new Freshness(scheduler::hostTime);
  }

  @Override
  public CompletableFuture<Long> find(ReadKeys keys, ReadOptions options, Deadline deadline) {
    ArgumentChecks.notNull(options, "options");
    if (options instanceof ReadOptions.AtLeast atLeast) {
      return committed(atLeast.commitTs(), deadline);
    } else if (options instanceof ReadOptions.At at) {
      return committed(at.timestamp(), deadline)
          .thenCompose(reached -> forks.check(at.timestamp(), readers));
    } else if (options instanceof ReadOptions.Stale stale) {
      return notOlderThan(stale.maxAge(), deadline);
    }
    return confirm(footprint -> true, keys.nameLock(), options, deadline)
        .thenApply(NarrowTimestamp::value);
  }

  @Override
  public CompletableFuture<NarrowTimestamp> findNarrow(
      ReadKeys keys, ReadOptions options, Deadline deadline) {
    return isNewest(options)
        ? confirm(keys::meet, keys.nameLock(), options, deadline)
        : find(keys, options, deadline).thenApply(NarrowTimestamp::ofAllKeys);
  }

  /** Whether the options ask for the newest state. */
  public static boolean isNewest(ReadOptions options) {
    return options instanceof ReadOptions.Linearizable || options instanceof ReadOptions.Lease;
  }

  /* A read of a lock decides who holds it, so it relies on no clock unless its caller says so. */
  private CompletableFuture<NarrowTimestamp> confirm(
      Predicate<Footprint> isRead, boolean isOfLocks, ReadOptions options, Deadline deadline) {
    boolean asksForLease = options instanceof ReadOptions.Lease;
    boolean mayBeLocal = asksForLease || (DefaultRead.is(options) && !isOfLocks);
    boolean byLease = (mayBeLocal && lease.want()) || asksForLease;
    HostTime began = scheduler.hostTime(); // before any index is taken
    ReadIndex known = byLease ? knownHere() : null;
    if (known != null && known.index() <= applied.applied().index()) {
      counts.read(ReadCounts.Way.LOCAL);
      return CompletableFuture.completedFuture(NarrowTimestamp.ofAllKeys(applied.lastCommitTs()));
    } else if (known != null && leaveAlone(known, isRead)) {
      counts.read(ReadCounts.Way.LOCAL);
      return CompletableFuture.completedFuture(
          passing(known, () -> find(ReadKeys.all(), options, deadline)));
    }
    if (known != null && known.index() <= server.commitIndex()) { // else it may never commit
      counts.read(ReadCounts.Way.LOCAL);
      return reach(known, began, deadline).thenApply(NarrowTimestamp::ofAllKeys);
    }
    counts.read(mayBeLocal ? ReadCounts.Way.ASKED : ReadCounts.Way.LINEARIZABLE);
    return indexes
        .find(deadline, true, byLease)
        .thenCompose(
            found ->
                found.index() > applied.applied().index() && leaveAlone(found, isRead)
                    ? CompletableFuture.completedFuture(
                        passing(found, () -> reach(found, began, deadline)))
                    : reach(found, began, deadline).thenApply(NarrowTimestamp::ofAllKeys));
  }

  /* An entry that is applied later no longer shows among the unapplied ones, so it voids the check. */
  private NarrowTimestamp passing(ReadIndex upTo, Supplier<CompletableFuture<Long>> widened) {
    long timestamp = applied.lastCommitTs();
    return new NarrowTimestamp(
        timestamp,
        more -> leaveAlone(upTo, more::meet) && applied.lastCommitTs() == timestamp,
        widened);
  }

  /* An index for a read that begins now, found without a message; null if there is none. */
  private @Nullable ReadIndex knownHere() {
    ReadIndex held = lease.index();
    return held != null ? held : indexes.leased();
  }

  private boolean leaveAlone(ReadIndex upTo, Predicate<Footprint> isRead) {
    return unapplied.leaveAlone(upTo.term(), upTo.index(), isRead);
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

  private CompletableFuture<Long> reach(ReadIndex found, HostTime began, Deadline deadline) {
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
    HostTime began = scheduler.hostTime();
    return indexes.find(deadline, true, false).thenCompose(found -> reach(found, began, deadline));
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
