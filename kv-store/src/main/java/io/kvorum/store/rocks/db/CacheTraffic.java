// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Counts about how many bytes one database moves through its block cache, and looks at the cache
 * now and then. Only a full cache evicts, so data that fits pays for nothing else. Thread-safe.
 */
final class CacheTraffic {

  /** What a lookup or a seek is taken to load, beside its value. */
  static final int BLOCK_BYTES = 4096;

  /** There is one look for each of these parts of the cache that passes. */
  private static final int LOOKS = 64;

  /**
   * The process may grow by this part of the cache between two trims. A steady load fills the holes
   * of a trim again, which are about an eighth.
   */
  private static final int UNTRIMMED_SHARE = 4;

  private static final long MIN_UNTRIMMED = 8L << 20;

  private final NativeHeap heap = NativeHeap.OF_PROCESS;
  private final LongSupplier usage;
  private final long fullBytes;
  private final long lookBytes;
  private final long untrimmedBytes;
  private final AtomicLong passed = new AtomicLong();
  private final AtomicLong unmeasured = new AtomicLong(); // the size of a process is dear to ask
  private volatile boolean isFull;

  /**
   * @param usage the bytes in the cache now
   */
  CacheTraffic(StoreMemory memory, LongSupplier usage) {
    this.usage = usage;
    // The memtables may claim their share at any time, and shards do not fill evenly.
    this.fullBytes = memory.blocks() - memory.blocks() / 16;
    this.lookBytes = memory.blockCache() / LOOKS;
    this.untrimmedBytes = Math.max(memory.blockCache() / UNTRIMMED_SHARE, MIN_UNTRIMMED);
  }

  /** By a user of the database. */
  void passed(long bytes) {
    if (passed.addAndGet(bytes) >= lookBytes) {
      passed.set(0);
      isFull = usage.getAsLong() >= fullBytes;
      if (isFull && unmeasured.addAndGet(lookBytes) >= untrimmedBytes / 2) {
        unmeasured.set(0);
        heap.trimIfGrownBy(untrimmedBytes);
      }
    }
  }

  /** Whether a further block costs another one its place, as of the last look. */
  boolean isFull() {
    return isFull;
  }
}
