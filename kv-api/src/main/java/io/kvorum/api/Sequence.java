// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Hands out numbers from 1 on, each at most once among all threads and replicas. It reserves them
 * in blocks from the {@link Counter} of the same name, so keep one object for the life of the
 * process. Thread-safe.
 *
 * <p>There may be gaps: the rest of a block is lost with its process, and a whole block may be lost
 * if the outcome of its reservation is unknown. With a block size of 1, a later call returns a
 * higher number, on any replica. Larger blocks save writes and give up that order.
 *
 * <pre>{@code
 * Sequence orders = kv.sequence("ids/orders", 100); // one write for 100 numbers
 * long id = orders.next();
 * }</pre>
 */
public final class Sequence {

  private final Counter counter;
  private final int blockSize;

  /** The next and the last number of each block that is not used up. Guarded by itself. */
  private final NavigableMap<Long, Long> blocks = new TreeMap<>();

  Sequence(Counter counter, int blockSize) {
    if (blockSize < 1) {
      throw new InvalidArgumentException("blockSize is " + blockSize + ", allowed are 1 and more");
    }
    this.counter = counter;
    this.blockSize = blockSize;
  }

  /**
   * A number that no other call gets. It fails as {@link Counter#add(long)} does. The body of a
   * transaction may call it; a run that does not commit leaves a gap.
   */
  public long next() {
    synchronized (blocks) {
      Map.Entry<Long, Long> block = blocks.pollFirstEntry();
      if (block != null) {
        return take(block.getKey(), block.getValue());
      }
    }
    // Outside of the lock, so that no call waits for the deadline of another.
    long last = counter.addBesideBody(blockSize);
    synchronized (blocks) {
      return take(last - blockSize + 1, last);
    }
  }

  private long take(long first, long last) {
    if (first < last) {
      blocks.put(first + 1, last);
    }
    return first;
  }
}
