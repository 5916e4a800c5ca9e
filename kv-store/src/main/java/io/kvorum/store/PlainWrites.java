// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store;

import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/*
 * Implementation notes. A plain write needs a new timestamp to conflict with a transaction, and the
 * last timestamp to leave no old version behind. A transaction can only have begun at a timestamp
 * that its caller knows. So plain writes share one timestamp until a call shows it, or writes in
 * another way. A store that was just opened shares no timestamp: its last timestamp may have been
 * shown before the close.
 */

/** Chooses the timestamps of {@code put} and {@code delete}, in both stores. Thread-safe. */
public final class PlainWrites {

  private static final long NONE = -1;

  /** Fair, so that a series of writes does not keep a reader waiting. */
  private final ReadWriteLock lock = new ReentrantReadWriteLock(true);

  /** A timestamp that only plain writes have used, and that no call has shown. */
  private volatile long shared = NONE;

  /**
   * Runs a plain write with its timestamp. The caller is the store's only writer.
   *
   * @param write has made the version visible when it returns
   */
  public void write(long lastCommitTs, long minRetainedTs, LongConsumer write) {
    long highest = Math.max(lastCommitTs, minRetainedTs);
    long next = highest == Long.MAX_VALUE ? highest : highest + 1;
    lock.writeLock().lock();
    try {
      if (shared == lastCommitTs && lastCommitTs > minRetainedTs) {
        write.accept(lastCommitTs); // under the lock: this changes what a read at it finds
        return;
      }
      shared = next;
    } finally {
      lock.writeLock().unlock();
    }
    write.accept(next);
  }

  /**
   * Runs a read that shows commit timestamps. Waits for a write at the shared timestamp, if any.
   */
  public <T> T showing(Supplier<T> read) {
    lock.readLock().lock();
    try {
      endSharing();
      return read.get();
    } finally {
      lock.readLock().unlock();
    }
  }

  /** The next plain write takes a new timestamp. For the store's only writer. */
  public void endSharing() {
    if (shared != NONE) {
      shared = NONE;
    }
  }
}
