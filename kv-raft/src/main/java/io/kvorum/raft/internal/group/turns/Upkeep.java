// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import java.util.concurrent.TimeUnit;

/**
 * Whether a process keeps the tail, which costs it a copy of each request.
 *
 * @param periods for which it is kept without a further use
 * @param neededPeriods for which it is kept although it does not pay
 * @param wasWasteful whether it was last dropped because it did not pay
 */
record Upkeep(int periods, int neededPeriods, boolean wasWasteful) {

  static final Upkeep NONE = new Upkeep(0, 0, false);
  static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final int PERIODS = 10;

  /** As long as the longest reservation. */
  private static final int NEEDED_PERIODS = 5;

  /** A use saves a run, which costs about as much as so many copies. */
  private static final int REQUESTS_FOR_A_USE = 16;

  /** So many copies in a period cost too little to matter. */
  private static final int FREE_REQUESTS = 256;

  boolean keeps() {
    return periods > 0;
  }

  Upkeep afterConflict(boolean isNeeded) {
    if (isNeeded) {
      return new Upkeep(PERIODS, NEEDED_PERIODS, false);
    }
    return wasWasteful ? this : new Upkeep(PERIODS, neededPeriods, false);
  }

  /**
   * @param uses the period's conflicts, and its requests with assumed writes
   */
  Upkeep afterPeriod(int requests, int uses) {
    if (neededPeriods == 0 && requests > FREE_REQUESTS + (long) REQUESTS_FOR_A_USE * uses) {
      return new Upkeep(0, 0, true);
    }
    return new Upkeep(uses > 0 ? PERIODS : periods - 1, Math.max(0, neededPeriods - 1), false);
  }
}
