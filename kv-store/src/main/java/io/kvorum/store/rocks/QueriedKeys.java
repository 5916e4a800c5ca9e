// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccStore;
import io.kvorum.api.internal.range.KeySource;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.codec.VersionBytes;
import io.kvorum.store.rocks.db.RecordIterator;
import io.kvorum.store.rocks.db.SkipLimitException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The keys that one step of a query reads. It touches the database only where {@link RangeCounts}
 * cannot answer. One thread, as a user of the database.
 */
final class QueriedKeys implements KeySource, AutoCloseable {
  private static final byte[] LOWEST = {};

  /** Above all keys. */
  private static final byte[] HIGHEST = new byte[MvccStore.MAX_KEY_BYTES + 1];

  static {
    Arrays.fill(HIGHEST, (byte) 0xFF);
  }

  /** The shared iterator has no bound at the end of a range, so it must not run far beyond it. */
  private static final int MAX_SKIPPED = 64;

  private final Engine engine;
  private final KeyRange span;
  private final long ts;
  private final int blockKeys;

  /** A timestamp above the last commit names no fixed state. */
  private final boolean usesBlocks;

  private RangeCounts.@Nullable Walk walk;
  private @Nullable View view;
  private @Nullable RecordIterator shared;

  QueriedKeys(Engine engine, KeyRange span, long ts, int blockKeys) {
    this.engine = engine;
    this.span = span;
    this.ts = ts;
    this.blockKeys = blockKeys;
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
    byte[] from = Objects.requireNonNullElse(range.start(), LOWEST);
    byte[] to = Objects.requireNonNullElse(range.end(), HIGHEST);
    return new Count(from, to, reverse, limit, hasTime).run();
  }

  private View view() {
    if (view == null) {
      walk = usesBlocks ? engine.counts().beginWalk(span) : null;
      view = engine.view();
      engine.checkReadable(ts); // the watermark may have risen before the view was pinned
    }
    return view;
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

  /** Moves a bound through a range, over blocks and over the keys between them. */
  private final class Count {
    private final byte[] end;
    private final boolean reverse;
    private final long limit;
    private final BooleanSupplier hasTime;
    private byte[] at;
    private long count;
    private long firstExpiry = NEVER;
    private boolean isLate;

    Count(byte[] from, byte[] to, boolean reverse, long limit, BooleanSupplier hasTime) {
      this.at = reverse ? to : from;
      this.end = reverse ? from : to;
      this.reverse = reverse;
      this.limit = limit;
      this.hasTime = hasTime;
    }

    Counted run() {
      RangeCounts.Block first = usesBlocks && !reverse ? engine.counts().blockOf(at) : null;
      if (first != null) {
        pass(first); // most ranges have no other, and need no iterator
      }
      if (usesBlocks && goesOn()) {
        Iterator<RangeCounts.Block> blocks = engine.counts().beyond(at, reverse);
        while (goesOn() && blocks.hasNext()) {
          pass(blocks.next());
        }
      }
      walkTo(end);
      return new Counted(count, precedes(at, end) ? at.clone() : null, firstExpiry);
    }

    private void pass(RangeCounts.Block block) {
      byte[] near = reverse ? block.to : block.from;
      byte[] far = reverse ? block.from : block.to;
      walkTo(near);
      RangeCounts.State state = block.read();
      long known = state.countAt(ts);
      if (known >= 0 && known <= limit - count && Arrays.equals(at, near) && !precedes(end, far)) {
        count += known;
        firstExpiry = Math.min(firstExpiry, state.firstExpiry());
        at = far;
      } else {
        walkTo(far);
      }
    }

    private void walkTo(byte[] wanted) {
      if (!precedes(at, wanted) || !goesOn()) {
        return;
      }
      byte[] bound = precedes(end, wanted) ? end : wanted;
      try (LiveKeys live = new LiveKeys(view(), upTo(bound), ts, reverse, false)) {
        while (precedes(at, bound) && goesOn()) {
          walkBlock(live, bound);
          isLate = !hasTime.getAsBoolean();
        }
      }
    }

    private void walkBlock(LiveKeys live, byte[] bound) {
      long most = Math.min(blockKeys, limit - count);
      long newerBefore = live.newerKeys();
      long keys = 0;
      long expiry = NEVER;
      for (byte[] version; keys < most && (version = live.next()) != null; keys++) {
        long expireAt = VersionBytes.expireAt(version);
        expiry = expireAt == 0 ? expiry : Math.min(expiry, expireAt);
      }
      byte[] next = keys < most ? bound : Ranges.behind(live.key(), reverse);
      boolean isCutByLimit = keys == most && most < blockKeys; // no later count ends there
      if (walk != null
          && !isCutByLimit
          && live.newerKeys() == newerBefore
          && !isDeletedLater(upTo(next))) {
        walk.counted(reverse ? next : at, reverse ? at : next, keys, ts, expiry);
      }
      count += keys;
      firstExpiry = Math.min(firstExpiry, expiry);
      at = next;
    }

    private boolean isDeletedLater(KeyRange keys) {
      return view().prefixDeletes().stream()
          .anyMatch(
              delete ->
                  delete.commitTs() > ts
                      && !KeyRange.prefix(delete.prefix()).intersection(keys).isEmpty());
    }

    private KeyRange upTo(byte[] bound) {
      return reverse ? KeyRange.of(bound, at) : KeyRange.of(at, bound);
    }

    private boolean goesOn() {
      return count < limit && !isLate && precedes(at, end);
    }

    private boolean precedes(byte[] one, byte[] other) {
      return (reverse ? Arrays.compareUnsigned(other, one) : Arrays.compareUnsigned(one, other))
          < 0;
    }
  }
}
