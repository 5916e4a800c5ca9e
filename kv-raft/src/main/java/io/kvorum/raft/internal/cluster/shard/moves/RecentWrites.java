// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.moves;

import io.kvorum.api.KeyRange;
import io.kvorum.api.StoreReader;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.interpret.RecordedCommit;
import io.kvorum.raft.internal.cluster.shard.routes.Shard;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongFunction;

/**
 * How often keys were written lately. It counts where they were written, so a key that has moved
 * since still has its weight. One thread.
 */
final class RecentWrites {

  private static final long WINDOW_MILLIS = 600_000;

  /** Only this many of each group's latest writes count. */
  static final int MAX_WRITES = 100_000;

  /** The same for the bytes of their keys. */
  static final int MAX_KEY_BYTES = 16 << 20;

  private static final int RECORDS = 64;

  private record Write(byte[] key, long ts) {}

  private final TreeMap<byte[], Double> perSecond = new TreeMap<>(Arrays::compareUnsigned);

  /** Adds the commits that a group remembers. */
  void add(Shard shard) {
    StoreReader store = shard.store();
    long now = LogTime.ofMillis(shard.access().millis());
    add(ts -> RecordedCommit.above(store, ts, RECORDS), store.minRetainedTs(), now);
  }

  /**
   * Adds the commits of a group.
   *
   * @param above returns the next commits above a timestamp
   * @param oldest the timestamp from which on no commit is missing
   * @param now later commits do not count
   */
  void add(LongFunction<RecordedCommit.Page> above, long oldest, long now) {
    long since = Math.max(LogTime.before(now, WINDOW_MILLIS), oldest);
    Deque<Write> latest = new ArrayDeque<>();
    long read = since;
    long keyBytes = 0;
    RecordedCommit.Page page;
    do {
      page = above.apply(read);
      for (RecordedCommit commit : page.commits()) {
        read = commit.commitTs();
        for (RecordedCommit.Change change : commit.changes()) {
          switch (change) {
            case RecordedCommit.Change.Put put -> {
              latest.add(new Write(put.key(), read));
              keyBytes += put.key().length;
            }
            case RecordedCommit.Change.Deleted deleted -> {
              latest.add(new Write(deleted.key(), read));
              keyBytes += deleted.key().length;
            }
            case RecordedCommit.Change.PrefixDeleted _ -> {}
          }
        }
        while (latest.size() > MAX_WRITES || keyBytes > MAX_KEY_BYTES) {
          Write earliest = latest.remove();
          since = earliest.ts();
          keyBytes -= earliest.key().length;
        }
      }
    } while (!page.isLast() && read < now);
    double each = 1_000.0 / Math.max(1_000, LogTime.millisOf(now) - LogTime.millisOf(since));
    latest.forEach(write -> perSecond.merge(write.key(), each, Double::sum));
  }

  /** Writes of all keys of a range in a second. */
  double in(KeyRange keys) {
    return within(keys).values().stream().mapToDouble(Double::doubleValue).sum();
  }

  /** The keys of a range that were written. */
  Set<byte[]> keysIn(KeyRange keys) {
    return within(keys).keySet();
  }

  private Map<byte[], Double> within(KeyRange keys) {
    if (keys.isEmpty()) {
      return Map.of();
    }
    byte[] start = keys.start();
    byte[] end = keys.end();
    SortedMap<byte[], Double> found = start == null ? perSecond : perSecond.tailMap(start);
    return end == null ? found : found.headMap(end);
  }
}
