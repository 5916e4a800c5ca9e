// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import io.kvorum.api.StoreOptions;
import org.rocksdb.LRUCache;

/**
 * One memory budget that several stores share by need: a store that is read gets the room for
 * blocks, and one that is written gets the room for memtables, see {@link SharedMemtables}. The
 * memtables are charged to the cache. Closed after all of the stores.
 */
public final class BlockCache implements AutoCloseable {

  private final StoreMemory memory;
  private final LRUCache cache;
  private final SharedMemtables memtables;
  private final Prefetcher prefetcher;
  private final RepeatedScans repeatedScans;
  private final boolean isLean;

  private BlockCache(
      StoreMemory memory,
      LRUCache cache,
      SharedMemtables memtables,
      Prefetcher prefetcher,
      RepeatedScans repeatedScans,
      boolean isLean) {
    this.memory = memory;
    this.cache = cache;
    this.memtables = memtables;
    this.prefetcher = prefetcher;
    this.repeatedScans = repeatedScans;
    this.isLean = isLean;
  }

  static LRUCache of(StoreMemory memory) {
    return new LRUCache(
        memory.blockCache(), memory.shardBits(), false, StoreMemory.INDEX_POOL_RATIO);
  }

  /** A cache as large as that of one store with these options. */
  public static BlockCache of(StoreOptions options) {
    RocksLibrary.load();
    StoreMemory memory = StoreMemory.of(options);
    return new BlockCache(
        memory,
        of(memory),
        new SharedMemtables(memory.memtables()),
        new Prefetcher(),
        new RepeatedScans(memory),
        false);
  }

  /**
   * The same budget for a store that is one of many, and takes little memory and disk ahead of its
   * need. The result is not closed by itself.
   */
  public BlockCache lean() {
    return new BlockCache(memory.lean(), cache, memtables, prefetcher, repeatedScans, true);
  }

  StoreMemory memory() {
    return memory;
  }

  LRUCache cache() {
    return cache;
  }

  /** The bytes in it now; 0 once it is closed, because a slow store may outlive its node. */
  long usage() {
    synchronized (cache) {
      return cache.isOwningHandle() ? cache.getUsage() : 0;
    }
  }

  SharedMemtables memtables() {
    return memtables;
  }

  /** The threads that fill this cache ahead of lookups. */
  public Prefetcher prefetcher() {
    return prefetcher;
  }

  RepeatedScans repeatedScans() {
    return repeatedScans;
  }

  boolean isLean() {
    return isLean;
  }

  @Override
  public void close() {
    prefetcher.close();
    synchronized (cache) {
      cache.close();
    }
  }
}
