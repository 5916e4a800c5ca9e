// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.reads;

import io.kvorum.api.ReadOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.raft.internal.client.group.BarrierCalls;
import io.kvorum.raft.internal.cluster.shard.commits.LockResolver;
import io.kvorum.raft.internal.cluster.shard.routes.Shard;
import io.kvorum.raft.internal.group.read.SharedRounds;
import io.kvorum.raft.internal.group.read.TimestampSource;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Lifecycle;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. Groups have clocks of their own, so commits with equal timestamps may be
 * far apart. A timestamp T stands for one moment in all groups if there is a moment before which
 * all commits up to T ended, and after which all others began. So the writes of all groups are held
 * up. While all groups are paused, T becomes the highest timestamp of any group, and each log is
 * brought to T. Only then do all go on: a transaction that one group decides must not commit below
 * T in another. No clock has to be right for that.
 *
 * A transaction that is decided in one group may still be prepared in another group at that moment.
 * As nothing is decided during the pause, all such parts are found and committed before T is
 * chosen.
 */

/**
 * Finds timestamps up to which a backup takes the logs of all groups, also of groups that hold no
 * keys. Reads use {@link Snapshots}. Thread-safe; never blocks.
 */
public final class GlobalTimestamps implements TimestampSource {

  private static final Duration ROUND = Duration.ofSeconds(5);

  private final Supplier<List<Shard>> shards;
  private final Function<Deadline, CompletableFuture<Integer>> groups;
  private final LockResolver lockResolver;
  private final Lifecycle owner;
  private final Scheduler scheduler;
  private final SharedRounds<Long> rounds;

  /**
   * @param shards all groups that this node knows
   * @param groups how many there are now
   */
  public GlobalTimestamps(
      Supplier<List<Shard>> shards,
      Function<Deadline, CompletableFuture<Integer>> groups,
      LockResolver lockResolver,
      Lifecycle owner,
      Scheduler scheduler) {
    this.shards = shards;
    this.owner = owner;
    this.groups = groups;
    this.lockResolver = lockResolver;
    this.scheduler = scheduler;
    this.rounds = new SharedRounds<>(scheduler, this::cut);
  }

  /** Finds a common moment for each kind of read, except a read at a given timestamp. */
  @Override
  public CompletableFuture<Long> find(ReadKeys keys, ReadOptions options, Deadline deadline) {
    Preconditions.notNull(options, "options");
    if (options instanceof ReadOptions.At at) {
      return CompletableFuture.completedFuture(at.timestamp());
    }
    return RetriedRounds.ask(rounds, owner, scheduler, deadline);
  }

  /** A pause of one of the groups. */
  private record Paused(Shard shard, BarrierCalls.Pause pause) {}

  private CompletableFuture<Long> cut() {
    Deadline deadline = scheduler.deadline(ROUND);
    List<CompletableFuture<Paused>> pauses = new ArrayList<>();
    for (Shard shard : shards.get()) {
      pauses.add(shard.access().pauses().pause().thenApply(pause -> new Paused(shard, pause)));
    }
    return all(pauses)
        .thenCompose(paused ->
            settled(paused, deadline)
                .thenCompose(now ->
                    ofAll(paused.size(), deadline)
                        .thenCombine(brought(pauses, now), (known, brought) -> now.ts())))
        .thenCompose(ts -> all(each(pauses, BarrierCalls::resume)).thenApply(resumed -> ts))
        .exceptionallyCompose(error -> {
          List<CompletableFuture<Void>> _ = each(pauses, BarrierCalls::resume);
          return CompletableFuture.failedFuture(error);
        });
  }

  /*
   * A group that has joined the store since can hold keys only if another group gave them away. No
   * group can do that while the writes are held up, so it is enough to ask for the groups in that
   * time.
   */
  private CompletableFuture<Void> ofAll(int paused, Deadline deadline) {
    return groups
        .apply(deadline)
        .thenAccept(count -> {
          if (paused < count) {
            throw new UnavailableException("a group was added during the read; try again", null);
          }
        });
  }

  /**
   * The state of the groups while they pause.
   *
   * @param ts the highest timestamp of all
   * @param isDecided whether each transaction of several groups has ended
   */
  private record Settled(long ts, boolean isDecided) {}

  /* Commits the transactions that are decided and not committed everywhere; then no commit is above
   * the result. */
  private CompletableFuture<Settled> settled(List<Paused> paused, Deadline deadline) {
    long reached = 0;
    List<CompletableFuture<Long>> ends = new ArrayList<>();
    for (Paused one : paused) {
      reached = Math.max(reached, one.pause().answer().lastCommitTs());
      for (TransactionId id : one.pause().answer().prepared()) {
        ends.add(lockResolver.settle(one.shard().access(), id, deadline));
      }
    }
    long highest = reached;
    return all(ends)
        .thenApply(times ->
            new Settled(
                times.stream().reduce(highest, Math::max),
                times.stream().noneMatch(commitTs -> commitTs == 0)));
  }

  /*
   * Only an entry in the log proves that a leader has held up the writes until then. If a transaction
   * was not decided, a later leader of its group may have decided it since, and another group may have
   * committed its part below the timestamp. So once all logs have come that far, each leader proves
   * that it still leads.
   */
  private static CompletableFuture<List<Void>> brought(
      List<CompletableFuture<Paused>> pauses, Settled now) {
    CompletableFuture<List<Void>> brought = bring(pauses, now.ts());
    return now.isDecided() ? brought : brought.thenCompose(first -> bring(pauses, now.ts()));
  }

  private static CompletableFuture<List<Void>> bring(
      List<CompletableFuture<Paused>> pauses, long ts) {
    return all(each(pauses, (calls, pause) -> calls.bring(pause, ts)));
  }

  /* Also for the pauses that have not begun yet: they would last until their limit. */
  private static List<CompletableFuture<Void>> each(
      List<CompletableFuture<Paused>> pauses,
      BiFunction<BarrierCalls, BarrierCalls.Pause, CompletableFuture<Void>> step) {
    return pauses.stream()
        .map(pause ->
            pause.thenCompose(
                paused -> step.apply(paused.shard().access().pauses(), paused.pause())))
        .toList();
  }

  private static <T extends @Nullable Object> CompletableFuture<List<T>> all(
      List<CompletableFuture<T>> futures) {
    return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> futures.stream().map(Blocking::join).toList());
  }
}
