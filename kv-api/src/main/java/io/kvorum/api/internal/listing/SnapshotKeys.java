// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.listing;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.internal.ListingIndex;
import io.kvorum.api.internal.range.KeySource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The keys of a listing, or its index entries, for work that may take longer than the retention.
 * They come from one snapshot for as long as the store keeps it, and then from a new one, up to the
 * entry that was the last at first. A call that has thrown can be repeated. One thread.
 */
final class SnapshotKeys {
  /** Each request of a merge seeks all its ranges again, so a merge gets at most so many. */
  private static final int MERGED_RANGES = 256;

  private static final long MAX_POSTPONED_BYTES = 8 << 20;
  private static final int KEY_OVERHEAD = 64;

  private final ListingScan newest;
  private final ToLongFunction<KeyRange> timestampOf;
  private final Queue<KeySelection> parts;
  private final List<KeyValue> waiting = new ArrayList<>();
  private final List<KeyValue> postponed = new ArrayList<>();
  private long room = MAX_POSTPONED_BYTES;
  private @Nullable ListingScan snapshot;
  private boolean isSnapshotUnused;
  private byte @Nullable [] last;

  // Of the first part.
  private @Nullable MatchCursor matches;
  private byte @Nullable [] position;

  /**
   * @param isOrdered whether the keys of a merge must come in its order
   */
  SnapshotKeys(ListingScan newest, boolean isOrdered, ToLongFunction<KeyRange> timestampOf) {
    this.newest = newest;
    this.timestampOf = timestampOf;
    parts = new ArrayDeque<>(newest.keys().split(isOrdered ? Integer.MAX_VALUE : MERGED_RANGES));
  }

  /** The next keys, which stay until they are dropped. Only an index entry has its value. */
  List<KeyValue> peek(int count) {
    while (true) {
      try {
        fill(count + 1); // one more shows whether a step follows
        if (waiting.isEmpty()) {
          waiting.addAll(postponed);
          postponed.clear();
          room = 0;
        }
        return List.copyOf(waiting.subList(0, Math.min(count, waiting.size())));
      } catch (RuntimeException e) {
        matches = null;
        if (!(e instanceof ReadTimestampCompactedException) || isSnapshotUnused) {
          throw e;
        }
        snapshot = null;
      }
    }
  }

  void drop(int count) {
    waiting.subList(0, count).clear();
  }

  /** False once the postponed keys take too much memory, or have their turn. */
  boolean canPostpone() {
    return room > 0;
  }

  /** Puts the next keys off until all others are dropped. */
  void postpone(int count) {
    for (KeyValue key : waiting.subList(0, count)) {
      postponed.add(key);
      room -= EntryPages.bytesOf(key) + KEY_OVERHEAD;
    }
    drop(count);
  }

  boolean isExhausted() {
    return parts.isEmpty() && waiting.isEmpty() && postponed.isEmpty();
  }

  private void fill(int count) {
    ListingScan pinned = snapshot != null ? snapshot : pin();
    KeySelection keys = newest.keys();
    while (waiting.size() < count && !parts.isEmpty()) {
      matches =
          matches != null ? matches : pinned.over(parts.element()).behind(position).positions();
      Match match = matches.next();
      if (match == null
          || (last != null && keys.follows(match.position(), last, newest.reverse()))) {
        parts.remove();
        matches = null;
        position = null;
      } else {
        KeyValue entry = match.entry();
        waiting.add(keys.index() != null ? entry : new KeyValue(entry.key(), KeySource.NO_VALUE));
        position = match.position();
        isSnapshotUnused = false;
      }
    }
    if (last == null && !parts.isEmpty()) {
      Match end = pinned.reversed().positions().next();
      last = end == null ? null : end.position();
    }
    isSnapshotUnused = false;
  }

  private ListingScan pin() {
    isSnapshotUnused = true;
    ListingScan pinned = newest.at(timestampOf.applyAsLong(newest.keys().readScope()));
    ListingIndex index = newest.keys().index();
    if (index != null) {
      KeyValue schema = pinned.reader().entries(List.of(index.schemaKey())).get(0);
      var _ = index.confirmation(schema == null ? null : schema.value()); // it may be dropped
    }
    snapshot = pinned;
    return pinned;
  }
}
