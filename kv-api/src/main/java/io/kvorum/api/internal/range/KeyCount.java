// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.range;

import io.kvorum.api.KeyRange;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Counts the first keys of some ranges. The answer has a count for each range that it has reached,
 * in the direction of the walk. Its stop is a bound, see {@link Ranges#beyond}.
 *
 * @param limit the most keys to pass, 1 or more
 */
public record KeyCount(List<KeyRange> ranges, boolean reverse, long limit) implements KeyQuery {

  @Override
  public Answer run(KeySource source, BooleanSupplier hasTime) {
    long[] counts = new long[ranges.size()];
    long firstExpiry = KeySource.NEVER;
    byte[] stop = null;
    int reached = 0;
    for (long left = limit; reached < counts.length && stop == null; reached++) {
      KeySource.Counted counted = source.count(range(reached), reverse, left, hasTime);
      counts[reached] = counted.count();
      left -= counted.count();
      firstExpiry = Math.min(firstExpiry, counted.firstExpiry());
      stop = counted.stop();
      if (stop == null && reached + 1 < counts.length && (left == 0 || !hasTime.getAsBoolean())) {
        stop = Ranges.farBound(range(reached), reverse);
      }
    }
    return new Answer(List.of(), Arrays.copyOf(counts, reached), stop, firstExpiry);
  }

  /** The range with this number in the direction of the walk. */
  public KeyRange range(int number) {
    return ranges.get(reverse ? ranges.size() - 1 - number : number);
  }

  public KeyCount atMost(long keys) {
    return new KeyCount(ranges, reverse, Math.min(limit, keys));
  }

  /** Takes a step that ends at a bound at the latest. The bound lies behind the walk's start. */
  public @Nullable Answer stepTo(
      byte @Nullable [] bound, Function<KeyCount, @Nullable Answer> step) {
    if (bound == null || Ranges.beyond(ranges, bound, reverse).isEmpty()) {
      return step.apply(this);
    }
    Answer answer =
        step.apply(new KeyCount(Ranges.beyond(ranges, bound, !reverse), reverse, limit));
    return answer == null ? null : answer.endingAt(bound);
  }

  /** The part of a range that an answer has counted. */
  public KeyRange passed(int number, Answer answer) {
    byte[] stop = answer.stop();
    return stop == null ? range(number) : Ranges.beyond(range(number), stop, !reverse);
  }
}
