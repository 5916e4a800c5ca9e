// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.api.internal.Prefetching;
import io.kvorum.store.SyncModes;
import io.kvorum.store.rocks.db.Durability;
import io.kvorum.store.rocks.db.LookupCosts;
import java.nio.file.Path;

/** What the crash tests need of a store and no user can have. */
public final class RelaxedStores {

  private RelaxedStores() {}

  /** A store whose direct writes are not fsynced: the control that must lose one. */
  public static RocksMvccStore open(Path directory, StoreOptions options) {
    SyncMode mode = SyncModes.resolve(options);
    return RocksMvccStore.open(directory, options, new Durability(mode, false));
  }

  /** A store whose prefix deletes get two tombstones at a time, when {@link #step} is called. */
  public static RocksMvccStore openStepwise(Path directory, StoreOptions options) {
    Durability durability = Durability.of(SyncModes.resolve(options));
    TombstoneWriter.Pace pace = new TombstoneWriter.Pace(2, false);
    return RocksMvccStore.open(directory, options, null, CacheLimits.USUAL, durability, pace);
  }

  /** A store that remembers counts in so many bytes, and in blocks of so many keys. */
  public static RocksMvccStore openCounting(
      Path directory, StoreOptions options, long bytes, int blockKeys) {
    Durability durability = Durability.of(SyncModes.resolve(options));
    return RocksMvccStore.open(
        directory,
        options,
        null,
        CacheLimits.USUAL.counting(bytes, blockKeys),
        durability,
        TombstoneWriter.Pace.USUAL);
  }

  /** Has a store prefetch as if each read waited for a slow disk. */
  public static void makeCold(Prefetching ofStore) {
    ((ColdKeys) ofStore).costs().setMode(LookupCosts.Mode.FORCED);
  }

  /** Writes the next tombstones of a prefix delete, if one stands. */
  public static void step(RocksMvccStore store) {
    var _ = store.live().tombstones().step();
  }

  /** Has RocksDB write its memtable to a file, as it does when one is full. */
  public static void flush(RocksMvccStore store) {
    store.rewriteFiles(false);
  }

  /** Has RocksDB merge all its files, as it does when there are many. */
  public static void compactFiles(RocksMvccStore store) {
    store.rewriteFiles(true);
  }
}
