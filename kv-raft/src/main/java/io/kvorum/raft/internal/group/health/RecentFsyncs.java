// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.health;

import io.kvorum.raft.internal.runtime.Ticker;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells a slow disk by the last fsyncs of a log. Such a disk delays writes long before it makes its
 * replica unfit to lead. Thread-safe.
 */
public final class RecentFsyncs {

  private static final Logger LOG = LoggerFactory.getLogger(RecentFsyncs.class);

  private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long RECENT_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long WARNING_NANOS = TimeUnit.MINUTES.toNanos(5);
  private static final int KEPT = 16;

  /** Fewer fsyncs may have met one stall of a sound disk. */
  private static final int ENOUGH = 5;

  private final String replica;
  private final Ticker ticker;
  private final Object mutex = new Object();

  // Guarded by mutex. The newest fsyncs, in a ring.
  private final long[] ends = new long[KEPT];
  private final long[] durations = new long[KEPT];
  private long count;
  private long warningDue;

  RecentFsyncs(String replica, Ticker ticker) {
    this.replica = replica;
    this.ticker = ticker;
    this.warningDue = ticker.nanos();
  }

  /** An fsync has ended. */
  public void add(long nanos) {
    synchronized (mutex) {
      long now = ticker.nanos();
      int slot = (int) (count++ % KEPT);
      ends[slot] = now;
      durations[slot] = nanos;
      if (nanos >= SLOW_NANOS && now - warningDue >= 0) {
        slowMedian()
            .ifPresent(median -> {
              warningDue = now + WARNING_NANOS;
              LOG.warn(
                  "{}: the disk is slow: an fsync of the log takes {} ms",
                  replica,
                  median.toMillis());
            });
      }
    }
  }

  /** The {@link #median}; empty unless it is 100 ms or more. */
  public Optional<Duration> slowMedian() {
    return Optional.of(median()).filter(median -> median.toNanos() >= SLOW_NANOS);
  }

  /** The median of the last fsyncs within a minute; zero if there were few. */
  public Duration median() {
    synchronized (mutex) {
      long now = ticker.nanos();
      long[] recent =
          IntStream.range(0, (int) Math.min(count, KEPT))
              .filter(slot -> now - ends[slot] <= RECENT_NANOS)
              .mapToLong(slot -> durations[slot])
              .sorted()
              .toArray();
      return Duration.ofNanos(recent.length < ENOUGH ? 0 : recent[(recent.length - 1) / 2]);
    }
  }
}
