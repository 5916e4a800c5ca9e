// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.api.StoreReader;
import io.kvorum.api.internal.CachedReader;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.function.IntSupplier;

/**
 * The feature level in a replica's store. An event loop gets the last known level while only a wait
 * could tell, as during the install of a checkpoint. Thread-safe.
 */
final class StoredLevel implements IntSupplier {

  private final StoreReader store;
  private volatile int last = FeatureLevel.FIRST;

  StoredLevel(StoreReader store) {
    this.store = store;
  }

  @Override
  public int getAsInt() {
    try {
      int level = FeatureLevel.of(Scheduler.isOnEventLoop() ? store.cached() : store);
      last = level;
      return level;
    } catch (CachedReader.Miss miss) {
      return last;
    }
  }
}
