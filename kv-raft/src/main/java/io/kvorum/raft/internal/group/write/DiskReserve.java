// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.api.DiskFullException;
import io.kvorum.raft.internal.runtime.Ticker;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a part of the disk free: while less than the reserve is left, writes are refused before any
 * of their bytes are written. Reads of the store do not ask. Thread-safe.
 */
public final class DiskReserve {

  /*
   * Implementation notes. A write that meets a full disk is a failure: the replica stops, because
   * it is unknown how much of the write reached the disk. So the refusal must come before, while
   * there is still room for all accepted writes, and for background writes: table files, log
   * segments, a checkpoint. The free space is read by the callers themselves, one of them every 50
   * ms; the writes of the others meanwhile are bounded by the limit on bytes in flight. No thread,
   * no state to resume: the next reading that finds room lets writes pass again.
   */

  private static final long READING_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long MAX_FLOOR_BYTES = 128L << 20;
  private static final Duration RETRY_AFTER = Duration.ofMillis(500);
  private static final Logger LOG = LoggerFactory.getLogger(DiskReserve.class);

  // Immutable after construction.
  private final String node;
  private final long reserveBytes;
  private final LongSupplier freeBytes;

  private final AtomicLong nextReading;
  private final Ticker ticker;
  private volatile long free;
  private volatile boolean low;

  /**
   * @param node its name in the log
   * @param reserveBytes the space that must stay free
   * @param freeBytes returns the free space; 0 when that is not known
   */
  public DiskReserve(String node, long reserveBytes, LongSupplier freeBytes, Ticker ticker) {
    this.node = node;
    this.reserveBytes = reserveBytes;
    this.freeBytes = freeBytes;
    this.ticker = ticker;
    this.nextReading = new AtomicLong(ticker.nanos() + READING_NANOS);
    read();
  }

  /**
   * Asks for room for one more write.
   *
   * @throws DiskFullException if less than the reserve is left
   */
  public void check() {
    poll();
    if (low) {
      throw new DiskFullException(
          "the write was refused because disk space is low: the disk of replica "
              + node
              + " has "
              + free
              + " bytes left, "
              + reserveBytes
              + " are kept in reserve; free some disk space, and writes will resume"
              + " automatically",
          RETRY_AFTER);
    }
  }

  /**
   * Asks for room within the reserve, for a write that leads to more room.
   *
   * @param bytes that it takes until then
   * @throws DiskFullException if that is more than {@link #spareBytes}
   */
  void checkSpare(long bytes) {
    long spare = spareBytes();
    if (bytes > spare) {
      throw new DiskFullException(
          "not enough disk space: the disk of replica "
              + node
              + " has "
              + free
              + " bytes left, "
              + (spare < 0
                  ? "too few even for deletes; free some disk space"
                  : "and this delete needs about "
                      + bytes
                      + " bytes until the retention period ends; delete fewer keys at a time"),
          RETRY_AFTER);
    }
  }

  /**
   * The room for deletes and compactions: all but the last part of the reserve. May be negative.
   */
  public long spareBytes() {
    return free - Math.min(reserveBytes / 4, MAX_FLOOR_BYTES);
  }

  /** Reads the free space, unless another caller has just done so. */
  public void poll() {
    long now = ticker.nanos();
    long next = nextReading.get();
    if (now - next >= 0 && nextReading.compareAndSet(next, now + READING_NANOS)) {
      read();
    }
  }

  private void read() {
    long found = freeBytes.getAsLong();
    boolean wasLow = low;
    free = found;
    low = found < reserveBytes;
    if (low && !wasLow) {
      LOG.warn(
          "{}: the disk is almost full, so writes are refused: {} bytes are left on the"
              + " disk, which is below the reserve of {} bytes",
          node,
          found,
          reserveBytes);
    } else if (wasLow && !low) {
      LOG.info("{}: writes are accepted again; the disk has {} bytes free", node, found);
    }
  }

  /** The free space at the newest reading, in bytes. */
  public long freeBytes() {
    return free;
  }

  /** The space that must stay free, in bytes. */
  public long reserveBytes() {
    return reserveBytes;
  }

  /** Whether the newest reading found less than the reserve. */
  public boolean isLow() {
    return low;
  }

  /** Whether less than twice the reserve is left, so that writes may be refused soon. */
  public boolean isTight() {
    poll();
    return free / 2 < reserveBytes;
  }
}
