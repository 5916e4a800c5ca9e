// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.KeyRange;
import java.util.Arrays;

/** Continues a scan. */
public final class Ranges {

  private Ranges() {}

  /** The remainder of a range after a walk has passed this key. */
  public static KeyRange after(KeyRange range, byte[] last, boolean reverse) {
    return reverse
        ? new KeyRange(range.start(), last)
        : new KeyRange(Arrays.copyOf(last, last.length + 1), range.end());
  }
}
