// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.range;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.internal.codec.ComponentLayout;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;

/**
 * Counts the keys of a range by one of their components. Each entry of the answer is the first of a
 * run of keys that share the component, and has the run's length as its count. A group may consist
 * of several runs. The stop is a bound, see {@link Ranges#beyond}.
 *
 * @param offset where the component begins; all keys of the range are equal before it
 * @param limit a step ends once it has about so many runs
 */
public record KeyGroups(
    KeyRange range, boolean reverse, int offset, ComponentLayout layout, int limit)
    implements KeyQuery {
  /** A shorter run is read faster than it is counted, and is not worth remembering. */
  private static final int SHORT_RUN = 8;

  private static final int MAX_SCANNED = 64;

  @Override
  public List<KeyRange> ranges() {
    return List.of(range);
  }

  @Override
  public Answer run(KeySource source, BooleanSupplier hasTime) {
    List<KeyValue> firsts = new ArrayList<>();
    LongStream.Builder counts = LongStream.builder();
    KeyRange rest = range;
    byte[] stop;
    long bytes = 0;
    int scanned = 1;
    do {
      List<KeyValue> found = source.scan(rest, reverse, scanned, false);
      boolean isLast = found.size() < scanned;
      stop = null;
      for (int first = 0, next = 0; first < found.size(); first = next) {
        KeyRange group = groupOf(found.get(first).key());
        while (next < found.size() && group.contains(found.get(next).key())) {
          next++;
        }
        long count = (long) next - first;
        if (next == found.size() && !isLast) { // the group may go on
          if (first > 0) {
            stop = Ranges.farBound(group, !reverse);
            break;
          }
          KeySource.Counted all =
              source.count(group.intersection(rest), reverse, Long.MAX_VALUE, hasTime);
          count = all.count();
          stop = all.stop() != null ? all.stop() : Ranges.farBound(group, reverse);
          scanned = count > SHORT_RUN ? 1 : MAX_SCANNED;
        }
        firsts.add(found.get(first));
        counts.add(count);
        bytes += found.get(first).key().length;
      }
      if (stop != null) {
        rest = Ranges.beyond(rest, stop, reverse);
        stop = rest.isEmpty() ? null : stop;
      }
    } while (stop != null
        && firsts.size() < limit
        && bytes < Answer.MAX_BYTES
        && hasTime.getAsBoolean());
    return new Answer(firsts, counts.build().toArray(), stop, 0);
  }

  /* A key that ends too early is a group of its own. */
  private KeyRange groupOf(byte[] key) {
    int end = layout.end(key, offset);
    return end > key.length ? KeyRange.only(key) : KeyRange.prefix(Arrays.copyOf(key, end));
  }
}
