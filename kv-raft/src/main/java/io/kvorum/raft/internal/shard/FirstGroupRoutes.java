// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.shard;

import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.raft.internal.client.SpreadNews;
import io.kvorum.raft.internal.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.replica.Replica;
import io.kvorum.raft.internal.runtime.Serving;
import java.util.concurrent.CompletableFuture;

/**
 * Finds out from a node's own replica whether the first group has routes. The routes count from the
 * moment in which the group is told its ranges: the catalog is there by then, and no key has left.
 * The store is asked at most once for each state that is read. Thread-safe.
 */
final class FirstGroupRoutes implements SpreadNews {

  private final Replica first;
  private final Catalog catalog;
  private final CompletableFuture<Boolean> heard = new CompletableFuture<>();
  private volatile long wholeUpTo = -1;
  private volatile boolean isCurrent;

  FirstGroupRoutes(Replica first, Catalog catalog) {
    this.first = first;
    this.catalog = catalog;
  }

  @Override
  public CompletableFuture<?> heard() {
    return heard;
  }

  @Override
  public boolean isSpread(long seenTs) {
    if (heard.isDone()) {
      return true;
    }
    long applied = first.state().applied().lastCommitTs(); // before the check
    if (Math.max(applied, seenTs) <= wholeUpTo) {
      return false;
    }
    if (StateReads.twoPhases(first.state().store()).holdingsTs() != 0
        && catalog.load().filter(RouteTable::hasFirst).isPresent()) {
      heard.complete(true);
      return true;
    }
    wholeUpTo = applied;
    return false;
  }

  @Override
  public boolean isCurrent() {
    Serving serving = first.state().serving();
    if (!isCurrent && !serving.isClosing() && serving.failure().isEmpty()) {
      look();
    }
    return isCurrent;
  }

  /** To be called every second. */
  void look() {
    boolean hasCaughtUp = first.caughtUp().behind().isEmpty();
    isCurrent = !isSpread(0) && hasCaughtUp;
  }

  /** Adds the routing facts for clients to a result of the first group. */
  ResultProto mark(ResultProto result) {
    if (result.getFactsCount() > 0) { // a replica reports even if its store has failed
      return result.toBuilder()
          .setSpread(heard.isDone())
          .setRoutesVersion(catalog.knownVersion())
          .build();
    }
    return isSpread(result.getTimestamp()) ? result.toBuilder().setSpread(true).build() : result;
  }
}
