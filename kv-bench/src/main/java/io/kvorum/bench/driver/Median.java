// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import java.util.Arrays;

/** The median of some numbers. */
public final class Median {

  private Median() {}

  /** The middle value; for an even count the mean of the two middle values; NaN for no values. */
  public static double of(double... values) {
    if (values.length == 0) {
      return Double.NaN;
    }
    double[] sorted = values.clone();
    Arrays.sort(sorted);
    int middle = sorted.length / 2;
    return sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
  }
}
