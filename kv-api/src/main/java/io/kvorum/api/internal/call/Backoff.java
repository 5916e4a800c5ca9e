// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.random.RandomGenerator;

/**
 * Exponential backoff with jitter: the bound doubles with each retry, and a delay is drawn from its
 * upper half, so that callers that have collided do not collide again. Immutable; the caller
 * counts.
 */
public final class Backoff {

  private final long firstNanos;
  private final long longestNanos;

  private Backoff(long firstNanos, long longestNanos) {
    this.firstNanos = firstNanos;
    this.longestNanos = longestNanos;
  }

  /** A backoff with these bounds for the first delay and for the longest delay. */
  public static Backoff ofMillis(long first, long longest) {
    return new Backoff(Duration.ofMillis(first).toNanos(), Duration.ofMillis(longest).toNanos());
  }

  /** The delay after the given number of retries. */
  public long nanos(int retries) {
    return nanos(retries, ThreadLocalRandom.current());
  }

  /** The same, for code that a simulation gives its randomness. */
  public long nanos(int retries, RandomGenerator random) {
    boolean overflows = retries >= Long.numberOfLeadingZeros(firstNanos) - 1;
    long bound = overflows ? longestNanos : Math.min(firstNanos << retries, longestNanos);
    return random.nextLong(bound / 2, bound);
  }
}
