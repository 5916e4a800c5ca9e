// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyRange;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Sets of keys that are ranges. */
final class Ranges {

  private static final byte[] FIRST_KEY = {0};

  private Ranges() {}

  /** Whether there are keys in the range: none comes before the key 00. */
  static boolean mayHoldKeys(KeyRange range) {
    byte[] end = range.end();
    return !range.isEmpty() && (end == null || Arrays.compareUnsigned(end, FIRST_KEY) > 0);
  }

  /** A range that has at least these keys, and whose bounds have about {@code most} bytes. */
  static KeyRange shortened(KeyRange range, int most) {
    byte[] start = range.start();
    byte[] end = range.end();
    return new KeyRange(
        start == null || start.length <= most ? start : Arrays.copyOf(start, most),
        end == null || end.length <= most + 1
            ? end
            : KeyRange.prefix(Arrays.copyOf(end, most)).end());
  }

  /** The keys with the prefix and without the excluded prefix, as ranges. */
  static List<KeyRange> ofPrefix(byte[] prefix, byte @Nullable [] excluded) {
    KeyRange all = KeyRange.prefix(prefix);
    if (excluded == null) {
      return List.of(all);
    }
    KeyRange not = KeyRange.prefix(excluded);
    KeyRange before = all.intersection(new KeyRange(null, not.start()));
    byte[] end = not.end();
    return end == null ? List.of(before) : List.of(before, all.intersection(KeyRange.from(end)));
  }
}
