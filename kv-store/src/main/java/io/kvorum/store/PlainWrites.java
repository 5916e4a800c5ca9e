// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store;

import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.MvccStore;
import io.kvorum.api.internal.CachedReader;
import io.kvorum.api.internal.range.ForwardingCursor;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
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
 *
 * A cursor at LATEST shows a timestamp only when it is asked for one. It may be asked after a write
 * has replaced its version, and that write must then conflict. So a write into the range of an open
 * cursor begins a new series.
 */

/** Chooses the timestamps of {@code put} and {@code delete}, in both stores. Thread-safe. */
public final class PlainWrites {

  private static final long NONE = -1;

  /** Fair, so that a series of writes does not keep a reader waiting. */
  private final ReadWriteLock lock = new ReentrantReadWriteLock(true);

  /** A timestamp that only plain writes have used, and that no call has shown. */
  private volatile long shared = NONE;

  /** The cursors that may yet show the shared timestamp. */
  private final Set<LatestCursor> cursors = ConcurrentHashMap.newKeySet();

  /**
   * Runs a plain write with its timestamp. The caller is the store's only writer.
   *
   * @param write has made the version visible when it returns
   */
  public void write(byte[] key, long lastCommitTs, long minRetainedTs, LongConsumer write) {
    long highest = Math.max(lastCommitTs, minRetainedTs);
    long next = highest == Long.MAX_VALUE ? highest : highest + 1;
    lock.writeLock().lock();
    try {
      if (shared == lastCommitTs
          && lastCommitTs > minRetainedTs
          && cursors.stream().noneMatch(open -> open.range.contains(key))) {
        write.accept(lastCommitTs); // under the lock: this changes what a read at it finds
        return;
      }
      shared = next;
      cursors.clear();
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
    return showAndUnlock(read);
  }

  /** As {@link #showing}, but throws {@link CachedReader.Miss} instead of waiting. */
  public <T> T showingAtOnce(Supplier<T> read) {
    if (!lock.readLock().tryLock()) {
      throw new CachedReader.Miss();
    }
    return showAndUnlock(read);
  }

  private <T> T showAndUnlock(Supplier<T> read) {
    try {
      endSharing();
      return read.get();
    } finally {
      lock.readLock().unlock();
    }
  }

  /** Opens a caller's cursor. Waits as {@link #showing} does. */
  public MvccCursor cursor(KeyRange range, long ts, Supplier<MvccCursor> open) {
    if (ts != MvccStore.LATEST) {
      return showing(open);
    }
    lock.readLock().lock();
    try {
      LatestCursor cursor = new LatestCursor(open.get(), range);
      cursors.add(cursor);
      return cursor;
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

  private final class LatestCursor extends ForwardingCursor {

    private final MvccCursor cursor;
    private final KeyRange range;

    LatestCursor(MvccCursor cursor, KeyRange range) {
      this.cursor = cursor;
      this.range = range;
    }

    @Override
    protected MvccCursor source() {
      return cursor;
    }

    @Override
    public long commitTs() {
      return cursors.contains(this) ? showing(cursor::commitTs) : cursor.commitTs();
    }

    @Override
    public boolean next() {
      boolean hasNext = cursor.next();
      if (!hasNext) {
        cursors.remove(this);
      }
      return hasNext;
    }

    @Override
    public void close() {
      cursors.remove(this);
      cursor.close();
    }

    @Override
    public long readTimestamp() {
      return cursor.readTimestamp();
    }
  }
}
