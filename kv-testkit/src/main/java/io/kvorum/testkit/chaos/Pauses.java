// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import java.util.concurrent.TimeUnit;

/**
 * The longest time in which no write was acknowledged, and the first fault in it: the group may be
 * busy with that fault long after its repair.
 */
final class Pauses {

  /** The name of the state between two faults. */
  static final String NOTHING = "nothing";

  // guarded by this
  private String fault = NOTHING;
  private String first = NOTHING; // fault since the last write, if there was one
  private long last = System.nanoTime();
  private long longestNanos;
  private String longestFault = NOTHING;
  private long recentNanos;

  synchronized void begins(String newFault) {
    fault = newFault;
    if (first.equals(NOTHING)) {
      first = newFault;
    }
  }

  synchronized void acknowledged() {
    long now = System.nanoTime();
    recentNanos = Math.max(recentNanos, now - last);
    if (now - last > longestNanos) {
      longestNanos = now - last;
      longestFault = first;
    }
    last = now;
    first = fault;
  }

  /** Restarts the measurement after a time in which no client was writing. */
  synchronized void rest() {
    last = System.nanoTime();
    first = fault;
  }

  /** The longest pause that has ended since the last call. */
  synchronized long takeRecentMillis() {
    long millis = TimeUnit.NANOSECONDS.toMillis(recentNanos);
    recentNanos = 0;
    return millis;
  }

  synchronized long longestMillis() {
    return TimeUnit.NANOSECONDS.toMillis(longestNanos);
  }

  synchronized String longestFault() {
    return longestFault;
  }
}
