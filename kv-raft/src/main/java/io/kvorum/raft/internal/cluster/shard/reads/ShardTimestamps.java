// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.reads;

import io.kvorum.api.ReadOptions;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.CachedReader;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.raft.internal.client.group.BarrierCalls;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.cluster.shard.commits.LockResolver;
import io.kvorum.raft.internal.cluster.shard.routes.OwnedRanges;
import io.kvorum.raft.internal.group.read.NarrowTimestamp;
import io.kvorum.raft.internal.group.read.TimestampSource;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. A transaction over several groups is decided in one of them, and committed
 * in the others a moment later. A caller that has read the transaction in one group must not miss
 * it in another. So a read checks, after it has its timestamp ts, whether the group holds a part
 * that could be missing at ts: a part that is still prepared, or a part that has committed above ts
 * since. Every transaction that was decided before the read began was prepared here before that, so
 * its part is of one of these two kinds.
 *
 * The read first checks the locks on its keys, then the time of the last such commit: a part that
 * is in neither was there at ts. If that time is above ts, the read takes the newest timestamp that
 * is applied here. Of the parts that are prepared, those that are decided are committed now, and
 * the others have not happened yet.
 */

/** Finds timestamps at which no decided transaction is missing. Thread-safe; never blocks. */
public final class ShardTimestamps implements TimestampSource {

  /** After this many timestamps that were too old, the group's writes are held up. */
  private static final int MAX_PASSES = 16;

  private final GroupClient group;
  private final @Nullable OwnedRanges held;
  private final LockResolver lockResolver;

  private final BiFunction<Long, Deadline, CompletableFuture<?>> follow;
  private final Executor readers;

  /**
   * @param held the ranges that the group holds: reads of other keys are refused; null: no read is
   *     refused
   * @param follow brings the log to a timestamp if some group has reached it
   */
  public ShardTimestamps(
      GroupClient group,
      @Nullable OwnedRanges held,
      LockResolver lockResolver,
      BiFunction<Long, Deadline, CompletableFuture<?>> follow,
      Executor readers) {
    this.group = group;
    this.held = held;
    this.lockResolver = lockResolver;

    this.follow = follow;
    this.readers = readers;
  }

  @Override
  public CompletableFuture<Long> find(ReadKeys keys, ReadOptions options, Deadline deadline) {
    return ofHeld(keys, false, options, deadline);
  }

  @Override
  public CompletableFuture<NarrowTimestamp> findNarrow(
      ReadKeys keys, ReadOptions options, Deadline deadline) {
    return ofHeld(keys, true, options, deadline)
        .thenApply(ts -> NarrowTimestamp.of(ts, () -> find(ReadKeys.all(), options, deadline)));
  }

  /*
   * The group has reached the timestamp, and has applied every move from before the read began.
   * If the group holds the keys after that, no other group had taken them then.
   */
  private CompletableFuture<Long> ofHeld(
      ReadKeys keys, boolean isNarrow, ReadOptions options, Deadline deadline) {
    CompletableFuture<Long> found = new Search(keys, isNarrow, options, deadline).run();
    OwnedRanges known = held;
    return known == null || keys instanceof ReadKeys.Ranges
        ? found
        : found.thenCompose(ts -> known.checkReadable(keys.ranges(), ts, group.store(), readers));
  }

  /*
   * The timestamp may come from another group, while this group is idle. A timestamp that no group
   * has reached is waited for, as in a single group.
   */
  private CompletableFuture<Long> reached(long ts, ReadOptions options, Deadline deadline) {
    TimestampSource timestamps = group.timestamps();
    if (group.lastCommitTs() >= ts) {
      return timestamps.find(ReadKeys.all(), options, deadline);
    }
    return timestamps
        .newest(deadline)
        .thenCompose(newest -> {
          if (newest < ts) {
            var _ = follow.apply(ts, deadline);
          }
          return timestamps.find(ReadKeys.all(), options, deadline);
        });
  }

  /**
   * The parts of transactions that a read could miss.
   *
   * @param prepared those that write its keys
   * @param lastCommitTs of any part
   */
  private record Parts(Set<TransactionId> prepared, long lastCommitTs) {

