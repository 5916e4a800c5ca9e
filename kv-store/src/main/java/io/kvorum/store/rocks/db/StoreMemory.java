// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import io.kvorum.api.StoreOptions;
import io.kvorum.store.MemoryBudget;

/**
 * How one store spends its memory budget:
 *
 * <pre>
 * memtables := min(budget / 3, 128 MiB)              two: one is written, one is flushed
 * newest    := min(budget / 16, heap / 32, 32 MiB,   once something is written: NewestCache
 *                  budget - memtables - 2 longest values)
 * blocks    := budget - memtables - newest           data, index and filter blocks
 * </pre>
 *
 * <p>The newest versions are on the heap, beside 320 KiB of state records and up to 640 KiB of last
 * changes; all else is outside of it. The block cache has blocks and memtables as its capacity, and
 * the memtables are charged to it: the memory that they do not use serves reads, and the memory
 * that they use evicts blocks. A third memtable is never begun; writes wait for the flush instead.
 * A memtable takes one batch past its size.
 *
 * <p>Half of the cache is a pool for index and filter blocks, so that a scan cannot evict the
 * blocks that every get needs. The capacity is not strict: at a strict capacity, a read that finds
 * the cache full of pinned blocks fails, and a failed read stops the store.
 *
 * <p>RocksDB charges memtables to the cache in pieces of 256 KiB, each to the shard that its key
 * hashes to. A shard of RocksDB's choice is as small as 512 KiB: three pieces pass its capacity,
 * and two leave no room for a block. A shard of ours is 4 MiB at least.
 */
public record StoreMemory(long blocks, long memtables, long newest) {

  static final int MEMTABLES = 2;
  static final double INDEX_POOL_RATIO = 0.5;

  private static final long MIN_SHARD = 4L << 20;
  private static final int MAX_SHARD_BITS = 6; // RocksDB's own choice for a large cache
  private static final long MAX_MEMTABLES = 128L << 20;
  private static final long MAX_NEWEST = 32L << 20;
  private static final long LEAN_NEWEST = 704L << 10;

  /**
   * Divides the budget that the options grant.
   *
   * @throws io.kvorum.api.InvalidArgumentException if the budget is too small for the longest value
   */
  public static StoreMemory of(StoreOptions options) {
    return of(
        MemoryBudget.ofStore(options), Runtime.getRuntime().maxMemory(), options.maxValueBytes());
  }

  static StoreMemory of(long budget, long heap, int longestValue) {
    long memtables = Math.min(budget / 3, MAX_MEMTABLES);
    long beside = budget - memtables - MEMTABLES * (long) longestValue;
    long newest = Math.min(Math.min(budget / 16, heap / 32), Math.min(MAX_NEWEST, beside));
    return new StoreMemory(budget - memtables - newest, memtables, newest);
  }

  /** This split for one store of many: the newest versions are not shared, so each keeps few. */
  StoreMemory lean() {
    return new StoreMemory(blocks, memtables, Math.min(newest, LEAN_NEWEST));
  }

  long blockCache() {
    return blocks + memtables;
  }

  /** The block cache has two to the power of this many shards, with a lock each. */
  int shardBits() {
    long shards = Math.max(1, blockCache() / MIN_SHARD);
    return Math.min(MAX_SHARD_BITS, Long.SIZE - 1 - Long.numberOfLeadingZeros(shards));
  }

  long oneMemtable() {
    return memtables / MEMTABLES;
  }
}
