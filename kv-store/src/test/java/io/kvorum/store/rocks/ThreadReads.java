// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.store.rocks.db.RocksLibrary;
import java.nio.file.Path;
import java.util.function.ToLongFunction;
import org.rocksdb.PerfContext;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** What this thread reads from any database, by RocksDB's own counts. */
final class ThreadReads implements AutoCloseable {
  private final RocksDB any;

  /** Only a database hands out the counts, so it makes one in a new directory. */
  ThreadReads(Path dir) throws RocksDBException {
    RocksLibrary.load();
    this.any = RocksDB.open(dir.toString());
  }

  /** The seeks of iterators, and the records that they have left behind. */
  long steps(Runnable work) {
    return count(
        work, counts -> counts.getInternalKeySkippedCount() + counts.getSeekOnMemtableCount());
  }

  /**
   * The blocks that the cache has lacked. On Windows, RocksDB reads ahead of a forward scan into a
   * buffer of its own, and does not count the blocks that it takes from there.
   */
  long missedBlocks(Runnable work) {
    return count(work, PerfContext::getBlockReadCount);
  }

  /** How often the cache has lacked a block, and how often it has held a block of data. */
  record Blocks(long missed, long found) {}

  Blocks blocks(Runnable work) {
    long[] missed = new long[1];
    long found =
        count(
            () -> missed[0] = missedBlocks(work),
            counts ->
                counts.getBlockCacheHitCount()
                    - counts.getBlockCacheIndexHitCount()
                    - counts.getBlockCacheFilterHitCount());
    return new Blocks(missed[0], found);
  }

  private long count(Runnable work, ToLongFunction<PerfContext> figure) {
    PerfContext counts = any.getPerfContext();
    long before = figure.applyAsLong(counts);
    work.run();
    return figure.applyAsLong(counts) - before;
  }

  @Override
  public void close() {
    any.close();
  }
}
