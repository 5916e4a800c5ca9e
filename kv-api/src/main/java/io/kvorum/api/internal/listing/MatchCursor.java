// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.listing;

import io.kvorum.api.KeyValue;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.function.Predicate;
import java.util.function.Supplier;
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

  default MatchCursor filter(Predicate<Match> test, ReadDeadline time) {
    MatchCursor all = this;
    return new MatchCursor() {
      /** Kept while the time is checked, so that a read can continue after an interrupt. */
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
