// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.disk;

import java.util.function.LongSupplier;

/**
 * How long one writer waits for the disk, sampled at each tick of a timer. The unit is ticks, so
 * time in which the process did not run does not count. One thread at a time.
 */
final class DiskWaits {

  /** Ticks in an election timeout. */
  static final int TIMEOUT = 8;

  private static final int SLOW = TIMEOUT / 2;
  private static final int RECENT = 2 * TIMEOUT;
  private static final int REMEMBERED = 15 * TIMEOUT;

  private final LongSupplier write;
  private final int[] recent = new int[RECENT];
  private int slot;
  private long seen = -1;
  private int current;
  private int last; // the wait of the write that has ended last
  private int slowBefore;
  private int idle;

  /**
   * @param write a number for the write that is under way, 0 or more. Between writes, a negative
   *     number that changes with each write.
   */
  DiskWaits(LongSupplier write) {
    this.write = write;
  }

  /** Takes a sample; a sample that is not {@code punctual} makes no wait longer. */
  void tick(boolean punctual) {
    long now = write.getAsLong();
    if (now == seen) {
      current += punctual && now >= 0 ? 1 : 0;
    } else if (seen >= 0 || now < 0) { // a write has ended
      slowBefore = current >= SLOW ? slowBefore + current : 0;
      last = current;
      current = 0;
    }
    idle = now == seen && now < 0 ? Math.min(idle + 1, REMEMBERED) : 0;
    seen = now;
    slot = (slot + 1) % RECENT;
    recent[slot] = current;
    if (idle == REMEMBERED) {
      slowBefore = 0;
      last = 0;
    }
  }

  /** The wait of the write that is under way. */
  int current() {
    return current;
  }

  /** The sum of the slow waits since the last quick wait. */
  int slow() {
    return slowBefore + (current >= SLOW ? current : 0);
  }

  /**
   * How long a write would wait now: the longest wait of the last two timeouts, or that of the last
   * write. An older stall that quick writes have followed does not count.
   */
  int longest() {
    int longest = last;
    for (int wait : recent) {
      longest = Math.max(longest, wait);
    }
    return longest;
  }
}
