// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.internal.call.Preconditions;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * The moment at which a call ends, regardless of its progress.
 *
 * @param timeoutNanos how long the call may take in all
 */
public record Deadline(long nanoTime, long timeoutNanos, Ticker ticker) {

  private static final Duration SHORTEST = Duration.ofMillis(1);
  public static final Duration LONGEST = Duration.ofHours(1);

  static Deadline after(Duration timeout, Ticker ticker) {
    checkTimeout(timeout, "timeout");
    return ofNanos(timeout.toNanos(), ticker);
  }

  private static Deadline ofNanos(long timeout, Ticker ticker) {
    return new Deadline(ticker.nanos() + timeout, timeout, ticker);
  }

  /**
   * The deadline of a later step, counted from now. A resource that a call has opened lives longer
   * than the call; each of its steps may take as long as the call.
   */
  public Deadline anew() {
    return ofNanos(timeoutNanos, ticker);
  }

  /** Refuses a timeout outside 1 ms to 1 hour. */
  public static void checkTimeout(Duration timeout, String name) {
    Preconditions.notNull(timeout, name);
    if (timeout.compareTo(SHORTEST) < 0 || timeout.compareTo(LONGEST) > 0) {
      throw new InvalidArgumentException(
          name + " is " + timeout + ", but must be between " + SHORTEST + " and " + LONGEST);
    }
  }

  /** Nanoseconds left; 0 when the deadline has passed. */
  public long remainingNanos() {
    return Math.max(0, nanoTime - ticker.nanos());
  }

  /** Milliseconds left, rounded up; 0 when the deadline has passed. */
  public long remainingMillis() {
    return (remainingNanos() + 999_999) / 1_000_000;
  }

  /** Whether the deadline has passed. */
  public boolean hasPassed() {
    return remainingNanos() == 0;
  }

  /** A later deadline, which may lie beyond the longest timeout. */
  public Deadline plus(Duration grace) {
    return new Deadline(nanoTime + grace.toNanos(), timeoutNanos, ticker);
  }

  /** This deadline, or the moment that many milliseconds from now if that comes first. */
  public Deadline atMost(long millis) {
    long other = ticker.nanos() + TimeUnit.MILLISECONDS.toNanos(millis);
    return other - nanoTime < 0 ? new Deadline(other, timeoutNanos, ticker) : this;
  }
}
