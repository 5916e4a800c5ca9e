// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.listing;

import io.kvorum.api.UnavailableException;
import java.time.Duration;

/** Ends one long read of a listing: at an interrupt, and at its deadline if it has one. */
public final class ReadDeadline {
  /** A shorter read ends by itself, also in a thread that cleans up after an interrupt. */
  private static final int SHORT_READ = 1_000;

  private final long timeoutNanos;
  private final long begun;
  private final int graceEntries;
  private long entries;

  /** How many more entries an interrupted thread may pass on its way to an item. */
  private int grace;

  private ReadDeadline(long timeoutNanos, long begun, int graceEntries) {
    this.timeoutNanos = timeoutNanos;
    this.begun = begun;
    this.graceEntries = graceEntries;
    grace = graceEntries;
  }

  public static ReadDeadline unlimited() {
    return new ReadDeadline(Long.MAX_VALUE, 0, 0);
  }

  /** An interrupted stream hands out one more item, so that its consumer can see the flag. */
  public static ReadDeadline ofStream() {
    return new ReadDeadline(Long.MAX_VALUE, 0, SHORT_READ);
  }

  public static ReadDeadline of(Duration timeout) {
    return new ReadDeadline(timeout.toNanos(), System.nanoTime(), 0);
  }

  boolean isOver() {
    return timeoutNanos != Long.MAX_VALUE && System.nanoTime() - begun > timeoutNanos;
  }

  void checkAtEntry() {
    if (grace > 0 && Thread.currentThread().isInterrupted()) {
      entries++;
      grace--;
    } else if (++entries > SHORT_READ || isOver()) {
      check();
    }
  }

  /** Before a stream hands out an item. */
  void checkAtItem() {
    checkAtEntry();
    grace = entries > SHORT_READ && Thread.currentThread().isInterrupted() ? 0 : graceEntries;
  }

  /** Between two steps. */
  void check() {
    if (Thread.currentThread().isInterrupted()) {
      throw new UnavailableException("the thread was interrupted while it read a listing", null);
    } else if (isOver()) {
      throw new UnavailableException(
          "the listing timed out before it had found its items; narrow it with an index or"
              + " bounds, or use stream(), which has a timeout for each step",
          null);
    }
  }
}
