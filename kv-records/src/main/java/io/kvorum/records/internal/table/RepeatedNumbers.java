// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import java.util.Arrays;

/**
 * Finds the numbers that occur twice in a sequence, in bounded memory. A pass over the sequence
 * judges the lowest numbers that are left, as many as fit. One thread.
 */
final class RepeatedNumbers {

  /** 16 MiB. */
  private static final int MAX_HELD = 2 << 20;

  private static final int MAX_REPORTED = 1_000;

  private final int maxHeld;
  private final int maxReported;
  private long[] held = new long[4];
  private int count;

  // The numbers that this pass judges, with both ends.
  private long lowest = Long.MIN_VALUE;
  private long highest = Long.MAX_VALUE;

  private boolean needsPass = true;

  RepeatedNumbers() {
    this(MAX_HELD, MAX_REPORTED);
  }

  /**
   * @param maxHeld a power of two, at least 8
   */
  RepeatedNumbers(int maxHeld, int maxReported) {
    this.maxHeld = maxHeld;
    this.maxReported = maxReported;
  }

  boolean needsPass() {
    return needsPass;
  }

  void add(long number) {
    if (count == maxHeld) {
      keepLowest();
    } else if (count == held.length) {
      held = Arrays.copyOf(held, 2 * count);
    }
    if (number >= lowest && number <= highest) {
      held[count++] = number;
    }
  }

  /** Returns the repeated numbers that this pass has found, in ascending order. */
  long[] endPass() {
    sortAndKeepPairs();
    long[] repeated = new long[maxReported];
    int found = 0;
    for (int i = 1; i < count && found < maxReported; i++) {
      if (held[i] == held[i - 1]) {
        repeated[found++] = held[i];
      }
    }
    long judged = found == maxReported ? repeated[found - 1] : highest;
    needsPass = judged != Long.MAX_VALUE;
    lowest = judged + 1;
    highest = Long.MAX_VALUE;
    count = 0;
    return Arrays.copyOf(repeated, found);
  }

  private void keepLowest() {
    sortAndKeepPairs();
    int kept = maxHeld / 4 * 3;
    if (count > kept) {
      count = held[kept] == held[kept - 1] ? kept + 1 : kept;
      highest = held[count - 1];
    }
  }

  /** Leaves each number at most twice. */
  private void sortAndKeepPairs() {
    Arrays.sort(held, 0, count);
    int kept = 0;
    for (int i = 0; i < count; i++) {
      if (kept < 2 || held[kept - 2] != held[i]) {
        held[kept++] = held[i];
      }
    }
    count = kept;
  }
}
