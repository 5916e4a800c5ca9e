// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.store.codec.PrefixDelete;
import io.kvorum.store.codec.VersionBytes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. A count of a range adds up blocks. Where it finds none, it walks the keys
 * and leaves blocks behind, cut at the bounds of its range. A write adjusts the block of its key, and
 * the block keeps its last changes, so it also answers for a slightly older snapshot.
 *
 * A walk holds no lock, so it races with writes. It announces itself before it takes its view. A
 * write is then either in the view, where the walk sees that it is newer than its timestamp, or is
 * reported to the walk. In both cases that one block is not kept, and the next count walks it again.
 *
 * Readers take no lock either. A block that they find was in the map after their timestamp had been
 * published, so it has heard of all commits up to that timestamp.
 */

/**
 * The numbers of live keys in ranges that were counted. A cache for readers: no commit depends on
 * it. Thread-safe.
 *
 * <p>Invariants: (1) blocks do not overlap; (2) a block has heard of each write before the write's
 * timestamp is published; (3) the blocks take at most {@code maxBytes}.
 */
final class RangeCounts {
  static final long MAX_BYTES = 16L << 20;
  static final int BLOCK_KEYS = 512;

  /** The share of a store that has little memory of its own, as one group of many. */
  static final long LEAST_BYTES = 2L << 20;

  private static final int KEPT_CHANGES = 32;

  /** A block with all its changes and its place in the map, without its bounds. */
  private static final int BLOCK_BYTES = 200 + KEPT_CHANGES * Long.BYTES;

  /** A walk that hears of more written keys leaves no further blocks. */
  private static final int MAX_HEARD_BYTES = 1 << 20;

  private final long maxBytes;

  // Changed under the lock of this object.
  private final NavigableMap<byte[], Block> blocks =
      new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
  private final List<Walk> walks = new ArrayList<>();
  private long bytes;
  private byte[] clockHand = {};