    static Parts at(long ts, ReadKeys keys, StoreReader store) {
      StateReads.TwoPhases now = StateReads.twoPhases(store);
      if (now.lastCommitTs() > ts || now.prepared() == 0) {
        return new Parts(Set.of(), now.lastCommitTs());
      }
      Set<TransactionId> writers = new HashSet<>();
      keys.ranges().forEach(range -> writers.addAll(StateReads.writersIn(store, range)));
      return new Parts(writers, StateReads.twoPhases(store).lastCommitTs());
    }
  }

  /** One read that looks for its timestamp. */
  private final class Search {

    private final ReadKeys keys;
    private final boolean isNarrow;
    private final ReadOptions options;
    private final Deadline deadline;
    private int passes;

    Search(ReadKeys keys, boolean isNarrow, ReadOptions options, Deadline deadline) {
      this.isNarrow = isNarrow;
      this.keys = keys;
      this.options = options;
      this.deadline = deadline;
    }

    CompletableFuture<Long> run() {
      if (options instanceof ReadOptions.At at) {
        return reached(at.timestamp(), options, deadline);
      }
      CompletableFuture<Long> found =
          options instanceof ReadOptions.AtLeast atLeast
              ? reached(atLeast.commitTs(), options, deadline)
              : newest();
      return found.thenCompose(this::settled);
    }

    private CompletableFuture<Long> newest() {
      TimestampSource own = group.timestamps();
      if (!group.isLocal()) {
        return own.find(ReadKeys.all(), options, deadline);
      }
      return isNarrow
          ? own.findNarrow(keys, options, deadline).thenApply(NarrowTimestamp::value)
          : own.find(keys, options, deadline);
    }

    private CompletableFuture<Long> settled(long ts) {
      return CachedReader.read(group.store(), readers, store -> Parts.at(ts, keys, store))
          .thenCompose(parts -> settled(ts, parts));
    }

    private CompletableFuture<Long> settled(long ts, Parts parts) {
      if (parts.lastCommitTs() > ts) {
        return after(parts.lastCommitTs());
      } else if (parts.prepared().isEmpty()) {
        return CompletableFuture.completedFuture(ts);
      }
      return CompletableFuture.completedFuture(parts.prepared())
          .thenComposeAsync(this::settle, readers)
          .thenCompose(last -> last > ts ? after(last) : CompletableFuture.completedFuture(ts));
    }

    /* Goes on once the commit that was missing can be read here. */
    private CompletableFuture<Long> after(long commitTs) {
      return group
          .timestamps()
          .find(ReadKeys.all(), ReadOptions.atLeast(commitTs), deadline)
          .thenComposeAsync(this::again, readers);
    }

    private CompletableFuture<Long> again(long ts) {
      if (deadline.hasPassed()) {
        throw new UnavailableException(
            "could not get a consistent snapshot before the deadline: cross-group"
                + " transactions kept changing the keys",
            null);
      }
      return ++passes == MAX_PASSES ? paused() : settled(ts);
    }

    /* No further part is prepared meanwhile, so the search ends. Without the pause it only goes on. */
    private CompletableFuture<Long> paused() {
      BarrierCalls calls = group.pauses();
      CompletableFuture<BarrierCalls.Pause> pause = calls.pause();
      return pause
          .handle((begun, error) -> group.lastCommitTs())
          .thenComposeAsync(this::settled, readers)
          .whenComplete((ts, error) -> {
            CompletableFuture<Void> _ = pause.thenCompose(calls::resume);
          });
    }

    /* When the last of these parts was committed here; 0: none was. */
    private CompletableFuture<Long> settle(Set<TransactionId> parts) {
      CompletableFuture<Long> last = CompletableFuture.completedFuture(0L);
      for (TransactionId id : parts) {
        last = last.thenCombine(lockResolver.settle(group, id, deadline), Math::max);
      }
      return last.exceptionallyCompose(error ->
          CompletableFuture.failedFuture(
              new UnavailableException(
                  "could not determine the outcome of a cross-group transaction: "
                      + CompletionCause.reason(error),
                  error)));
    }
  }
}
