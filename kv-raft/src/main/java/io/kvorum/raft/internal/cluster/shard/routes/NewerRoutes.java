// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.routes;

import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Backoff;
import io.kvorum.raft.internal.net.protocol.WrongShardException;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Finds the routes for the next attempt of a call whose keys are moving. Never blocks. */
public final class NewerRoutes {

  private static final Backoff BACKOFF = Backoff.ofMillis(1, 50);

  private NewerRoutes() {}

  /** The current routes; after a pause if they are unchanged. */
  public static CompletableFuture<RouteTable> find(
      ShardDirectory shards, RouteTable than, int retries, Deadline deadline) {
    return find(shards, than, retries, deadline, WrongShardException.forCaller());
  }

  /** The same, after a refusal that a timeout names as its cause. */
  public static CompletableFuture<RouteTable> find(
      ShardDirectory shards, RouteTable than, int retries, Deadline deadline, Throwable why) {
    long pause = shards.scheduler().backoffNanos(BACKOFF, retries);
    if (deadline.remainingNanos() <= pause) {
      return late(why);
    }
    return shards
        .catalog()
        .above(than.version(), deadline)
        .thenApply(Optional::orElseThrow)
        .thenCompose(table -> {
          if (table.version() > than.version()) {
            return CompletableFuture.completedFuture(table);
          }
          CompletableFuture<RouteTable> passed = new CompletableFuture<>();
          return shards.scheduler().after(pause, () -> passed.complete(table)) == null
              ? late(why)
              : shards // a scheduler that closes drops the pause, but not a timeout
                  .scheduler()
                  .completeOnTimeout(
                      passed, table, deadline.remainingNanos(), TimeUnit.NANOSECONDS);
        });
  }

  private static CompletableFuture<RouteTable> late(Throwable why) {
    return CompletableFuture.failedFuture(
        new UnavailableException(
            "the deadline passed while the keys were being moved to another group; try again",
            why));
  }
}