  RangeCounts(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** The blocks that have keys beyond a bound, in the direction of a walk. */
  Iterator<Block> beyond(byte[] bound, boolean reverse) {
    if (reverse) {
      return blocks.headMap(bound, false).descendingMap().values().iterator();
    }
    Block around = blockOf(bound);
    return blocks.tailMap(around == null ? bound : around.from, true).values().iterator();
  }

  @Nullable Block blockOf(byte[] key) {
    Map.Entry<byte[], Block> below = blocks.floorEntry(key);
    return below != null && Arrays.compareUnsigned(key, below.getValue().to) < 0
        ? below.getValue()
        : null;
  }

  /** Announces a walk within a range. Its view must be taken afterwards. */
  synchronized Walk beginWalk(KeyRange range) {
    Walk walk = new Walk(range);
    walks.add(walk);
    return walk;
  }

  /**
   * Takes in a batch that the database holds now.
   *
   * @param publishedTs the last commit before the batch
   */
  synchronized void written(
      Collection<PendingVersions> keys, List<PrefixDelete> deletes, long publishedTs) {
    if (bytes == 0 && walks.isEmpty()) {
      return;
    }
    for (PrefixDelete delete : deletes) {
      KeyRange range = KeyRange.prefix(delete.prefix());
      dropOverlapping(delete.prefix(), range.end());
      walks.removeIf(walk -> !walk.range.intersection(range).isEmpty());
    }
    for (PendingVersions versions : keys) {
      if (versions.isWritten() && !versions.onlyChangesValue()) {
        walks.removeIf(walk -> !walk.hears(versions.key()));
        Block block = blockOf(versions.key());
        if (block != null && !versions.showChangesAbove(publishedTs, block::change)) {
          drop(block);
        }
      }
    }
  }

  synchronized long bytes() {
    return bytes;
  }

  synchronized void release() {
    dropOverlapping(new byte[0], null);
  }

  private void dropOverlapping(byte[] from, byte @Nullable [] to) {
    for (Iterator<Block> later = beyond(from, false); later.hasNext(); ) {
      Block block = later.next();
      if (to != null && Arrays.compareUnsigned(block.from, to) >= 0) {
        break;
      }
      drop(block);
    }
  }

  private void drop(Block block) {
    blocks.remove(block.from);
    bytes -= block.bytes();
  }

  /* The clock algorithm. It looks at few blocks, because the apply thread may wait for the lock. */
  private void evict() {
    for (int spared = 0; bytes > maxBytes; ) {
      Map.Entry<byte[], Block> next = blocks.lowerEntry(clockHand);
      Block block = (next != null ? next : blocks.lastEntry()).getValue();
      clockHand = block.from;
      if (block.wasUsed && spared++ < BLOCK_KEYS) {
        block.wasUsed = false;
      } else {
        drop(block);
      }
    }
  }

  /** A walk that may leave blocks. */
  final class Walk implements AutoCloseable {
    private final KeyRange range;
    private final NavigableSet<byte[]> written = new TreeSet<>(Arrays::compareUnsigned);
    private long heardBytes;

    private Walk(KeyRange range) {
      this.range = range;
    }

    /** Remembers a count at a timestamp above which the view has no version of these keys. */
    void counted(byte[] from, byte[] to, long count, long ts, long firstExpiry) {
      Block block = new Block(from, to, new State(count, ts, firstExpiry, new long[0]));
      synchronized (RangeCounts.this) {
        if (walks.contains(this) && written.subSet(from, to).isEmpty()) {
          dropOverlapping(from, to);
          blocks.put(from, block);
          bytes += block.bytes();
          evict();
        }
      }
    }

    private boolean hears(byte[] key) {
      if (range.contains(key) && written.add(key)) {
        heardBytes += key.length + 64;
      }
      return heardBytes <= MAX_HEARD_BYTES;
    }

    @Override
    public void close() {
      synchronized (RangeCounts.this) {
        walks.remove(this);
      }
    }
  }

  /** The keys {@code from <= key < to}. */
  static final class Block {
    final byte[] from;
    final byte[] to;
    private volatile State state;
    private boolean wasUsed; // a hint, so a race does no harm

    private Block(byte[] from, byte[] to, State state) {
      this.from = from;
      this.to = to;
      this.state = state;
    }

    State read() {
      wasUsed = true;
      return state;
    }

    private void change(byte @Nullable [] replaced, byte[] version) {
      state = state.after(replaced, version);
    }

    private long bytes() {
      return (long) BLOCK_BYTES + from.length + to.length;
    }
  }

  /**
   * The counts of a block at the timestamps {@code since <= ts < firstExpiry}.
   *
   * @param newest the count after all changes
   * @param changes the timestamps at which a key came; negated, at which one went
   */
  record State(long newest, long since, long firstExpiry, long[] changes) {

    /** Negative if it is not known. */
    long countAt(long ts) {
      if (ts < since || ts >= firstExpiry) {
        return -1;
      }
      long count = newest;
      for (long change : changes) {
        count -= Math.abs(change) > ts ? Long.signum(change) : 0;
      }
      return count;
    }

    private State after(byte @Nullable [] replaced, byte[] version) {
      long ts = VersionBytes.commitTs(version);
      boolean isLive = VersionBytes.isLiveAt(version, ts);
      long expireAt = VersionBytes.expireAt(version);
      long until = isLive && expireAt != 0 ? Math.min(firstExpiry, expireAt) : firstExpiry;
      if (isLive == (replaced != null && VersionBytes.isLiveAt(replaced, ts))) {
        return new State(newest, since, until, changes);
      }
      boolean isFull = changes.length == KEPT_CHANGES;
      long[] kept = Arrays.copyOfRange(changes, isFull ? 1 : 0, changes.length + 1);
      kept[kept.length - 1] = isLive ? ts : -ts;
      return new State(
          newest + (isLive ? 1 : -1),
          isFull ? Math.max(since, Math.abs(changes[0])) : since,
          until,
          kept);
    }
  }
}
