// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.Step;
import io.kvorum.api.internal.StepLoop;
import io.kvorum.api.internal.range.CallCursor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The walk over a table's rows, for work that may outlast the retention: index builds, backfills
 * and checks. It reads pages outside of transactions. The caller keeps the position.
 *
 * <p>In a log with a time to live, the first row is always about to expire. A transaction that has
 * read that row would conflict with its expiry. So work that writes postpones such leading rows,
 * until they are gone or renewed.
 */
final class RowScan {

  private static final int PAGE_ROWS = 2_000;
  private static final int PAGE_BYTES = 1 << 20;
  private static final int MAX_POSTPONED_ROWS = 100_000;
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
   * The leading rows of a range: about a MiB of them at most.
   *
   * @param next the first key that is not listed; null at the end of the range
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Page(List<KeyValue> rows, byte @Nullable [] next) {}

  private final ReplicatedKv kv;
  private final byte[] rowPrefix;

  RowScan(RowStore table) {
    kv = table.kv;
    rowPrefix = table.rowPrefix;
  }

  /** The range up to the row that is last now. Work without this end might never catch up. */
  KeyRange presentRows() {
    List<KeyValue> last = kv.reverseScan(KeyRange.prefix(rowPrefix), 1);
    return KeyRange.of(
        rowPrefix, last.isEmpty() ? rowPrefix : KeyRange.only(last.get(0).key()).end());
  }

  /** The first page of a range, at the newest state. */
  Page page(KeyRange range, int maxRows) {
    try (MvccCursor cursor = open(range)) {
      return page(cursor, cursor.next(), maxRows);
    }
  }

  /** The first page of a range, at a {@link #snapshot}. */
  Page page(KeyRange range, int maxRows, ReadOptions snapshot) {
    try (MvccCursor cursor = CallCursor.of(kv.openCursor(range, snapshot))) {
      return page(cursor, cursor.next(), maxRows);
    }
  }

  /** The newest state of all rows. It can be read until it leaves the retention. */
  ReadOptions snapshot() {
    try (MvccCursor cursor = open(KeyRange.prefix(rowPrefix))) {
      return ReadOptions.at(cursor.readTimestamp());
    }
  }

  /** As {@link #page(KeyRange, int)}, but null if the first row is about to expire. */
  @Nullable Page pageUnlessExpiring(KeyRange range, int maxRows) {
    try (MvccCursor cursor = open(range)) {
      boolean hasRow = cursor.next();
      return hasRow && isAboutToExpire(cursor) ? null : page(cursor, hasRow, maxRows);
    }
  }

  /**
   * The first key after the leading rows that are about to expire. Null if there is nothing to
   * postpone: the range begins with no such row, or has no others.
   */
  byte @Nullable [] afterExpiring(KeyRange range) {
    try (MvccCursor cursor = open(range)) {
      for (int passed = 0; cursor.next(); passed++) {
        if (passed == MAX_POSTPONED_ROWS || !isAboutToExpire(cursor)) {
          return passed == 0 ? null : cursor.key();
        }
      }
    }
    return null;
  }

  /**
   * Shows all pages to a check that changes no row. Returns false if the condition has ended the
   * scan.
   */
  boolean check(
      String work, KeyRange range, Condition condition, Consumer<List<KeyValue>> visitor) {
    StepLoop loop = new StepLoop(kv, work, PAGE_ROWS, PAGE_BYTES).resumable();
    long lastHeartbeat = System.nanoTime();
    for (byte[] from = range.start(); from != null; ) {
      KeyRange rest = KeyRange.of(from, range.end());
      Page page = loop.read(() -> page(rest, loop.size()));
      long now = System.nanoTime();
      boolean isDue = now - lastHeartbeat >= HEARTBEAT_NANOS;
      boolean goesOn =
          loop.commit((tx, step) -> {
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

  private MvccCursor open(KeyRange range) {
    return CallCursor.of(kv.openCursor(range));
  }

  private static Page page(MvccCursor cursor, boolean isAtRow, int maxRows) {
    List<KeyValue> rows = new ArrayList<>();
    long bytes = 0;
    for (boolean hasRow = isAtRow; hasRow; hasRow = cursor.next()) {
      if (rows.size() == maxRows || bytes >= PAGE_BYTES) {
        return new Page(rows, cursor.key());
      }
      KeyValue row = cursor.entry();
      rows.add(row);
      bytes += row.key().length + row.valueLength();
    }
    return new Page(rows, null);
  }

  private static boolean isAboutToExpire(MvccCursor cursor) {
    return Step.isAboutToExpire(cursor.expireAt(), cursor.readTimestamp());
  }
}
