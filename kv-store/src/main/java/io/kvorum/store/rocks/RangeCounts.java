// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.store.codec.PrefixDelete;
import io.kvorum.store.codec.VersionBytes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. A count of a range adds up blocks. Where it finds none, it walks the keys
 * and leaves blocks behind. A write adjusts the block of its key, and the block keeps its last
 * changes, so it also answers for a slightly older snapshot.
 *
 * The bounds of a range cut no block. What lies between a bound and the next block is an edge, and
 * edges have a map of their own, over the blocks. So counts of small ranges, which are edges alone,
 * take nothing from a count of a large one. Blocks that have shrunk are joined.
 *
 * A walk holds no lock, so it races with writes. It announces itself before it takes its view. A
 * write is then either in the view, where the walk sees that it is newer than its timestamp, or is
 * reported to the walk. In both cases that one block is not kept, and the next count walks it again.
 *
 * Readers take no lock either. A block that they find was in the map after their timestamp had been
 * published, so it has heard of all commits up to that timestamp. A block that the holder of the
 * write mutex finds has heard of all commits.
 */

/**
 * The numbers of live keys in ranges that were counted or checked. No result depends on what it
 * holds. Thread-safe.
 *
 * <p>Invariants: (1) blocks do not overlap, and nor do edges; (2) each has heard of a write before
 * the write's timestamp is published; (3) together they take at most {@code maxBytes}.
 */
final class RangeCounts {
  static final long MAX_BYTES = 16L << 20;
  static final int BLOCK_KEYS = 512;

  /** The share of a store that has little memory of its own, as one group of many. */
  static final long LEAST_BYTES = 2L << 20;

  /** Edges evict blocks only while they have less than this part of the memory. */
  private static final int EDGE_SHARE = 4;

  /** A walk that hears of more written keys leaves no further blocks. */
  private static final int MAX_HEARD_BYTES = 1 << 20;

  private final ShortLock lock = new ShortLock();
  private final long maxBytes;
  private final int blockKeys;

  // Changed under lock object.
  private final BlockMap blocks = new BlockMap();
  private final BlockMap edges = new BlockMap();
  private final List<Walk> walks = new ArrayList<>();
  private volatile CountDownLatch nextStop = new CountDownLatch(1); // of any walk

  RangeCounts(long maxBytes, int blockKeys) {
    this.maxBytes = maxBytes;
    this.blockKeys = blockKeys;
  }

  /** The live keys after which a walk ends a block. */
  int blockKeys() {
    return blockKeys;
  }

  /** The blocks that have keys beyond a bound, in the direction of a walk. */
  Iterator<CountedBlock> beyond(byte[] bound, boolean reverse) {
    return blocks.beyond(bound, reverse);
  }

  @Nullable CountedBlock edge(byte[] from, byte[] to) {
    return edges.exactly(from, to);
  }

  /** Whether a whole block lies in the range. */
  boolean hasBlockIn(KeyRange range) {
    CountedBlock first = blocks.firstFrom(DeadRanges.start(range));
    byte[] end = range.end();
    return first != null && (end == null || Arrays.compareUnsigned(first.to, end) <= 0);
  }

  /** Joins two adjoining blocks if they have few keys. Returns the result, or null. */
  @Nullable CountedBlock join(CountedBlock lower, CountedBlock upper) {
    if (lower.keys() + upper.keys() > blockKeys / 2) {
      return null;
    }
    try (var _ = lock.hold()) {
      if (!blocks.holds(lower) || !blocks.holds(upper)) {
        return null;
      }
      CountedBlock joined = lower.joinedWith(upper);
      blocks.put(joined);
      return joined;
    }
  }

  /** Announces a walk within a range. Its view must be taken afterwards. */
  Walk beginWalk(KeyRange range) {
    try (var _ = lock.hold()) {
      Walk walk = new Walk(range);
      walks.add(walk);
      return walk;
    }
  }

  /** Whether a walk is counting the block that begins at a bound, and will go on behind it. */
  boolean isWalkedFrom(byte[] bound, boolean reverse) {
    try (var _ = lock.hold()) {
      for (Walk walk : walks) {
        if (walk.isReverse == reverse && Arrays.equals(walk.position, bound)) {
          return true;
        }
      }
      return false;
    }
  }

