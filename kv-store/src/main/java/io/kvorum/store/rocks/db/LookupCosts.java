// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import io.kvorum.api.internal.DiskReads;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.PerfContext;
import org.rocksdb.RocksDB;

/*
 * Implementation notes. A lookup has missed the block cache if its thread's PerfContext shows bytes
 * read from a file. RocksDB's Statistics would tell that too, but cost each call several clocks.
 *
 * Only misses are judged, so a hit that waited for a core says nothing. A miss that the page cache
 * serves is too short to be preempted often, and one slow miss in ten makes a slow disk. But a read
 * of a fast disk gives up its core, and may wait long to get one back. Prefetching would only add to
 * that shortage. So a sample of the slow misses is compared with the thread's wait for a core.
 *
 * A measurement takes a few native calls and the clock. So only a sample of the lookups is measured
 * until some are slow, and each sample counts for those that were left out. Threads update the history
 * without a lock: a lost bit changes nothing.
 */
/** What the lookups and seeks in one store have lately cost. Thread-safe. */
public final class LookupCosts {

  /** When a store prefetches. Only tests choose. */
  public enum Mode {
    OFF,
    FORCED,
    USUAL
  }

  /** A local SSD is faster. There the cores are the limit, and a hand-over costs them more. */
  static final long SLOW_NANOS = TimeUnit.MICROSECONDS.toNanos(200);

  /** Copying, checking and decompressing a long block is no wait for the disk. */
  private static final long NANOS_PER_BYTE = 2;

  /** Of the last 64 misses. */
  static final int SLOW_MISSES = 6;

  /**
   * If so many of the last 32 sampled slow misses have only waited for a core, the disk is fast.
   */
  static final int CORE_WAITS = 24;

  /** After so long without a slow miss, the store's reads fit its caches again. */
  static final long COLD_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private static final int SAMPLE = 16;

  private final LongSupplier clock;
  private final LongAdder misses = new LongAdder();
  private final ApplyWaits applyWaits = new ApplyWaits();

  private volatile Mode mode = Mode.USUAL;
  private volatile long history; // one bit for each of the last misses; 1 is slow
  private volatile int causes; // one bit for each of the last sampled slow misses; 1 is a core
  private volatile long lastSlowAt;
  private volatile boolean measuresAll;
  private volatile long longReadBytes;
  private volatile @Nullable Thread applier;

  public LookupCosts() {
    this(System::nanoTime);
  }

  LookupCosts(LongSupplier clock) {
    this.clock = clock;
  }

  public void setMode(Mode mode) {
    this.mode = mode;
  }

  /** Whether enough of the last misses were slow, however long ago. */
  public boolean isDiskSlow() {
    return mode == Mode.USUAL ? hasSlowMisses() : mode == Mode.FORCED;
  }

  private boolean hasSlowMisses() {
    return Long.bitCount(history) >= SLOW_MISSES && Integer.bitCount(causes) < CORE_WAITS;
  }

  /** Whether the disk is slow, and a lookup has just waited for it. */
  public boolean isCold() {
    if (measuresAll) {
      calmDown(nanos());
    }
    return isDiskSlow() && (measuresAll || mode == Mode.FORCED);
  }

  /** Whether a lookup of this duration has probably waited for the slow disk. */
  public boolean isWait(long nanos) {
    return nanos >= SLOW_NANOS || mode == Mode.FORCED;
  }

  /** The clock of all durations here. */
  public long nanos() {
    return clock.getAsLong();
  }

  /** About how many bytes the longer ones of the last misses have read. */
  public long longReadBytes() {
    return longReadBytes;
  }

  public DiskReads diskReads() {
    return new DiskReads(misses.sum(), applyWaits.totalNanos(), applyWaits.recentShare(nanos()));
  }

  /** Names the thread that applies the log now; null for none. */
  public void setApplier(@Nullable Thread thread) {
    applier = thread;
  }

  /** Runs reads on several threads. For the applying thread, all of their time is a wait. */
  public void waitFor(Runnable reads) {
    Thread own = Thread.currentThread();
    if (!own.equals(applier)) {
      reads.run();
      return;
    }
    long begunAt = nanos();
    applier = null; // its own share of the reads would count twice
    try {
      reads.run();
    } finally {
      applier = own;
    }
    if (lastSlowAt - begunAt > 0) {
      long now = nanos();
      applyWaits.add(now, now - begunAt);
    }
  }

  /** To be called before a lookup. Null if this one is not measured. */
  @Nullable Measurement measure(RocksDB db) {
    boolean isSampled = ThreadLocalRandom.current().nextInt(SAMPLE) == 0;
    if (measuresAll) {
      return new Measurement(db.getPerfContext(), 1, isSampled ? CoreWaits.nanos() : -1);
    }
    return isSampled ? new Measurement(db.getPerfContext(), SAMPLE, -1) : null;
  }

  /**
   * Notes a lookup that has just ended.
   *
   * @param blocks read from files, one after the other
   * @param bytes of those blocks
   * @param weight how many lookups it stands for
   * @return by how much it was a slow miss; negative if it was none
   */
  long note(long begunAt, long blocks, long bytes, int weight) {
    calmDown(begunAt);
    if (bytes <= 0) {
      return -1;
    }
    long now = nanos();
    long excess = now - begunAt - SLOW_NANOS * blocks - NANOS_PER_BYTE * bytes;
    boolean isSlow = excess >= 0;
    misses.add(weight);
    history = history << 1 | (isSlow ? 1 : 0);
    longReadBytes = Math.max(bytes, longReadBytes / 16 * 15);
    if (isSlow) {
      lastSlowAt = now;
      measuresAll = Long.bitCount(history) > 1; // a lone one has probably waited for a core
      if (Thread.currentThread().equals(applier) && hasSlowMisses()) {
        applyWaits.add(now, now - begunAt); // unweighted: one long wait is no trend
      }
    }
    return excess;
  }

  /** Notes how long a slow miss has waited for a core, beside the result of {@link #note}. */
  void noteCause(long excess, long coreWaitNanos) {
    causes = causes << 1 | (coreWaitNanos > excess ? 1 : 0);
  }

  /* Goes back to sampling once the last slow miss is long ago. */
  private void calmDown(long now) {
    if (measuresAll && now - lastSlowAt >= COLD_NANOS) {
      measuresAll = false;
    }
  }

  /** One lookup under way. Closed by its thread, or dropped. */
  final class Measurement implements AutoCloseable {
    private final PerfContext counts;
    private final int weight;
    private final long blocksBefore;
    private final long bytesBefore;
    private final long coreWaitsBefore; // negative if they were not asked for
    private final long begunAt = nanos();

    private Measurement(PerfContext counts, int weight, long coreWaitsBefore) {
      this.coreWaitsBefore = coreWaitsBefore;
      this.counts = counts;
      this.weight = weight;
      this.blocksBefore = counts.getBlockReadCount();
      this.bytesBefore = counts.getBlockReadByte();
    }

    @Override
    public void close() {
      long blocks = counts.getBlockReadCount() - blocksBefore;
      long bytes = blocks == 0 ? 0 : counts.getBlockReadByte() - bytesBefore;
      long excess = note(begunAt, blocks, bytes, weight);
      if (excess >= 0 && coreWaitsBefore >= 0) {
        noteCause(excess, CoreWaits.nanos() - coreWaitsBefore);
      }
    }
  }
}
