// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import io.kvorum.api.StoreFailedException;
import io.kvorum.api.internal.CachedReader;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * The short records of a database that its memtables and its block cache hold. Any other read
 * throws {@link CachedReader.Miss}.
 *
 * @param options allow no read of a file
 */
record CachedRecords(RocksDB db, ReadOptions options, FailStop failStop) implements RecordReader {

  /** A thread that must not wait should not copy much either. */
  private static final int MAX_BYTES = 4096;

  @Override
  public byte @Nullable [] get(byte[] key) {
    byte[] record = new byte[MAX_BYTES];
    int length;
    try {
      length = db.get(options, key, record);
    } catch (RocksDBException e) {
      if (e.getStatus() != null && e.getStatus().getCode() == Status.Code.Incomplete) {
        throw new CachedReader.Miss();
      }
      throw failStop.fail("reading", e);
    }
    if (length == RocksDB.NOT_FOUND) {
      return null;
    } else if (length == 0 || length > MAX_BYTES) { // empty is also RocksDB's "the key may exist"
      throw new CachedReader.Miss();
    }
    return Arrays.copyOf(record, length);
  }

  @Override
  public RecordIterator records(byte[] from, byte[] to) {
    throw new CachedReader.Miss();
  }

  @Override
  public void checkMayWait() {
    throw new CachedReader.Miss();
  }

  @Override
  public StoreFailedException damaged(String what) {
    return failStop.damaged(what);
  }
}
