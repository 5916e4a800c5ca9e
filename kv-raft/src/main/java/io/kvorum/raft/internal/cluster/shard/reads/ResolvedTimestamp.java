// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.reads;

import io.kvorum.raft.internal.cluster.shard.routes.Shard;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The resolved timestamp of the groups of one watch: nothing commits below it any more. The log of
 * an idle group stands still. So when a watch waits for a timestamp that another group has reached,
 * the leader is asked to close the timestamp; if the leader cannot, the log is pushed there.
 * Thread-safe; never blocks.
 */
final class ResolvedTimestamp {

  private static final long TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final TimestampPush pushes;
  private final Scheduler scheduler;

  /**
   * By group. A promise is noted once its last commit can be read here, and with that commit the
   * ranges of the group.
   */
  private final Map<String, PeerAnswer.Closed> closed = new ConcurrentHashMap<>();

  ResolvedTimestamp(TimestampPush pushes, Scheduler scheduler) {
    this.pushes = pushes;
    this.scheduler = scheduler;
  }

  /** Up to where a group will have no commit above a timestamp. */
  long quietTo(String group, long ts) {
    PeerAnswer.Closed known = closed.get(group);
    return known == null ? ts : known.extend(ts);
  }

  /** Completes once one group has reached a timestamp, and all others have, or have closed it. */
  CompletableFuture<Long> whenReached(List<Shard> shards, long ts) {
    Map<Shard, CompletableFuture<Long>> each = new HashMap<>();
    shards.forEach(shard -> each.put(shard, shard.access().awaitTimestamp(ts)));
    CompletableFuture<?>[] all = each.values().toArray(CompletableFuture<?>[]::new);
    CompletableFuture<Long> reached = CompletableFuture.allOf(all).thenApply(done -> ts);
    for (CompletableFuture<Long> one : each.values()) {
      CompletableFuture<Long> _ =
          one.whenComplete((value, error) -> {
            if (error != null) { // the replica stops, so the others need not be waited for
              reached.completeExceptionally(CompletionCause.of(error));
            }
          });
    }
    CompletableFuture<Void> _ =
        CompletableFuture.anyOf(all)
            .thenRun(() -> scheduler.later(TIMEOUT_NANOS, () -> hurry(each, ts)));
    CompletableFuture<Long> _ =
        reached.whenComplete((value, error) -> each.values().forEach(one -> one.cancel(false)));
    return reached;
  }

  private void hurry(Map<Shard, CompletableFuture<Long>> each, long ts) {
    if (each.values().stream().allMatch(CompletableFuture::isDone)) {
      return;
    }
    // Pushes to the highest timestamp, so that one entry serves all commits that have come
    // meanwhile.
    long highest = each.keySet().stream().mapToLong(Shard::lastCommitTs).reduce(ts, Math::max);
    each.forEach((shard, wait) -> {
      if (!wait.isDone()) {
        Object _ =
            CompletableFuture.completedFuture(shard)
                .thenCompose(same -> same.access().pauses().closeTimestamp())
                .handle((response, error) -> response != null && take(shard, response, ts, wait))
                .thenCompose(isClosed ->
                    isClosed || wait.isDone()
                        ? CompletableFuture.completedFuture(true)
                        : pushes.push(shard.access(), highest, scheduler.deadline(TIMEOUT)));
      }
    });
    scheduler.later(TIMEOUT.toNanos(), () -> hurry(each, ts));
  }

  /* False if the leader's clock is behind the timestamp. */
  private boolean take(
      Shard shard, PeerAnswer.Closed response, long ts, CompletableFuture<Long> wait) {
    if (response.extend(response.lastCommitTs()) < ts) {
      return false;
    }
    CompletableFuture<Long> readable = shard.access().awaitTimestamp(response.lastCommitTs());
    CompletableFuture<Void> _ =
        readable.thenRun(() -> {
          closed.merge(
              shard.name(), response, (old, next) -> old.closedTs() > next.closedTs() ? old : next);
          wait.complete(ts);
        });
    CompletableFuture<Long> _ = wait.whenComplete((value, error) -> readable.cancel(false));
    return true;
  }
}
