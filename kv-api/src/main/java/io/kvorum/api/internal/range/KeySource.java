// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.range;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.StoreReader;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** The keys of one state, as a {@link KeyQuery} reads them. For one thread. */
public interface KeySource {
  /** The first expiry of keys that have none. */
  long NEVER = Long.MAX_VALUE;

  /** The value of an entry that was read without it. */
  @SuppressWarnings("MutablePublicArray") // it is empty
  byte[] NO_VALUE = {};

  /** The first entries of a range; fewer than the limit only if it has no more. */
  List<KeyValue> scan(KeyRange range, boolean reverse, int limit, boolean withValues);

  /** Counts the first keys of a range, up to a limit. May stop earlier, but always advances. */
  Counted count(KeyRange range, boolean reverse, long limit, BooleanSupplier hasTime);

  /**
   * The keys up to a bound.
   *
   * @param stop see {@link Ranges#beyond}; null if the range has no further key
   * @param firstExpiry no counted key expires before it
   */
  record Counted(long count, byte @Nullable [] stop, long firstExpiry) {}

  /** A store that has only cursors. */
  record OfCursors(StoreReader store, long ts) implements KeySource {
    @Override
    public List<KeyValue> scan(KeyRange range, boolean reverse, int limit, boolean withValues) {
      List<KeyValue> found = new ArrayList<>();
      try (MvccCursor cursor = CallCursor.of(store.openCursor(range, ts, reverse))) {
        while (found.size() < limit && cursor.next()) {
          found.add(new KeyValue(cursor.key(), withValues ? cursor.value() : NO_VALUE));
        }
      }
      return found;
    }

    @Override
    public Counted count(KeyRange range, boolean reverse, long limit, BooleanSupplier hasTime) {
      long count = 0;
      long firstExpiry = NEVER;
      try (MvccCursor cursor = CallCursor.of(store.openCursor(range, ts, reverse))) {
        while (cursor.next()) {
          firstExpiry = Math.min(firstExpiry, cursor.expireAt() == 0 ? NEVER : cursor.expireAt());
          if (++count == limit || !hasTime.getAsBoolean()) {
            return new Counted(count, Ranges.behind(cursor.key(), reverse), firstExpiry);
          }
        }
      }
      return new Counted(count, null, firstExpiry);
    }
  }
}
