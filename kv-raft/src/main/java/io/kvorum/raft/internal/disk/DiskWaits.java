// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.disk;

import java.util.Arrays;
import java.util.function.LongSupplier;

/**
 * How long one writer waits for the disk, sampled at each tick of a timer. The unit is ticks, so
 * time in which the process did not run does not count. One thread at a time.
 */
final class DiskWaits {

  /** Ticks in an election timeout. */
  static final int TIMEOUT = 8;

  private static final int SLOW = TIMEOUT / 2;
  private static final int REMEMBERED = 15 * TIMEOUT;

  private final LongSupplier write;
  private final int[] recent = new int[REMEMBERED];
  private int slot;
  private long seen = -1;
  private int current;
  private int slowBefore;

  /**
   * @param write a number for the write that is under way, 0 or more. Between writes, a negative
   *     number that changes with each write.
   */
  DiskWaits(LongSupplier write) {
    this.write = write;
  }

  /** Takes a sample; one that is not {@code punctual} makes no wait longer. */
  void tick(boolean punctual) {
    long now = write.getAsLong();
    if (now == seen) {
      current += punctual && now >= 0 ? 1 : 0;
    } else if (seen >= 0 || now < 0) { // a write has ended
      slowBefore = current >= SLOW ? slowBefore + current : 0;
      current = 0;
    }
    seen = now;
    slot = (slot + 1) % REMEMBERED;
    recent[slot] = current;
    if (slowBefore > 0 && longest() < SLOW) {
      slowBefore = 0;
    }
  }

  /** The wait of the write that is under way. */
  int current() {
    return current;
  }

  /** The sum of the slow waits since the last quick one. */
  int slow() {
    return slowBefore + (current >= SLOW ? current : 0);
  }

  /** The longest recent wait. */
  int longest() {
    return Arrays.stream(recent).max().orElseThrow();
  }
}
