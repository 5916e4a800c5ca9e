// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import java.util.concurrent.TimeUnit;

/**
 * Decides whether exchanges with other replicas should overlap. They should while waiting is their
 * cost: then they take about as long as the quickest exchange did, however many are under way. When
 * the processor is the cost they queue and take longer, and fewer, larger exchanges do more. TCP
 * Vegas tells a high-latency link from a congested link in the same way.
 *
 * <p>A log is fsynced by one thread. An entry that comes during an fsync waits for it, here and at
 * each follower. So exchanges are at least as far apart as that serial part of them takes. Where a
 * slow fsync leaves room for few exchanges, they keep the disks busy even if they queue, and the
 * end of one is the best moment for the next.
 *
 * <p>Not thread-safe.
 */
public final class Pacing {

  /** In the place of a spacing: the next exchange waits for an exchange that is under way. */
  public static final long NO_OVERLAP = Long.MAX_VALUE;

  /** The most exchanges in flight. They begin one spacing apart. */
  public static final int MOST = 16;

  /** One entry that is being fsynced, and the next. More would only spread the same calls. */
  private static final int FEWEST = 2;

  /** One entry more covers the waiting: for the network, or for the fsync of the store. */
  private static final int FEW = 3;

  /** A shorter serial part may be processor time. */
  private static final long SLOW_DISK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /** A call waits for half a spacing on average, a sixteenth of an exchange. */
  private static final int SPACINGS = 8;

  /** Below these two, an exchange more costs as much time as it saves. */
  private static final long MIN_EXCHANGE_NANOS = TimeUnit.MICROSECONDS.toNanos(1_500);

  private static final long MIN_SPACING_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

  /**
   * Exchanges queue when they take longer than the quickest by this factor, plus its serial part.
   */
  private static final double SLOWEST = 1.5;

  /** Calls that follow each other this closely keep a processor busy. */
  private static final long CROWDED_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

  private static final int SAMPLES = 8;

  /** After about this many exchanges a serial part that has become longer is believed. */
  private static final int FORGOTTEN = 32;

  /** The quickest exchange is forgotten after one or two such periods. */
  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(3);

  private long quickest = Long.MAX_VALUE;
  private long quickestBefore = Long.MAX_VALUE;
  private long periodBegan;
  private long average;
  private long serial;
  private int samples;

  /**
   * An exchange has succeeded.
   *
   * @param serialNanos the part of its time that it can share with no other exchange
   */
  public void ended(long began, long now, long serialNanos) {
    long took = now - began;
    if (samples == 0 || now - periodBegan > PERIOD_NANOS) {
      quickestBefore = now - periodBegan > 2 * PERIOD_NANOS ? Long.MAX_VALUE : quickest;
      quickest = took;
      periodBegan = now;
    }
    quickest = Math.min(quickest, took);
    samples = Math.min(samples + 1, SAMPLES);
    average += (took - average) / samples;
    // The estimate follows a shorter sample at once: most of a long sample is the wait for the
    // previous exchange.
    serial =
        samples == 1
            ? serialNanos
            : Math.min(serialNanos, serial + (serialNanos - serial) / FORGOTTEN);
  }

  /**
   * How long after the last exchange the next exchange may begin in parallel, or {@link
   * #NO_OVERLAP}.
   */
  public long spacingNanos() {
    long least = leastNanos();
    return samples < SAMPLES || least < MIN_EXCHANGE_NANOS || average >= SLOWEST * least + serial
        ? NO_OVERLAP
        : Math.max(Math.max(least / SPACINGS, serial), MIN_SPACING_NANOS);
  }

  /**
   * How many entries should be under way, if so many calls are. Fewer than {@link #MOST} keep no
   * spacing, but should be of one size.
   */
  public int entriesFor(int calls) {
    boolean overlaps = spacingNanos() != NO_OVERLAP;
    // The times alone do not show a load that lasts, because it also slows the quickest exchange.
    if (calls * CROWDED_NANOS >= leastNanos()) {
      return overlaps ? FEW : FEWEST;
    } else if (samples == SAMPLES && serial >= SLOW_DISK_NANOS && leastNanos() / serial <= FEW) {
      return FEW;
    }
    return overlaps ? MOST : FEWEST;
  }

  private long leastNanos() {
    return Math.min(quickest, quickestBefore);
  }
}
