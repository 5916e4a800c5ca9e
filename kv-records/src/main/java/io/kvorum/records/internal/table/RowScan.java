// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.StepLoop;
import io.kvorum.api.internal.range.CallCursor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the rows of a table in pages, for a check that changes none. The pages share no snapshot,
 * so a scan may outlast the retention.
 */
final class RowScan {

  private static final int PAGE_ROWS = 2_000;
  private static final int PAGE_BYTES = 1 << 20;
  private static final long HEARTBEAT_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Runs in a transaction between the read of a page and its use. */
  interface Condition {
    /**
     * Returns whether the scan goes on.
     *
     * @param isHeartbeatDue true every few seconds, for a write that shows the check to be alive
     */
    boolean holds(Transaction tx, boolean isHeartbeatDue);
  }

  /**
   * The leading rows of a range.
   *
   * @param next the first key that is not listed; null at the end of the range
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Page(List<KeyValue> rows, byte @Nullable [] next) {}

  private RowScan() {}

  /** The range up to the row that is last now. Work without this end might never catch up. */
  static KeyRange presentRows(ReplicatedKv kv, byte[] rowPrefix) {
    List<KeyValue> last = kv.reverseScan(KeyRange.prefix(rowPrefix), 1);
    return KeyRange.of(
        rowPrefix, last.isEmpty() ? rowPrefix : KeyRange.only(last.get(0).key()).end());
  }

  /** Returns false if the condition has ended the scan. */
  static boolean run(
      ReplicatedKv kv,
      String work,
      KeyRange range,
      Condition condition,
      Consumer<List<KeyValue>> visitor) {
    StepLoop loop = new StepLoop(kv, work, PAGE_ROWS, PAGE_BYTES).resumable();
    long lastHeartbeat = System.nanoTime();
    for (byte[] from = range.start(); from != null; ) {
      KeyRange rest = KeyRange.of(from, range.end());
      Page page = loop.read(() -> list(kv, rest, loop.size()));
      long now = System.nanoTime();
      boolean isDue = now - lastHeartbeat >= HEARTBEAT_NANOS;
      boolean goesOn =
          loop.commit(
              (tx, step) -> {
                step.admit(page.rows(), row -> 0);
                return condition.holds(tx, isDue);
              });
      if (!goesOn) {
        return false;
      }
      lastHeartbeat = isDue ? now : lastHeartbeat;
      visitor.accept(page.rows());
      from = page.next();
    }
    loop.finished();
    return true;
  }

  private static Page list(ReplicatedKv kv, KeyRange range, int maxRows) {
    List<KeyValue> rows = new ArrayList<>();
    try (MvccCursor cursor = CallCursor.of(kv.openCursor(range))) {
      for (long bytes = 0; cursor.next(); ) {
        if (rows.size() == maxRows || bytes >= PAGE_BYTES) {
          return new Page(rows, cursor.key());
        }
        KeyValue row = cursor.entry();
        rows.add(row);
        bytes += row.key().length + row.valueLength();
      }
    }
    return new Page(rows, null);
  }
}
