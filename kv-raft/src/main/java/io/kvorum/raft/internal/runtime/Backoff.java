// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Exponential backoff with jitter: the bound doubles with each retry, and a delay is drawn from its
 * upper half, so that callers that have met do not meet again. Immutable; the caller counts.
 */
public final class Backoff {

  private final long firstNanos;
  private final long longestNanos;

  private Backoff(long firstNanos, long longestNanos) {
    this.firstNanos = firstNanos;
    this.longestNanos = longestNanos;
  }

  /** With the bound of the first delay, and that of all. */
  public static Backoff ofMillis(long first, long longest) {
    return new Backoff(Duration.ofMillis(first).toNanos(), Duration.ofMillis(longest).toNanos());
  }

  /** The delay before the next attempt, after so many retries. */
  public long nanos(int retries) {
    boolean overflows = retries >= Long.numberOfLeadingZeros(firstNanos) - 1;
    long bound = overflows ? longestNanos : Math.min(firstNanos << retries, longestNanos);
    return ThreadLocalRandom.current().nextLong(bound / 2, bound);
  }
}
