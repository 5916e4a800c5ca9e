// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.reads;

import io.kvorum.api.KeyRange;
import io.kvorum.raft.internal.cluster.shard.routes.RouteTable;
import io.kvorum.raft.internal.cluster.shard.routes.Shard;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Wakes the watches that wait in the wrong place. A group usually wakes its watches itself, but it
 * may be gone: restored on this node, or retired while this process was cut off. Thread-safe.
 */
public final class WaitingWatches {

  public static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Set<Place> places = Collections.synchronizedSet(new LinkedHashSet<>());

  private record Wait(CompletableFuture<Long> end, RouteTable routes, List<Shard> shards) {}

  /** Where one watch waits. One thread at a time. */
  final class Place {

    private final KeyRange range;
    private volatile @Nullable Wait wait;

    Place(KeyRange range) {
      this.range = range;
    }

    /** Has a wait completed early, once these routes or shards are outdated. */
    void note(CompletableFuture<Long> end, RouteTable routes, List<Shard> shards) {
      if (wait == null) {
        places.add(this);
      }
      wait = new Wait(end, routes, shards);
    }

    void close() {
      places.remove(this);
    }
  }

  /**
   * Completes the outdated waits. Does not block.
   *
   * @param isCurrent whether this process still reaches a group through that shard
   */
  public void check(RouteTable routes, Predicate<Shard> isCurrent) {
    Map<Shard, Boolean> checked = new HashMap<>();
    for (Place place : List.copyOf(places)) {
      Wait wait = place.wait;
      if (wait != null
          && !wait.end().isDone()
          && (hasMoved(place.range, wait.routes(), routes)
              || !wait.shards().stream()
                  .allMatch(shard -> checked.computeIfAbsent(shard, isCurrent::test)))) {
        wait.end().complete(0L);
      }
    }
  }

  private static boolean hasMoved(KeyRange range, RouteTable before, RouteTable now) {
    return now.version() > before.version() && !now.parts(range).equals(before.parts(range));
  }
}
