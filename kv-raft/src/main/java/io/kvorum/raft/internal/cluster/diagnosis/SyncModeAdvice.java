// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.diagnosis;

import io.kvorum.api.SyncMode;
import io.kvorum.raft.observe.EntryTimes;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.ToLongFunction;

/*
 * Implementation notes. RocksDB writes and fsyncs in one call, so the store's fsync has no time of
 * its own. The log lies on the same disk, and its fsync stands in. The apply contains the store's
 * fsync, and so bounds it.
 */

/** Tells how much sooner a leader's writes would end without the fsync of its store. */
final class SyncModeAdvice {

  /** Fewer entries say little about the load. */
  static final int ENOUGH = 32;

  private static final int LEAST_PERCENT = 20;

  private SyncModeAdvice() {}

  /**
   * Empty unless the store's fsync takes a fifth of a write's time or more.
   *
   * @param entries the leader's last ones
   * @param logFsync the usual time of an fsync of its log; zero if that is unknown
   */
  static Optional<String> of(
      String leader, SyncMode mode, List<EntryTimes> entries, Duration logFsync) {
    if (mode != SyncMode.SYNC || entries.size() < ENOUGH) {
      return Optional.empty();
    }
    long write = median(entries, e -> e.waiting() + e.log() + e.majority() + e.apply());
    long fsync = Math.min(logFsync.toNanos(), median(entries, EntryTimes::apply));
    long percent = 100 * fsync / Math.max(1, write);
    if (percent < LEAST_PERCENT) {
      return Optional.empty();
    }
    return Optional.of(
        String.format(
            Locale.ROOT,
            "A write takes %.1f ms on %s, and about %d %% of that is the store's fsync. The sync"
                + " modes nosync and nowal save it, and lose no acknowledged write. With them,"
                + " startup after a crash takes longer.",
            write / 1e6,
            leader,
            percent));
  }

  private static long median(List<EntryTimes> entries, ToLongFunction<EntryTimes> time) {
    return entries.stream().mapToLong(time).sorted().toArray()[(entries.size() - 1) / 2];
  }
}
