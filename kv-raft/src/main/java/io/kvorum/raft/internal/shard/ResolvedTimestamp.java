// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.shard;

import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * How far all groups have come: nothing commits below it any more. A group that is idle stands
 * still, so its log is asked to let time pass when somebody waits for more and another group has
 * it.
 */
final class ResolvedTimestamp {

  private static final long PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final List<Shard> shards;
  private final TimestampPush pushes;
  private final Scheduler scheduler;

  ResolvedTimestamp(List<Shard> shards, TimestampPush pushes, Scheduler scheduler) {
    this.shards = shards;
    this.pushes = pushes;
    this.scheduler = scheduler;
  }

  long reached() {
    return shards.stream().mapToLong(Shard::lastCommitTs).min().orElse(0);
  }

  /** Completes once all groups have come to a timestamp. */
  CompletableFuture<Long> whenReached(long ts) {
    List<CompletableFuture<Long>> each =
        shards.stream().map(shard -> shard.access().awaitTimestamp(ts)).toList();
    CompletableFuture<?>[] all = each.toArray(CompletableFuture<?>[]::new);
    CompletableFuture<Long> reached = CompletableFuture.allOf(all).thenApply(done -> reached());
    for (CompletableFuture<Long> one : each) {
      CompletableFuture<Long> unusedOne =
          one.whenComplete(
              (value, error) -> {
                if (error != null) { // the replica stops, so the others need not be waited for
                  reached.completeExceptionally(CompletionCause.of(error));
                }
              });
    }
    CompletableFuture<Void> unused =
        CompletableFuture.anyOf(all)
            .thenRun(() -> scheduler.later(PATIENCE_NANOS, () -> hurry(reached, ts)));
    CompletableFuture<Long> unusedEnd =
        reached.whenComplete((value, error) -> each.forEach(one -> one.cancel(false)));
    return reached;
  }

  private void hurry(CompletableFuture<Long> reached, long ts) {
    if (reached.isDone()) {
      return;
    }
    // To the highest, so that one entry serves all commits that have come meanwhile.
    long highest = shards.stream().mapToLong(Shard::lastCommitTs).reduce(ts, Math::max);
    for (Shard shard : shards) {
      if (shard.lastCommitTs() < ts) {
        Object unused = pushes.push(shard.access(), highest, Deadline.after(TIMEOUT));
      }
    }
    scheduler.later(TIMEOUT.toNanos(), () -> hurry(reached, ts));
  }
}
