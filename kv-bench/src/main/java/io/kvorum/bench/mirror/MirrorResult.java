// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.mirror;

import java.util.Locale;

/**
 * The result of a measurement.
 *
 * @param loadMillis until the mirror was complete
 * @param getNanos of one get from the mirror
 * @param sortedMapNanos of one get from a ConcurrentSkipListMap
 * @param changesPerSecond committed while the mirror followed
 * @param delayMillis from the response to a put until the mirror shows it, at the median
 * @param longDelayMillis the same, at the 99th percentile
 */
record MirrorResult(
    int entries,
    double loadMillis,
    double getNanos,
    double sortedMapNanos,
    double changesPerSecond,
    double delayMillis,
    double longDelayMillis) {

  /** In lines for people. */
  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "complete with %,d entries after %.1f s%n"
            + "a get: %.0f ns, of a ConcurrentSkipListMap %.0f ns%n"
            + "followed %,.0f changes/s, %.1f ms behind at the median, %.1f ms at the 99th"
            + " percentile%n",
        entries,
        loadMillis / 1_000,
        getNanos,
        sortedMapNanos,
        changesPerSecond,
        delayMillis,
        longDelayMillis);
  }
}
