// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.ratis.RatisInternals.CachedSegment;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;

/**
 * The closed segments of one log that are on the heap. Ratis keeps them until its own bound for the
 * group is exceeded. One thread at a time.
 *
 * <p>Invariants:
 *
 * <ol>
 *   <li>A segment leaves only if it can be read again: its entries are committed, and its file has
 *       its final name. The open segment never leaves.
 *   <li>A segment that was read again stays from one poll to the next. Ratis reads the whole file
 *       for one entry, so a reader must have time to take more than that one.
 * </ol>
 */
final class LogCache {

  static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final RaftServer.Division division;
  private final LongSupplier stored;

  private long evicted = -1; // the highest index that has left
  private Map<Long, Long> seen = Map.of(); // bytes of each segment at the last poll, by last index

  /**
   * @param stored the last index that the store has applied
   */
  LogCache(RaftServer.Division division, LongSupplier stored) {
    this.division = division;
    this.stored = stored;
  }

  /** Evicts from the logs of a node, which share a cache of so many bytes. */
  static void poll(Collection<LogCache> all, long cacheBytes) {
    List<LogCache> running = all.stream().filter(log -> log.division.getInfo().isAlive()).toList();
    boolean isFull = running.stream().mapToLong(LogCache::bytes).sum() > cacheBytes;
    running.forEach(log -> log.evict(isFull));
  }

  /** The bytes of its entries, as they are written. */
  long bytes() {
    return RatisInternals.cachedSegments(division.getRaftLog()).stream()
        .mapToLong(CachedSegment::bytes)
        .sum();
  }

  /**
   * Evicts the segments that this replica has applied and, if it leads, has sent to all others.
   *
   * @param isFull also evicts those that a follower or the replay after a start still needs
   */
  void evict(boolean isFull) {
    List<CachedSegment> cached = RatisInternals.cachedSegments(division.getRaftLog());
    long upTo =
        cached.isEmpty() ? -1 : Math.min(stored.getAsLong(), isFull ? Long.MAX_VALUE : readByAll());
    Map<Long, Long> staying = new HashMap<>();
    for (CachedSegment segment : cached) {
      boolean isBeingRead =
          segment.last() <= evicted && !Objects.equals(seen.get(segment.last()), segment.bytes());
      if (segment.last() <= upTo && !isBeingRead && segment.file().exists()) {
        segment.evict().run();
        evicted = Math.max(evicted, segment.last());
      } else {
        staying.put(segment.last(), segment.bytes());
      }
    }
    seen = staying;
  }

  private long readByAll() {
    DivisionInfo info = division.getInfo();
    long read = info.getLastAppliedIndex();
    long[] followers = info.getFollowerNextIndices();
    for (long next : followers == null ? new long[0] : followers) {
      read = Math.min(read, next - 1);
    }
    return read;
  }
}
