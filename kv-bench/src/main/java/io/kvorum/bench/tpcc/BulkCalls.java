// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tpcc;

import io.kvorum.api.KvListing;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.Transaction;
import io.kvorum.records.Table;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The calls that tables have since 0.6, or their best replacements on the jars of 0.5. */
final class BulkCalls {

  private static final boolean ARE_AVAILABLE =
      Stream.of(Table.class.getMethods()).anyMatch(method -> method.getName().equals("insertAll"));

  private static final ReadOptions RECENT = ReadOptions.stale(Duration.ofSeconds(1));

  private BulkCalls() {}

  static <R extends Record> void insertAll(Table<?, R> table, List<R> rows) {
    if (ARE_AVAILABLE) {
      table.insertAll(rows);
    } else {
      rows.forEach(table::insert);
    }
  }

  static <R extends Record> void putAll(Table<?, R> table, List<R> rows) {
    if (ARE_AVAILABLE) {
      table.putAll(rows);
    } else {
      rows.forEach(table::put);
    }
  }

  /** Reads rows that never change, so the commit need not check them. */
  static <K, R extends Record> Map<K, R> getConstants(
      Table<K, R> table, Transaction tx, List<K> keys) {
    return ARE_AVAILABLE ? table.getAll(keys, RECENT) : table.in(tx).getAll(keys);
  }

  static <T> Optional<T> first(KvListing<T> listing) {
    return ARE_AVAILABLE
        ? Optional.ofNullable(listing.first())
        : listing.page(null, 1).items().stream().findFirst();
  }
}
