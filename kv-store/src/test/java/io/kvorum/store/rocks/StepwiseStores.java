// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.StoreOptions;
import io.kvorum.store.SyncModes;
import io.kvorum.store.rocks.db.Durability;
import java.nio.file.Path;

/** Stores without a thread for tombstones: their prefix deletes stand until a test goes on. */
public final class StepwiseStores {
  private StepwiseStores() {}

  public static RocksMvccStore open(Path dir, StoreOptions options, int keysPerStep) {
    return open(dir, options, keysPerStep, CacheLimits.USUAL);
  }

  /** By the seed, its caches are off, tiny or as usual. It remembers blocks of two keys. */
  public static RocksMvccStore openWithCachesOf(long seed, Path dir, StoreOptions options) {
    CacheLimits limits =
        switch (Math.floorMod(seed, 4)) {
          case 0 -> CacheLimitsTest.OFF;
          case 1 -> CacheLimitsTest.TINY;
          default -> CacheLimits.USUAL.counting(RangeCounts.MAX_BYTES, 2);
        };
    return open(dir, options, 1, limits);
  }

  static RocksMvccStore open(Path dir, StoreOptions options, int keysPerStep, CacheLimits limits) {
    Durability durability = Durability.of(SyncModes.resolve(options));
    TombstoneWriter.Pace pace = new TombstoneWriter.Pace(keysPerStep, false);
    return RocksMvccStore.open(dir, options, null, limits, durability, pace);
  }

  /** Writes the next tombstones; returns whether a delete still stands. */
  public static boolean step(RocksMvccStore store) {
    return store.live().tombstones().step();
  }

  /** How many deletes lack tombstones. */
  static int standing(RocksMvccStore store) {
    return store.live().get().prefixDeletes().standing().deletes().size();
  }
}
