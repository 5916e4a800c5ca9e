// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.codec.UndoRecord;
import io.kvorum.store.codec.UndoRef;
import io.kvorum.store.rocks.db.BatchRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Puts the versions that one write replaces into undo records: many into each record, since a
 * record costs more than its bytes, but no more than a read of one version can cheaply copy.
 */
final class UndoWriter {

  private static final int FULL_BYTES = 4_096;
  private static final int MOST_ENTRIES = 64;
  private static final long AHEAD_BYTES = 4 << 20;

  private final @Nullable Consumer<BatchRecords> ahead;
  private final long dueTs;
  private final List<UndoRecord.Entry> entries = new ArrayList<>();
  private BatchRecords batch;
  private long sequence;
  private int bytes;

  private UndoWriter(
      BatchRecords batch, @Nullable Consumer<BatchRecords> ahead, long dueTs, long sequence) {
    this.batch = batch;
    this.ahead = ahead;
    this.dueTs = dueTs;
    this.sequence = sequence;
  }

  /**
   * Adds the records to the write.
   *
   * @param dueTs no version of the write that replaces another is above this timestamp
   * @param sequence the database's: it rises with each record, so the next write begins above those
   *     of this writer
   */
  static UndoWriter into(BatchRecords write, long dueTs, long sequence) {
    return new UndoWriter(write, null, dueTs, sequence);
  }

  /**
   * As {@link #into}, but hands the records over before the write, a few MiB at a time. Until the
   * write links to them nothing reads them, and after a crash they go with the watermark.
   */
  static UndoWriter ahead(Consumer<BatchRecords> writer, long dueTs, long sequence) {
    return new UndoWriter(new BatchRecords(), writer, dueTs, sequence);
  }

  /** Returns where the version will stand. */
  UndoRef add(byte[] key, byte[] version) {
    UndoRecord.Entry entry = new UndoRecord.Entry(key, version);
    int more = UndoRecord.encodedLength(entry);
    if (entries.size() == MOST_ENTRIES || bytes + more > FULL_BYTES) {
      endRecord(AHEAD_BYTES);
    }
    entries.add(entry);
    bytes += more;
    return new UndoRef(dueTs, sequence, entries.size() - 1);
  }

  /** Adds the last record. */
  void finish() {
    endRecord(0);
  }

  private void endRecord(long aheadBytes) {
    if (!entries.isEmpty()) {
      batch.put(StoreKeys.undo(dueTs, sequence), UndoRecord.encode(entries));
      sequence++;
      entries.clear();
      bytes = 0;
      if (ahead != null && batch.bytes() >= aheadBytes) {
        ahead.accept(batch);
        batch = new BatchRecords();
      }
    }
  }
}
