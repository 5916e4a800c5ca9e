// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/** Blocks that do not overlap. Changed under the lock of {@link RangeCounts}, read by all. */
final class BlockMap {
  /** An eviction looks at few blocks, because the apply thread may wait for the lock. */
  private static final int MAX_SPARED = 512;

  private final NavigableMap<byte[], CountedBlock> blocks =
      new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
  private long bytes;
  private byte[] clockHand = {};

  /** The blocks that have keys beyond a bound, in the direction of a walk. */
  Iterator<CountedBlock> beyond(byte[] bound, boolean reverse) {
    if (reverse) {
      return blocks.headMap(bound, false).descendingMap().values().iterator();
    }
    CountedBlock around = around(bound);
    return blocks.tailMap(around == null ? bound : around.from, true).values().iterator();
  }

  @Nullable CountedBlock around(byte[] key) {
    Map.Entry<byte[], CountedBlock> below = blocks.floorEntry(key);
    return below != null && Arrays.compareUnsigned(key, below.getValue().to) < 0
        ? below.getValue()
        : null;
  }

  /** The block with just these bounds. */
  @Nullable CountedBlock exactly(byte[] from, byte[] to) {
    CountedBlock block = blocks.get(from);
    return block != null && Arrays.equals(block.to, to) ? block : null;
  }

  /** The first block that begins at or above a key. */
  @Nullable CountedBlock firstFrom(byte[] key) {
    Map.Entry<byte[], CountedBlock> first = blocks.ceilingEntry(key);
    return first == null ? null : first.getValue();
  }

  boolean holds(CountedBlock block) {
    return block.equals(blocks.get(block.from));
  }

  long bytes() {
    return bytes;
  }

  /** Adds a block in the place of those that it overlaps. */
  void put(CountedBlock block) {
    dropOverlapping(block.from, block.to);
    blocks.put(block.from, block);
    bytes += block.bytes();
  }

  /**
   * @param to null: to the last key
   */
  void dropOverlapping(byte[] from, byte @Nullable [] to) {
    for (Iterator<CountedBlock> later = beyond(from, false); later.hasNext(); ) {
      CountedBlock block = later.next();
      if (to != null && Arrays.compareUnsigned(block.from, to) >= 0) {
        break;
      }
      drop(block);
    }
  }

  void drop(CountedBlock block) {
    blocks.remove(block.from);
    bytes -= block.bytes();
  }

  /** Drops one block, by the clock algorithm. There must be one. */
  void evict() {
    for (int spared = 0; ; spared++) {
      Map.Entry<byte[], CountedBlock> next = blocks.lowerEntry(clockHand);
      CountedBlock block = (next != null ? next : blocks.lastEntry()).getValue();
      clockHand = block.from;
      if (!block.takeUse() || spared == MAX_SPARED) {
        drop(block);
        return;
      }
    }
  }
}
