// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.time;

import java.util.concurrent.TimeUnit;

/**
 * A reading of both clocks of this host. Every promise that ends after some time is measured with
 * it; {@code docs/guide/failures.md} lists them.
 *
 * <p>The monotonic clock stands still while the host is suspended. The wall clock counts that time,
 * but it can also be stepped, and a process cannot tell the two cases apart. So elapsed time has
 * two bounds. Rely on a promise only while the upper bound allows it. Give something up, or take it
 * from another process, only by the lower bound. In between, ask again.
 *
 * <p>So the other side of a lease waits by its monotonic clock alone: a voter that withholds its
 * vote, a leader that waits for a holder, and a worker that takes jobs over. A suspend only makes
 * such a wait longer.
 *
 * @param nanos the monotonic clock
 * @param epochMillis the wall clock
 */
public record HostTime(long nanos, long epochMillis) {

  public static HostTime now() {
    return new HostTime(System.nanoTime(), System.currentTimeMillis());
  }

  public HostTime plusNanos(long more) {
    return new HostTime(nanos + more, epochMillis + TimeUnit.NANOSECONDS.toMillis(more));
  }

  /** The time that has certainly passed; negative if the other reading is the later one. */
  public long minNanosSince(HostTime other) {
    return nanos - other.nanos;
  }

  /** The time that may have passed. The wall clock's rounding does not count. */
  public long maxNanosSince(HostTime other) {
    long byWallClock = TimeUnit.MILLISECONDS.toNanos(epochMillis - other.epochMillis - 1);
    return Math.max(minNanosSince(other), byWallClock);
  }

  /** Whether neither clock has reached the end of a promise. */
  public boolean isCertainlyBefore(HostTime end) {
    return maxNanosSince(end) < 0;
  }

  /** The order of two readings, which no step of the wall clock changes. */
  public boolean isAfter(HostTime other) {
    return minNanosSince(other) > 0;
  }
}
