// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import static io.kvorum.api.internal.time.Timestamps.LOGICAL_BITS;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The room in one run of a transaction of a {@link StepLoop}. An item is never split, so rows that
 * must commit together are one item. The first item always has room. The step's time counts from
 * its first item.
 */
public final class Step {
  private static final long ABOUT_TO_EXPIRE = 2_000L << LOGICAL_BITS;

  private final int maxItems;
  private final long maxBytes;
  private final long maxNanos;
  private final LongSupplier clock;
  private final Runnable awaitTurn;
  private int items;
  private long bytes;
  private long begun;
  private boolean isCut;
  private @Nullable RuntimeException ofUser;

  Step(int maxItems, long maxBytes, long maxNanos, LongSupplier clock, Runnable awaitTurn) {
    this.awaitTurn = awaitTurn;
    this.maxItems = maxItems;
    this.maxBytes = maxBytes;
    this.maxNanos = maxNanos;
    this.clock = clock;
  }

  /**
   * Whether an entry may expire before a step commits. In a log with a time to live the first row
   * always does, and a transaction that has read it would lose. So work passes such leading rows.
   */
  public static boolean isAboutToExpire(long expireAt, long readTimestamp) {
    return expireAt != 0 && expireAt - readTimestamp <= ABOUT_TO_EXPIRE;
  }

  /** The most items of this run, for a body that reads them ahead. */
  public int maxItems() {
    return maxItems;
  }

  /** Counts one more item if it has room. Call this before the work on the item. */
  public boolean admit() {
    if (items == 0) {
      begun = clock.getAsLong();
    } else if (items >= maxItems || bytes >= maxBytes || nanos() >= maxNanos) {
      isCut = true;
      return false;
    }
    items++;
    return true;
  }

  /** Counts bytes that an admitted item reads or writes. */
  public void addBytes(long more) {
    bytes += more;
  }

  /** Admits the leading items that have room, and returns a view of them. */
  public <I> List<I> admit(List<I> waiting, ToLongFunction<I> bytesOf) {
    int count = 0;
    while (count < waiting.size() && admit()) {
      addBytes(bytesOf.applyAsLong(waiting.get(count++)));
    }
    return waiting.subList(0, count);
  }

  /** Returns once the earlier steps of a {@link StepQueue} have committed. */
  public void awaitTurn() {
    awaitTurn.run();
  }

  /** Runs code of the user. If that throws, the step is neither halved nor repeated. */
  public boolean ask(BooleanSupplier user) {
    try {
      return user.getAsBoolean();
    } catch (RuntimeException e) {
      ofUser = e;
      throw e;
    }
  }

  boolean isOfUser(RuntimeException failure) {
    return failure.equals(ofUser);
  }

  int items() {
    return items;
  }

  /** Whether an item was left for the next step. */
  boolean isCut() {
    return isCut;
  }

  /** How many items would have filled the step's time, at its pace so far. */
  long itemsInTime() {
    return items == 0 ? Long.MAX_VALUE : (long) ((double) maxNanos / Math.max(1, nanos()) * items);
  }

  /** The time since the first item was admitted. */
  long nanos() {
    return clock.getAsLong() - begun;
  }
}
