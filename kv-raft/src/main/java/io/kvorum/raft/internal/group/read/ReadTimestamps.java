// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.internal.ReadCounts;
import io.kvorum.api.internal.time.HostTime;
import io.kvorum.fsm.apply.UnappliedEntries;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.net.protocol.ReadKind;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Finds the timestamp at which this replica's own store is to be read, and waits until the store
 * has reached that timestamp. No commit ever lands at or below such a timestamp afterwards.
 * Thread-safe; never blocks. The futures fail with UnavailableException at the deadline, and
 * complete on threads that must not be held up.
 */
public final class ReadTimestamps implements TimestampSource {

  /** How often a read of a replica that is far behind looks for the newest state. */
  private static final int MAX_ROUNDS = 3;

  private final RaftGroup server;
  private final ReadIndexes indexes;
  private final ReadLease lease;
  private final ReadCounters counts;
  private final BoundedWaits waits;
  private final AppliedWaiters applied;
  private final UnappliedEntries unapplied;
  private final ForkCheck forks;
  private final BiFunction<Long, Deadline, CompletableFuture<?>> passTime;
  private final Executor readers;
  private final Scheduler scheduler;
  private final long maxRoundNanos;
  private final Freshness freshness;

  /**
   * @param passTime brings the time of the log to a timestamp
   * @param readers read the records that are not in memory
   */
  public ReadTimestamps(
      RaftGroup server,
      ReadIndexes indexes,
      ReadLease lease,
      ReadCounters counts,
      BoundedWaits waits,
      UnappliedEntries unapplied,
      ForkCheck forks,
      BiFunction<Long, Deadline, CompletableFuture<?>> passTime,
      Executor readers,
      Duration retention) {
    this.server = server;
    this.indexes = indexes;
    this.lease = lease;
    this.counts = counts;
    this.waits = waits;
    this.applied = waits.applied();
    this.unapplied = unapplied;
    this.forks = forks;
    this.passTime = passTime;
    this.readers = readers;
    this.scheduler = waits.scheduler();
    this.maxRoundNanos = retention.toNanos() / 2;
    this.freshness = new Freshness(scheduler::hostTime);
  }

  @Override
  public CompletableFuture<Long> find(ReadKeys keys, ReadOptions options, Deadline deadline) {
    return switch (options) {
      case ReadOptions.AtLeast atLeast -> waits.forCommit(atLeast.commitTs(), deadline);
      case ReadOptions.At at ->
          reachTimestamp(at.timestamp(), deadline)
              .thenCompose(reached -> forks.check(at.timestamp(), readers));
      case ReadOptions.Stale stale -> notOlderThan(stale.maxAge(), deadline);
      default -> ofAllKeys(kindFor(keys, ReadKind.of(options)), deadline);
    };
  }

  @Override
  public CompletableFuture<NarrowTimestamp> findNarrow(
      ReadKeys keys, ReadOptions options, Deadline deadline) {
    ReadKind kind = ReadKind.of(options);
    return kind.isNewest()
        ? new NewestRead(keys, kindFor(keys, kind), deadline).find(1)
        : find(keys, options, deadline).thenApply(NarrowTimestamp::ofAllKeys);
  }

  private CompletableFuture<Long> reachTimestamp(long ts, Deadline deadline) {
    long newest = applied.lastCommitTs();
    if (LogTime.isUnixTime(ts, newest)) {
      return CompletableFuture.failedFuture(
          new InvalidArgumentException(
              ts
                  + " is no timestamp of this store, but looks like a time since 1970; pass an Instant, or the timestamp of a commit or read"));
    } else if (ts <= newest || !LogTime.endsMillisecond(ts)) {
      return waits.forCommit(ts, deadline);
    }
    // An Instant. No commit of a quiet group may ever reach it.
    return catchUp(deadline)
        .thenCompose(caughtUp ->
            ts <= applied.lastCommitTs()
                ? CompletableFuture.completedFuture(null)
                : passTimeTo(ts, deadline))
        .thenCompose(passed -> waits.forCommit(ts, deadline));
  }

  private CompletableFuture<?> passTimeTo(long ts, Deadline deadline) {
    return passTime
        .apply(ts, deadline)
        .handle((passed, error) -> {
          if (error != null && CompletionCause.of(error) instanceof InvalidArgumentException) {
            throw new InvalidArgumentException(
                Instant.ofEpochMilli(LogTime.millisOf(ts))
                    + " is in the future, by the clock of the leader");
          }
          return error == null; // the wait for the timestamp tells of any other failure
        });
  }

  /* A read of a lock decides who holds it, so it relies on no clock unless its caller says so. */
  private static ReadKind kindFor(ReadKeys keys, ReadKind asked) {
    return asked == ReadKind.DEFAULT && keys.nameLock() ? ReadKind.LINEARIZABLE : asked;
  }

