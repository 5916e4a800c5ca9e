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
  private Pause recent = Pause.NONE;

  /**
   * @param fault the first one in the pause
   */
  record Pause(long millis, String fault) {
    static final Pause NONE = new Pause(0, NOTHING);
  }

  synchronized void begins(String newFault) {
    fault = newFault;
    if (first.equals(NOTHING)) {
      first = newFault;
    }
  }

  synchronized void acknowledged() {
    long now = System.nanoTime();
    long millis = TimeUnit.NANOSECONDS.toMillis(now - last);
    if (millis > recent.millis()) {
      recent = new Pause(millis, first);
    }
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
  synchronized Pause takeRecent() {
    Pause taken = recent;
    recent = Pause.NONE;
    return taken;
  }

  synchronized long longestMillis() {
    return TimeUnit.NANOSECONDS.toMillis(longestNanos);
  }

  synchronized String longestFault() {
    return longestFault;
  }
}
