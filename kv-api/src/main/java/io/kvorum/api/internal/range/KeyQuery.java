// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.range;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A question about many keys that is answered next to the data, without values or with short ones.
 * Each answer is one bounded step, and says where the next one begins.
 */
public sealed interface KeyQuery permits KeyCount, KeyMerge, KeyGroups {

  /** A step ends after about this time, so that it holds up no other reader, and no close. */
  long STEP_MILLIS = 250;

  /** The keys that are read: at least one range, none empty, ascending and disjoint. */
  List<KeyRange> ranges();

  boolean reverse();

  /**
   * Answers at least a part of the query.
   *
   * @param hasTime ends the step early once it is false
   */
  Answer run(KeySource source, BooleanSupplier hasTime);

  /**
   * One step. Each kind of query says what its entries and counts are.
   *
   * @param stop where the next step begins; null if none is needed
   * @param firstExpiry of a count: no counted key expires before it
   */
  record Answer(List<KeyValue> entries, long[] counts, byte @Nullable [] stop, long firstExpiry) {
    /** A step ends when its entries have this size. */
    static final int MAX_BYTES = 1 << 20;

    public long total() {
      long total = 0;
      for (long count : counts) {
        total += count;
      }
      return total;
    }

    /** For a query whose ranges were cut off at a bound: goes on there at the latest. */
    public Answer endingAt(byte @Nullable [] bound) {
      return stop != null ? this : new Answer(entries, counts, bound, firstExpiry);
    }
  }
}
