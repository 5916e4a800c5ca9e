// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.watch;

import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Decides when a subscriber gets a progress event. One thread at a time. */
final class ProgressTimer {

  /** The result of {@link #nanosUntilDue} when there is no progress to report. */
  static final long NOTHING = Long.MAX_VALUE;

  private final @Nullable Duration every;
  private final LongSupplier nanoTime;

  private long reportedTs;
  private long reportedNanos;

  /**
   * @param every the shortest time between two progress events; null: progress is never reported
   * @param afterTs the position that the subscriber knows already
   */
  ProgressTimer(@Nullable Duration every, long afterTs, LongSupplier nanoTime) {
    this.every = every;
    this.nanoTime = nanoTime;
    this.reportedTs = afterTs;
    this.reportedNanos = nanoTime.getAsLong();
  }

  /** The subscriber has been handed an event with this timestamp. */
  void reported(long ts) {
    reportedTs = ts;
    reportedNanos = nanoTime.getAsLong();
  }

  /** The timestamp of the last event, or else the start of the watch. */
  long reportedTs() {
    return reportedTs;
  }

  /** How long it is, in nanoseconds, until this position is to be reported; 0: now. */
  long nanosUntilDue(long position) {
    if (every == null || position <= reportedTs) {
      return NOTHING;
    }
    return Math.max(0, every.toNanos() - (nanoTime.getAsLong() - reportedNanos));
  }
}