  /** Gives the walk at a bound time to get ahead. Ends early when a walk stops. */
  void awaitWalkFrom(byte[] bound, boolean reverse, long millis) {
    CountDownLatch stop = nextStop;
    try {
      var _ = isWalkedFrom(bound, reverse) && stop.await(millis, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Takes in a batch that the database holds now.
   *
   * @param publishedTs the last commit before the batch
   */
  void written(Collection<PendingVersions> keys, List<PrefixDelete> deletes, long publishedTs) {
    try (var _ = lock.hold()) {
      if (bytes() == 0 && walks.isEmpty()) {
        return;
      }
      for (PrefixDelete delete : deletes) {
        KeyRange range = KeyRange.prefix(delete.prefix());
        blocks.dropOverlapping(delete.prefix(), range.end());
        edges.dropOverlapping(delete.prefix(), range.end());
        walks.removeIf(walk -> !walk.range.intersection(range).isEmpty());
      }
      for (PendingVersions versions : keys) {
        if (versions.isWritten()) {
          walks.removeIf(walk -> !walk.hears(versions));
          adjust(blocks, versions, publishedTs);
          adjust(edges, versions, publishedTs);
        }
      }
    }
  }

  private static void adjust(BlockMap map, PendingVersions versions, long publishedTs) {
    CountedBlock block = map.around(versions.key());
    if (block == null) {
      return;
    }
    if (versions.onlyChangesValue()) {
      block.written(newestTs(versions));
    } else if (!versions.showChangesAbove(publishedTs, block::change)) {
      map.drop(block);
    }
  }

  private static long newestTs(PendingVersions versions) {
    return VersionBytes.commitTs(Objects.requireNonNull(versions.newest()));
  }

  long bytes() {
    try (var _ = lock.hold()) {
      return blocks.bytes() + edges.bytes();
    }
  }

  void release() {
    try (var _ = lock.hold()) {
      blocks.dropOverlapping(new byte[0], null);
      edges.dropOverlapping(new byte[0], null);
    }
  }

  /** A walk that may leave blocks. */
  final class Walk implements AutoCloseable {
    private final KeyRange range;

    // Guarded by the lock of the counts.
    private final NavigableSet<byte[]> written = new TreeSet<>(Arrays::compareUnsigned);
    private long heardBytes;
    private long lastValueTs; // of the writes that have spoilt no count
    private byte @Nullable [] position;
    private boolean isReverse;

    private Walk(KeyRange range) {
      this.range = range;
    }

    /** Remembers a count. The view has no version of these keys above {@code state.since()}. */
    void counted(byte[] from, byte[] to, CountedBlock.State state, boolean isEdge) {
      try (var _ = lock.hold()) {
        if (walks.contains(this) && written.subSet(from, to).isEmpty()) {
          long lastWriteTs = Math.max(state.since(), lastValueTs);
          (isEdge ? edges : blocks).put(new CountedBlock(from, to, state, lastWriteTs));
          while (bytes() > maxBytes) {
            (edges.bytes() > maxBytes / EDGE_SHARE ? edges : blocks).evict();
          }
        }
      }
    }

    /** Takes on the block behind a bound, unless another walk has counted it or is doing so. */
    boolean goesOnFrom(byte[] bound, boolean reverse) {
      try (var _ = lock.hold()) {
        Iterator<CountedBlock> ahead = beyond(bound, reverse);
        CountedBlock next = ahead.hasNext() ? ahead.next() : null;
        if (isWalkedFrom(bound, reverse)
            || (next != null && Arrays.equals(reverse ? next.to : next.from, bound))) {
          return false;
        }
        position = bound;
        isReverse = reverse;
        return true;
      }
    }

    /** Says that it takes on no further block for now. */
    void stops() {
      try (var _ = lock.hold()) {
        if (position != null) {
          position = null;
          nextStop.countDown();
          nextStop = new CountDownLatch(1);
        }
      }
    }

    private boolean hears(PendingVersions versions) {
      byte[] key = versions.key();
      if (!range.contains(key)) {
        return true;
      } else if (versions.onlyChangesValue()) {
        lastValueTs = Math.max(lastValueTs, newestTs(versions));
      } else if (written.add(key)) {
        heardBytes += key.length + 64;
      }
      return heardBytes <= MAX_HEARD_BYTES;
    }

    @Override
    public void close() {
      try (var _ = lock.hold()) {
        stops();
        walks.remove(this);
      }
    }
  }
}
