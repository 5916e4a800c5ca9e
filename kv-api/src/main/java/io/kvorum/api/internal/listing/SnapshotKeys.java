// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.listing;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.internal.ListingIndex;
import io.kvorum.api.internal.range.KeySource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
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
  private static final long MAX_SORTED_BYTES = 8 << 20;
  private static final int KEY_OVERHEAD = 64;

  private static final Comparator<KeyValue> BY_ROW =
      Comparator.comparing(KeyValue::value, Arrays::compareUnsigned);

  private final ListingScan newest;
  private final ToLongFunction<KeyRange> timestampOf;
  private final Queue<KeySelection> parts;
  private final List<KeyValue> waiting = new ArrayList<>();
  private final List<KeyValue> postponed = new ArrayList<>();
  private long room = MAX_POSTPONED_BYTES;
  private @Nullable ListingScan snapshot;
  private boolean isSnapshotUnused;
  private byte @Nullable [] last;
  private boolean sorts;
  private long dropped;

  // Of the first part.
  private @Nullable MatchCursor matches;
  private byte @Nullable [] position;

  /**
   * @param isOrdered whether the keys must come in the order of the listing. If not, the entries of
   *     an index come in runs that are sorted by their rows, so that a step finds its rows together
   */
  SnapshotKeys(ListingScan newest, boolean isOrdered, ToLongFunction<KeyRange> timestampOf) {
    this.newest = newest;
    this.timestampOf = timestampOf;
    sorts = !isOrdered && newest.keys().index() != null;
    parts = new ArrayDeque<>(newest.keys().split(isOrdered ? Integer.MAX_VALUE : MERGED_RANGES));
  }

  /**
   * The next keys, which stay until they are dropped. Only an index entry has its value.
   *
   * @param passed so many keys of earlier answers are left out
   */
  List<KeyValue> peek(int passed, int count) {
    int end = passed + count;
    while (true) {
      try {
        if (sorts && waiting.size() <= end && dropped > count) {
          fill(end + 1, dropped); // the runs double, so short work lists little ahead
          waiting.subList(passed, waiting.size()).sort(BY_ROW);
        }
        fill(end + 1, 0); // one more shows whether a step follows
        if (waiting.isEmpty()) {
          waiting.addAll(postponed);
          postponed.clear();
          room = 0;
        }
        return List.copyOf(waiting.subList(passed, Math.min(end, waiting.size())));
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
    dropped += count;
  }

  /** Further keys come in the order of the listing, in which the rows of a log expire. */
  void keepOrder() {
    sorts = false;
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

  /* Lists so many keys, and up to the wanted number as far as the memory allows. */
  private void fill(int count, long wanted) {
    ListingScan pinned = snapshot != null ? snapshot : pin();
    KeySelection keys = newest.keys();
    long bytes = 0;
    while (!parts.isEmpty()
        && (waiting.size() < count || (waiting.size() < wanted && bytes < MAX_SORTED_BYTES))) {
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
        bytes += EntryPages.bytesOf(waiting.getLast()) + KEY_OVERHEAD;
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
