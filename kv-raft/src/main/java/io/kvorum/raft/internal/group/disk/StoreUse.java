// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.disk;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KeyRange;
import io.kvorum.store.rocks.RocksMvccStore;
import io.kvorum.store.rocks.StoreFiles;

/** What a store takes of memory and disk. A store in memory, as in the simulation, reports 0. */
public record StoreUse(CheckpointableStore store) {

  public long memoryBytes() {
    return store instanceof RocksMvccStore rocks ? rocks.memoryBytes() : 0;
  }

  public long fileBytes() {
    return store instanceof RocksMvccStore rocks ? rocks.fileBytes() : 0;
  }

  /** See {@link StoreFiles#bytesOf}. */
  public long bytesOf(KeyRange keys) {
    return store instanceof RocksMvccStore rocks ? StoreFiles.of(rocks).bytesOf(keys) : 0;
  }

  /** See {@link StoreFiles#writeSteps}. */
  public long writeSteps() {
    return store instanceof RocksMvccStore rocks ? StoreFiles.of(rocks).writeSteps() : 0;
  }
}
