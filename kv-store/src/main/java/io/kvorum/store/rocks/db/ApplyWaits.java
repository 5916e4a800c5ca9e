// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import java.util.concurrent.TimeUnit;

/** For how long the thread that applies the log has waited for reads of the disk. Thread-safe. */
final class ApplyWaits {

  private static final int SECONDS = 10;
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  // Guarded by this. Each slot has the waits that have ended in one second of the clock.
  private final long[] seconds = new long[SECONDS];
  private final long[] waits = new long[SECONDS];
  private long total;

  synchronized void add(long now, long nanos) {
    long second = Math.floorDiv(now, SECOND);
    int slot = Math.floorMod(second, SECONDS);
    waits[slot] = nanos + (seconds[slot] == second ? waits[slot] : 0);
    seconds[slot] = second;
    total += nanos;
  }

  /** Since the store was opened. */
  synchronized long totalNanos() {
    return total;
  }

  /** The part of the last ten seconds, from 0 to 1. A single pause counts as one second at most. */
  synchronized double recentShare(long now) {
    long sum = 0;
    for (int slot = 0; slot < SECONDS; slot++) {
      if (Math.floorDiv(now, SECOND) - seconds[slot] < SECONDS) {
        sum += Math.min(waits[slot], SECOND);
      }
    }
    return (double) sum / (SECONDS * SECOND);
  }
}
