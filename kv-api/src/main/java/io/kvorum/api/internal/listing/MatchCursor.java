// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.listing;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.internal.range.Ranges;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** The entries that a scan over a listing finds, read as they are asked for. One thread. */
interface MatchCursor {

  /** Null at the end, and from then on. */
  @Nullable Match next();

  static MatchCursor of(Iterator<KeyValue> entries) {
    return () -> entries.hasNext() ? Match.of(entries.next()) : null;
  }

  /** The matches of all batches, up to the first batch that is null. */
  static MatchCursor ofBatches(Supplier<@Nullable List<Match>> batches) {
    Queue<Match> fetched = new ArrayDeque<>();
    return () -> {
      for (List<Match> batch; fetched.isEmpty() && (batch = batches.get()) != null; ) {
        fetched.addAll(batch);
      }
      return fetched.poll();
    };
  }

  /**
   * The entries of a range, scan by scan. A scan that finds fewer or more than its limit is the
   * last.
   *
   * @param nextLimit given the entries of a scan that was not the last
   */
  static MatchCursor ofScans(
      KeyRange range,
      boolean reverse,
      int firstLimit,
      BiFunction<KeyRange, Integer, List<KeyValue>> scan,
      ToLongFunction<List<KeyValue>> nextLimit) {
    return ofBatches(
        new Supplier<>() {
          private @Nullable KeyRange rest = range;
          private int limit = firstLimit;

          @Override
          public @Nullable List<Match> get() {
            KeyRange unread = rest;
            if (unread == null || unread.isEmpty()) {
              return null;
            }
            List<KeyValue> found = scan.apply(unread, limit);
            rest = null;
            if (found.size() == limit) {
              rest = Ranges.after(unread, found.get(limit - 1).key(), reverse);
              limit = (int) Math.min(nextLimit.applyAsLong(found), Integer.MAX_VALUE);
            }
            return found.stream().map(Match::of).toList();
          }
        });
  }

  default MatchCursor filter(Predicate<Match> test, ReadDeadline time) {
    MatchCursor all = this;
    return new MatchCursor() {
      // Kept while the time is checked, so that a read can continue after an interrupt.
      private @Nullable Match untested;

      @Override
      public @Nullable Match next() {
        while (untested != null || (untested = all.next()) != null) {
          Match match = untested;
          time.checkAtEntry();
          untested = null;
          if (test.test(match)) {
            return match;
          }
        }
        return null;
      }
    };
  }

  default long count(ReadDeadline time) {
    long count = 0;
    while (next() != null) {
      time.checkAtEntry();
      count++;
    }
    return count;
  }
}