  private CompletableFuture<Long> ofAllKeys(ReadKind kind, Deadline deadline) {
    return new NewestRead(ReadKeys.all(), kind, deadline).find(1).thenApply(NarrowTimestamp::value);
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
    return waits.forIndex(index, deadline);
  }

  private CompletableFuture<Long> reach(ReadIndex found, HostTime began, Deadline deadline) {
    return applied(found.index(), deadline)
        .thenApply(position -> {
          freshness.caughtUp(began);
          return applied.lastCommitTs();
        });
  }

  private CompletableFuture<Long> notOlderThan(Duration maxAge, Deadline deadline) {
    Freshness.Passed passed = freshness.passedAbove(applied.applied().index());
    if (!freshness.isWithin(maxAge)) {
      HostTime began = scheduler.hostTime();
      return indexes
          .find(deadline, true, false)
          .thenCompose(found -> reach(found, began, deadline));
    } else if (passed == null || passed.awaitedUntil() - scheduler.nanos() <= 0) {
      return CompletableFuture.completedFuture(applied.lastCommitTs());
    }
    // The state is fresh enough already, so a wait in vain is no failure.
    long patience =
        Math.min(passed.awaitedUntil() - scheduler.nanos(), deadline.remainingNanos() / 2);
    return applied(passed.upTo().index(), deadline.atMost(NANOSECONDS.toMillis(patience)))
        .handle((reached, inVain) -> applied.lastCommitTs());
  }

  /** One round of a read that must see every acknowledged write to its keys. */
  private final class NewestRead {
    private final ReadKeys keys;
    private final ReadKind kind;
    private final Deadline deadline;
    private final boolean byLease;
    private final HostTime began = scheduler.hostTime(); // before any index is taken

    NewestRead(ReadKeys keys, ReadKind kind, Deadline deadline) {
      this.keys = keys;
      this.kind = kind;
      this.deadline = deadline;
      this.byLease = (kind != ReadKind.LINEARIZABLE && lease.want()) || kind == ReadKind.LEASE;
    }

    /* A state that took much of the retention to reach is about to be compacted, while the replica races on. */
    CompletableFuture<NarrowTimestamp> find(int round) {
      ReadIndex known = byLease ? knownHere() : null;
      CompletableFuture<NarrowTimestamp> found = known == null ? ask() : settle(known, true);
      if (found.isDone() || round == MAX_ROUNDS) {
        return found;
      }
      return found.thenCompose(timestamp ->
          scheduler.hostTime().maxNanosSince(began) <= maxRoundNanos
              ? found
              : new NewestRead(keys, kind, deadline).find(round + 1));
    }

    /* An index that is found without a message; null if there is none. */
    private @Nullable ReadIndex knownHere() {
      ReadIndex held = lease.index();
      return held != null ? held : indexes.leased();
    }

    private CompletableFuture<NarrowTimestamp> ask() {
      counts.read(
          kind == ReadKind.LINEARIZABLE ? ReadCounts.Way.LINEARIZABLE : ReadCounts.Way.ASKED);
      return indexes.find(deadline, true, byLease).thenCompose(found -> settle(found, false));
    }

    private CompletableFuture<NarrowTimestamp> settle(ReadIndex upTo, boolean isLocal) {
      boolean isApplied = upTo.index() <= applied.applied().index();
      if (isApplied && isLocal) {
        counts.read(ReadCounts.Way.LOCAL);
        return CompletableFuture.completedFuture(NarrowTimestamp.ofAllKeys(applied.lastCommitTs()));
      }
      UnappliedEntries.Span span =
          isApplied || keys.equals(ReadKeys.all())
              ? null
              : unapplied.upTo(upTo.term(), upTo.index());
      return span == null
          ? await(upTo.index(), upTo, null, isLocal)
          : span.settlesAt(keys, readers).thenCompose(needed -> await(needed, upTo, span, isLocal));
    }

    private CompletableFuture<NarrowTimestamp> await(
        long needed, ReadIndex upTo, UnappliedEntries.@Nullable Span span, boolean isLocal) {
      if (isLocal && !isCommitted(needed)) { // H6
        return ask();
      } else if (isLocal) {
        counts.read(ReadCounts.Way.LOCAL);
      }
      if (span == null || needed >= upTo.index()) {
        return reach(upTo, began, deadline).thenApply(NarrowTimestamp::ofAllKeys);
      }
      freshness.pass(upTo, began);
      return applied(needed, deadline)
          .thenApply(reached ->
              new NarrowTimestamp(
                  applied.lastCommitTs(),
                  more -> span.settlesAt(more) <= reached.index(),
                  () ->
                      isLocal && !isCommitted(upTo.index())
                          ? ofAllKeys(kind, deadline)
                          : reach(upTo, began, deadline)));
    }

    private boolean isCommitted(long index) {
      return index <= applied.applied().index() || index <= server.commitIndex();
    }
  }
}
