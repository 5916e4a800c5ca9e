// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;

/**
 * A RocksDB iterator over the records {@code from <= key < to}, with the native objects it must
 * outlive. Each move says whether it stands on a record, and throws if a block could not be read.
 * Nothing works once the store has failed: an iterator that met a damaged block stands nowhere,
 * just as an iterator that has passed its last record.
 */
public final class RecordIterator implements AutoCloseable {

  private final FailStop failStop;
  private final Slice from;
  private final Slice to;
  private final ReadOptions options;
  private final RocksIterator iterator;
  private final NativeHandle handle;
  private boolean closed;

  /**
   * @param fillsCache whether the blocks that it reads are kept for others
   */
  public RecordIterator(
      RocksDB db,
      FailStop failStop,
      @Nullable Snapshot snapshot,
      byte[] from,
      byte[] to,
      boolean fillsCache) {
    this.failStop = failStop;
    this.from = new Slice(from);
    this.to = new Slice(to);
    this.options = new ReadOptions().setIterateLowerBound(this.from).setIterateUpperBound(this.to);
    options.setFillCache(fillsCache);
    if (snapshot != null) {
      options.setSnapshot(snapshot);
    }
    this.iterator = db.newIterator(options);
    this.handle = NativeHandle.opened("iterator");
  }

  public boolean first() {
    working().seekToFirst();
    return valid();
  }

  public boolean last() {
    working().seekToLast();
    return valid();
  }

  public boolean next() {
    working().next();
    return valid();
  }

  public boolean previous() {
    working().prev();
    return valid();
  }

  /** Moves to the first record at or after {@code key}. */
  public boolean seek(byte[] key) {
    working().seek(key);
    return valid();
  }

  /** Moves to the last record at or before {@code key}. */
  public boolean seekBackwards(byte[] key) {
    working().seekForPrev(key);
    return valid();
  }

  public byte[] key() {
    return working().key();
  }

  public byte[] value() {
    return working().value();
  }

  /** Whether it stands on a record; false also after its last move found none. */
  public boolean isValid() {
    return working().isValid();
  }

  public boolean isClosed() {
    return closed;
  }

  private RocksIterator working() {
    failStop.check();
    return iterator;
  }

  private boolean valid() {
    if (iterator.isValid()) {
      return true;
    }
    try {
      iterator.status();
      return false;
    } catch (RocksDBException e) {
      throw failStop.fail("reading", e);
    }
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      iterator.close();
      options.close();
      from.close();
      to.close();
      handle.closed();
    }
  }
}
