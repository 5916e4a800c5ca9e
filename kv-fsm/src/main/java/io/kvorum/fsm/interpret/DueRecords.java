// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.RaftBatch;
import java.util.List;

/**
 * The timers of the state machine: sessions and locks that may have expired, finished transactions
 * that may be forgotten. A record that finds its object alive is thrown away by the code that added
 * it, or added again, so objects that are prolonged move nothing here.
 */
final class DueRecords {

  /** The most due records that one entry handles; the rest waits for the next entry. */
  static final int AT_ONCE = 16;

  private static final byte[] NOTHING = {};

  private final RaftBatch batch;
  private final Totals totals;

  DueRecords(RaftBatch batch, Totals totals) {
    this.batch = batch;
    this.totals = totals;
  }

  /** Schedules a check of the record of a session or a transaction. */
  void add(long dueTs, byte[] recordKey) {
    batch.putRecord(RecordKeys.due(dueTs, recordKey), NOTHING);
    totals.nextDue(Math.min(totals.nextDue(), dueTs));
  }

  /** Cancels a check that {@link #add} has scheduled. */
  void remove(long dueTs, byte[] recordKey) {
    batch.deleteRecord(RecordKeys.due(dueTs, recordKey));
  }

  /** Hands over a bounded number of due records, oldest first. */
  void take(long now, Visitor visitor) {
    if (totals.nextDue() > now) {
      return;
    }
    for (KeyValue due : batch.scanRecords(upTo(now), AT_ONCE)) {
      batch.deleteRecord(due.key());
      visitor.visit(RecordKeys.recordOfDue(due.key()));
    }
    List<KeyValue> left = batch.scanRecords(upTo(Long.MAX_VALUE), 1);
    totals.nextDue(left.isEmpty() ? Long.MAX_VALUE : RecordKeys.dueTs(left.get(0).key()));
  }

  /* No record stands before the next due time, but the tombstones of all that were taken do. */
  private KeyRange upTo(long ts) {
    return KeyRange.of(RecordKeys.dueFrom(totals.nextDue()), RecordKeys.dueAfter(ts));
  }

  /** Takes the key of a record that may have expired. */
  interface Visitor {
    void visit(byte[] recordKey);
  }
}
