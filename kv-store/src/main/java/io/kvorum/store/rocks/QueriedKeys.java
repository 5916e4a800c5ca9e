// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.internal.range.KeySource;
import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.codec.VersionBytes;
import io.kvorum.store.rocks.db.RecordIterator;
import io.kvorum.store.rocks.db.SkipLimitException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The keys that one step of a query, or a range check, reads. It touches the database only where
 * {@link RangeCounts} cannot answer. One thread, as a user of the database.
 */
final class QueriedKeys implements KeySource, AutoCloseable {
  /** The shared iterator has no bound at the end of a range, so it must not run far beyond it. */
  private static final int MAX_SKIPPED = 64;

  private final Engine engine;
  private final KeyRange span;
  private final long ts;

  /** A timestamp above the last commit names no fixed state. */
  private final boolean usesBlocks;

  private RangeCounts.@Nullable Walk walk;
  private @Nullable View view;
  private @Nullable RecordIterator shared;

  QueriedKeys(Engine engine, KeyRange span, long ts) {
    this.engine = engine;
    this.span = span;
    this.ts = ts;
    this.usesBlocks = ts <= engine.timestamps().lastCommitTs();
  }

  @Override
  public List<KeyValue> scan(KeyRange range, boolean reverse, int limit, boolean withValues) {
    List<KeyValue> found = new ArrayList<>();
    if (!seek(range, reverse, limit, withValues, found)) {
      found.clear();
      try (LiveKeys live = new LiveKeys(view(), range, ts, reverse, withValues)) {
        for (byte[] version; found.size() < limit && (version = live.next()) != null; ) {
          found.add(entry(live.key(), version, withValues));
        }
      }
    }
    return found;
  }

  /*
   * A query makes hundreds of short scans, and an iterator costs more to open than to move. So they
   * share one, as long as they meet only current, live versions. Returns false if this one does not.
   */
  private boolean seek(
      KeyRange range, boolean reverse, int limit, boolean withValues, List<KeyValue> found) {
    View now = view();
    if (shared == null) {
      shared =
          now.records(
              StoreKeys.newestFrom(span.start()), StoreKeys.newestTo(span.end()), MAX_SKIPPED);
    }
    RecordIterator records = shared;
    byte[] bound = reverse ? StoreKeys.newestTo(range.end()) : StoreKeys.newestFrom(range.start());
    byte[] version = new byte[VersionBytes.TIMES_BYTES];
    try {
      for (boolean more = reverse ? records.seekBackwards(bound) : records.seek(bound);
          more;
          more = found.size() < limit && (reverse ? records.previous() : records.next())) {
        byte[] record = records.key();
        if (reverse && Arrays.equals(record, bound)) {
          continue;
        }
        byte[] key = StoreKeys.userKeyOfNewest(record);
        if (!range.contains(key)) {
          break;
        } else if (withValues) {
          version = records.value();
        } else {
          records.beginningOfValue(version);
        }
        if (VersionBytes.commitTs(version) > ts
            || !VersionBytes.isLiveAt(version, ts)
            || Overlay.hides(now.prefixDeletes(), key, version, ts)) {
          return false;
        }
        found.add(entry(key, version, withValues));
      }
      return true;
    } catch (SkipLimitException e) {
      return false;
    }
  }

  private static KeyValue entry(byte[] key, byte[] version, boolean withValue) {
    return new KeyValue(key, withValue ? VersionBytes.value(key, version) : NO_VALUE);
  }

  @Override
  public Counted count(KeyRange range, boolean reverse, long limit, BooleanSupplier hasTime) {
    return BlockCount.of(this, range, reverse, limit, hasTime);
  }

  long timestamp() {
    return ts;
  }

  boolean usesBlocks() {
    return usesBlocks;
  }

  RangeCounts counts() {
    return engine.counts();
  }

  /** Pinned by the first call. */
  View view() {
    if (view == null) {
      walk = usesBlocks ? engine.counts().beginWalk(span) : null;
      view = engine.view();
      engine.checkReadable(ts); // the watermark may have risen before the view was pinned
    }
    return view;
  }

  /** Takes the blocks that are counted in the view; null before that is pinned, or if none does. */
  RangeCounts.@Nullable Walk walk() {
    return walk;
  }

  /** Below it, the view may lack keys that were live. */
  long watermark() {
    return Math.min(ts, engine.minRetainedTs());
  }

  @Override
  public void close() {
    try (RangeCounts.Walk endedWalk = walk;
        View closedView = view) {
      if (shared != null) {
        shared.close();
      }
    }
  }
}
