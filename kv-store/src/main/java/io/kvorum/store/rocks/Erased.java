// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.rocks.db.BatchRecords;
import java.nio.ByteBuffer;

/**
 * The record 'erased' of one generation, and whether its files may hold collected versions. Changed
 * by the holder of the write mutex, read by all.
 */
final class Erased {
  private final Engine engine;
  private volatile long ts;

  /** Nothing was collected at a higher watermark. */
  private volatile long collectedAt;

  private boolean isStoredAsClean;

  Erased(Engine engine) {
    byte[] record = engine.database().get(StoreKeys.erased());
    this.engine = engine;
    this.ts = record == null ? 0 : ByteBuffer.wrap(record).getLong();
    this.isStoredAsClean = record != null && record[Long.BYTES] == 0;
    this.collectedAt = isStoredAsClean ? 0 : engine.timestamps().minRetainedTs();
  }

  long ts() {
    return ts;
  }

  boolean hasRemains() {
    return collectedAt > ts;
  }

  /** To be called before versions are deleted. */
  void collectsAt(long watermark) {
    collectedAt = watermark;
    if (isStoredAsClean) {
      write(ts);
    }
  }

  /** Without a record, the next open would have to assume that versions were collected. */
  void keepIfClean() {
    if (!isStoredAsClean && !hasRemains()) {
      write(ts);
    }
  }

  void write(long erasedTs) {
    isStoredAsClean = collectedAt <= erasedTs;
    ByteBuffer record = ByteBuffer.allocate(Long.BYTES + 1).putLong(erasedTs);
    BatchRecords records = new BatchRecords();
    records.put(StoreKeys.erased(), record.put((byte) (isStoredAsClean ? 0 : 1)).array());
    engine.writeRepeatable(records);
    ts = erasedTs;
  }
}
