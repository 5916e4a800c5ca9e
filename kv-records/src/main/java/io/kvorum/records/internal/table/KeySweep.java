// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.StepLoop;
import java.util.List;
import java.util.function.Predicate;

/** Deletes a range of a table's keys. */
record KeySweep(RowStore table) {

  private static final int STEP_KEYS = 250;
  private static final int STEP_BYTES = 1 << 20;

  void deleteAll(byte[] prefix) {
    try {
      table.kv.deletePrefix(prefix);
    } catch (UnsupportedOperationException onGuardedStore) {
      deleteInSteps(KeyRange.prefix(prefix), tx -> true);
    }
  }

  /**
   * Deletes keys, in transactions, as long as these find a condition to hold. Returns their number.
   */
  long deleteInSteps(KeyRange all, Predicate<Transaction> condition) {
    String work = "a deletion in table \"" + table.name + "\"";
    StepLoop loop = new StepLoop(table.kv, work, STEP_KEYS, STEP_BYTES);
    RowScan scan = new RowScan(table);
    long deleted = 0;
    for (KeyRange rest = all; rest != null; ) {
      KeyRange left = rest;
      List<KeyValue> page = loop.read(() -> scan.page(left, loop.size()).rows());
      List<KeyValue> done =
          loop.commit((tx, step) -> {
            if (page.isEmpty() || !condition.test(tx)) {
              return List.of();
            }
            List<KeyValue> leading = step.admit(page, entry -> entry.key().length);
            leading.forEach(entry -> tx.delete(entry.key()));
            return leading;
          });
      deleted += done.size();
      rest =
          done.isEmpty() ? null : KeyRange.of(KeyRange.only(done.getLast().key()).end(), all.end());
    }
    loop.finished();
    return deleted;
  }
}
