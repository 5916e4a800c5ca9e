// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.shard;

import io.kvorum.api.KeyRange;
import io.kvorum.api.StoreReader;
import io.kvorum.fsm.interpret.Holdings;
import io.kvorum.fsm.interpret.StateReads;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What a group holds, as far as this node's replica has applied its log. Thread-safe. */
final class OwnedRanges {

  private final StoreReader store;
  private volatile StateReads.@Nullable Held known;

  OwnedRanges(StoreReader store) {
    this.store = store;
  }

  /** Changes with the holdings; 0: nobody has said so far what the group holds. */
  long stamp() {
    return stamp(store);
  }

  private static long stamp(StoreReader store) {
    return StateReads.twoPhases(store).holdingsTs();
  }

  /** Empty: nobody has said so far. */
  Optional<Holdings> now() {
    return now(store);
  }

  private Optional<Holdings> now(StoreReader seen) {
    StateReads.Held last = known;
    if (last == null || last.stamp() != stamp(seen)) {
      last = StateReads.held(seen);
      known = last;
    }
    return last.holdings();
  }

  /** Whether the group can tell how these keys were at a timestamp that it has come to. */
  boolean areReadable(KeyRange keys, long ts) {
    return areReadable(List.of(keys), ts, store);
  }

  /**
   * The same for all of these keys.
   *
   * @param ofCall the store of the group, as the call sees it that wants to know
   */
  boolean areReadable(List<KeyRange> keys, long ts, StoreReader ofCall) {
    return now(ofCall)
        .map(held -> keys.stream().allMatch(range -> held.isReadable(range, ts)))
        .orElse(true);
  }
}
