// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.Schema;
import java.time.DateTimeException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Derives the index entries of a stored row, and tells whether a row confirms an entry. */
public final class IndexEntries {

  private IndexEntries() {}

  /** The entries of a stored row; absent if a write from outside the table has damaged the row. */
  public static Optional<Set<Index.Entry>> of(
      Schema schema, Index index, byte[] primaryKey, byte[] row) {
    return of(schema, index, primaryKey, () -> Json.parse(row));
  }

  static Optional<Set<Index.Entry>> of(
      Schema schema, Index index, byte[] primaryKey, Supplier<Map<String, Object>> row) {
    try {
      return Optional.of(index.entriesOf(schema.row, row.get(), primaryKey));
    } catch (IllegalArgumentException | DateTimeException damaged) {
      return Optional.empty();
    }
  }

  public static boolean confirms(
      Schema schema, Index index, byte[] entryKey, byte[] primaryKey, byte @Nullable [] row) {
    return row != null && confirms(of(schema, index, primaryKey, row), entryKey, primaryKey);
  }

  /* A damaged row keeps its entries, so that a lookup reports it. One beyond the limits has none. */
  static boolean confirms(Optional<Set<Index.Entry>> entries, byte[] entryKey, byte[] primaryKey) {
    return entries.isEmpty()
        || (entries.get().contains(new Index.Entry(entryKey, false))
            && Index.excess(entries.get(), primaryKey).isEmpty());
  }
}
