// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The entries that a walk over a listing finds, read as they are asked for. One thread. */
interface Hits {

  /**
   * An entry at its position, see {@link KeySelection}.
   *
   * @param count how many entries it stands for, as the first of a group
   */
  record Hit(byte[] position, KeyValue entry, long count) {
    static Hit of(KeyValue entry) {
      return new Hit(entry.key(), entry, 1);
    }
  }

  /** Null at the end, and from then on. */
  @Nullable Hit next();

  static Hits of(Iterator<KeyValue> entries) {
    return () -> entries.hasNext() ? Hit.of(entries.next()) : null;
  }

  /** The hits of all batches, up to the first batch that is null. */
  static Hits ofBatches(Supplier<@Nullable List<Hit>> batches) {
    Queue<Hit> fetched = new ArrayDeque<>();
    return () -> {
      for (List<Hit> batch; fetched.isEmpty() && (batch = batches.get()) != null; ) {
        fetched.addAll(batch);
      }
      return fetched.poll();
    };
  }

  default Hits filter(Predicate<Hit> test, ListingTime time) {
    return () -> {
      for (Hit hit = next(); hit != null; hit = next()) {
        time.checkAtEntry();
        if (test.test(hit)) {
          return hit;
        }
      }
      return null;
    };
  }

  default long count(ListingTime time) {
    long count = 0;
    while (next() != null) {
      time.checkAtEntry();
      count++;
    }
    return count;
  }
}
