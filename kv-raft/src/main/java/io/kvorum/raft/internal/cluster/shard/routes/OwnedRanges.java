// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.routes;

import io.kvorum.api.KeyRange;
import io.kvorum.api.StoreReader;
import io.kvorum.api.internal.CachedReader;
import io.kvorum.fsm.interpret.Holdings;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.raft.internal.net.protocol.WrongShardException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The ranges that a group holds, as far as this node's replica has applied its log. Thread-safe.
 */
public final class OwnedRanges {

  private final StoreReader store;
  private volatile StateReads.@Nullable Held known;

  public OwnedRanges(StoreReader store) {
    this.store = store;
  }

  /** Changes with the holdings; 0 while the group has not been told its ranges. */
  public long stamp() {
    return stamp(store);
  }

  /** The stamp in the store as a call sees it. */
  public static long stamp(StoreReader store) {
    return StateReads.twoPhases(store).holdingsTs();
  }

  /** Empty while the group has not been told its ranges. */
  public Optional<Holdings> now() {
    return now(store);
  }

  /** The holdings in the store as a call sees it. */
  public Optional<Holdings> now(StoreReader seen) {
    StateReads.Held last = known;
    if (last == null || last.stamp() != stamp(seen)) {
      last = StateReads.held(seen);
      known = last;
    }
    return last.holdings();
  }

  /** Whether the group can read these keys at a timestamp that it has reached. */
  public boolean areReadable(KeyRange keys, long ts) {
    return areReadable(List.of(keys), ts, store);
  }

  /**
   * Whether all of these keys are readable at the timestamp.
   *
   * @param ofCall the store of the group, as the asking call sees it
   */
  public boolean areReadable(List<KeyRange> keys, long ts, StoreReader ofCall) {
    return allow(now(ofCall), keys, ts);
  }

  /**
   * Whether the holdings with this stamp are known here, and let the keys be read. Reads nothing.
   */
  public boolean wereReadable(List<KeyRange> keys, long ts, long stamp) {
    StateReads.Held last = known;
    return last != null && last.stamp() == stamp && allow(last.holdings(), keys, ts);
  }

  private static boolean allow(Optional<Holdings> holdings, List<KeyRange> keys, long ts) {
    return holdings
        .map(held -> keys.stream().allMatch(range -> held.isReadable(range, ts)))
        .orElse(true);
  }

  /**
   * Completes with the timestamp, or fails with {@link WrongShardException} unless the keys {@link
   * #areReadable(List, long, StoreReader) are readable}. Never waits.
   */
  public CompletableFuture<Long> checkReadable(
      List<KeyRange> keys, long ts, StoreReader ofCall, Executor readers) {
    return CachedReader.read(
        ofCall,
        readers,
        seen -> {
          if (!areReadable(keys, ts, seen)) {
            throw WrongShardException.forCaller();
          }
          return ts;
        });
  }
}
