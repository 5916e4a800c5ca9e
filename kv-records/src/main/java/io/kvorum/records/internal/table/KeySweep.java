// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.StepLoop;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/** Deletes or overwrites a range of a table's keys. */
record KeySweep(RowStore table) {

  private static final int STEP_KEYS = 250;
  private static final int STEP_BYTES = 1 << 20;

  void deleteAll(byte[] prefix) {
    try {
      table.kv.deletePrefix(prefix);
    } catch (UnsupportedOperationException onGuardedStore) {
      inSteps(KeyRange.prefix(prefix), tx -> true, Transaction::delete);
    }
  }

  /** Writes each key, in transactions, as long as these find a condition to hold. */
  void inSteps(
      KeyRange all, Predicate<Transaction> condition, BiConsumer<Transaction, byte[]> write) {
    String work = "a deletion in table \"" + table.name + "\"";
    StepLoop loop = new StepLoop(table.kv, work, STEP_KEYS, STEP_BYTES);
    RowScan scan = new RowScan(table);
    for (KeyRange rest = all; rest != null; ) {
      KeyRange left = rest;
      List<KeyValue> page = loop.read(() -> scan.page(left, loop.size()).rows());
      byte[] last =
          loop.commit((tx, step) -> {
            if (page.isEmpty() || !condition.test(tx)) {
              return null;
            }
            List<KeyValue> leading = step.admit(page, entry -> entry.key().length);
            leading.forEach(entry -> write.accept(tx, entry.key()));
            return leading.get(leading.size() - 1).key();
          });
      rest = last == null ? null : KeyRange.of(KeyRange.only(last).end(), all.end());
    }
    loop.finished();
  }
}
