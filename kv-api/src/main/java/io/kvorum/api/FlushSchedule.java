// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.call.Preconditions;
import java.time.Duration;

/**
 * When a store in {@link SyncMode#NOWAL} flushes its memtables to disk: as soon as one of the
 * bounds is reached, concurrently with reads and writes. The other modes do not use the schedule.
 *
 * <p>A crash loses the entries that were applied since the last completed flush. The next start
 * replays them from the Raft log. While a flush runs, the same amount may accumulate again; then
 * writers wait. So a restart replays at most twice {@code maxEntries} or about twice {@code
 * maxBytes}, and one batch of entries.
 *
 * <p>Example: {@link StoreOptions}.
 *
 * @param maxBytes bytes written since the last flush began, from 64 KiB. A flush makes one table
 *     file of about this size: small files are merged again and again, large flushes hold memory.
 * @param maxEntries log entries applied since the last flush began, 1 or more: this bounds the time
 *     of a replay whose entries are small
 * @param maxAge how old the oldest write that is not on disk may become, 1 ms to 1 day: it bounds
 *     how long a quiet replica keeps its log
 */
public record FlushSchedule(long maxBytes, long maxEntries, Duration maxAge) {

  private static final long MIN_BYTES = 64L * 1024;
  private static final Duration MIN_AGE = Duration.ofMillis(1);
  private static final Duration MAX_AGE = Duration.ofDays(1);

  /*
   * 32 MiB are about one memtable under the default memory budget: RocksDB would flush then anyway.
   * 100,000 small entries are applied in about a second. A
   * table file every 30 s is the most that a nearly idle store makes.
   */
  private static final FlushSchedule DEFAULTS =
      new FlushSchedule(32L * 1024 * 1024, 100_000, Duration.ofSeconds(30));

  public FlushSchedule {
    Preconditions.notNull(maxAge, "maxAge");
    if (maxBytes < MIN_BYTES) {
      throw new InvalidArgumentException(
          "maxBytes of a flush schedule is " + maxBytes + "; it must be at least " + MIN_BYTES);
    }
    if (maxEntries < 1) {
      throw new InvalidArgumentException(
          "maxEntries of a flush schedule is " + maxEntries + "; it must be at least 1");
    }
    if (maxAge.compareTo(MIN_AGE) < 0 || maxAge.compareTo(MAX_AGE) > 0) {
      throw new InvalidArgumentException(
          "maxAge of a flush schedule is "
              + maxAge
              + "; it must be between "
              + MIN_AGE
              + " and "
              + MAX_AGE);
    }
  }

  /** 32 MiB, 100,000 entries, 30 s. */
  public static FlushSchedule defaults() {
    return DEFAULTS;
  }
}
