// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.shard;

import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.protocol.WrongShardException;
import io.kvorum.raft.internal.runtime.Backoff;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes a call again when a group has answered that it does not hold the keys: they have moved
 * since this node has read the catalog, or are on the way, which takes a moment. Thread-safe.
 */
final class Rerouting {

  private static final Backoff BACKOFF = Backoff.ofMillis(1, 50);

  private final Shards shards;
  private final Scheduler scheduler;

  Rerouting(Shards shards) {
    this.shards = shards;
    this.scheduler = shards.scheduler();
  }

  /** Makes a call in this thread, which may wait. */
  <T extends @Nullable Object> T call(Deadline deadline, Function<RouteTable, T> call) {
    for (int retries = 0; ; retries++) {
      RouteTable table = shards.table();
      try {
        return call.apply(table);
      } catch (UnavailableException e) {
        if (!WrongShardException.isReasonOf(e)) {
          throw e;
        }
        Object unused =
            Waiting.until(deadline, newer(table, retries, deadline, e), UnavailableException::new);
      }
    }
  }

  /** Makes a call that does not wait. */
  <T extends @Nullable Object> CompletableFuture<T> callAsync(
      Deadline deadline, Function<RouteTable, CompletableFuture<T>> call) {
    return callAsync(deadline, call, 0);
  }

  private <T extends @Nullable Object> CompletableFuture<T> callAsync(
      Deadline deadline, Function<RouteTable, CompletableFuture<T>> call, int retries) {
    RouteTable table = shards.table();
    return call.apply(table)
        .exceptionallyCompose(
            error ->
                WrongShardException.isReasonOf(error)
                    ? newer(table, retries, deadline, CompletionCause.of(error))
                        .thenCompose(next -> callAsync(deadline, call, retries + 1))
                    : CompletableFuture.failedFuture(error));
  }

  /** The current routes; after a pause if they are unchanged. */
  CompletableFuture<RouteTable> newer(RouteTable than, Deadline deadline) {
    return newer(than, 0, deadline, WrongShardException.forCaller());
  }

  /* Completes with the current routes: at once if they are newer, and else after a pause. */
  private CompletableFuture<RouteTable> newer(
      RouteTable than, int retries, Deadline deadline, Throwable why) {
    long pause = scheduler.backoffNanos(BACKOFF, retries);
    if (deadline.remainingNanos() <= pause) {
      return late(why);
    }
    return shards
        .catalog()
        .above(than.version(), deadline)
        .thenCompose(
            newest -> {
              RouteTable table = newest.orElseThrow();
              return table.version() > than.version()
                  ? CompletableFuture.completedFuture(table)
                  : after(pause, () -> table, why);
            });
  }

  private CompletableFuture<RouteTable> after(
      long pause, Supplier<RouteTable> result, Throwable why) {
    CompletableFuture<RouteTable> passed = new CompletableFuture<>();
    return scheduler.after(pause, () -> passed.complete(result.get())) == null ? late(why) : passed;
  }

  private static CompletableFuture<RouteTable> late(Throwable why) {
    return CompletableFuture.failedFuture(
        new UnavailableException(
            "the keys were on the way from one group to another until the deadline", why));
  }
}
