// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.internal.range.CallCursor;
import io.kvorum.records.internal.Fingerprints;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.RowCodec;
import io.kvorum.records.internal.schema.Schema;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * Finds the rows that would make a build fail, before it changes its first row. Writes nothing, and
 * takes bounded memory. One thread.
 */
final class BuildCheck {

  /*
   * A scan finds suspects: a damaged row, one beyond the limits, or two whose exclusive entries have
   * the same fingerprint. The scan has no snapshot, and cannot tell whether another index refuses a
   * computed value. So the verdict is that of a real step on the suspects, which is never committed.
   */

  private static final int CURSOR_ROWS = 2_000;

  private final RowStore table;
  private final Index index;
  private final RowCodec<?> codec;
  private final Fingerprints fingerprints = new Fingerprints();

  BuildCheck(RowStore table, Index index, RowCodec<?> codec) {
    this.table = table;
    this.index = index;
    this.codec = codec;
  }

  /** Throws what a build over these rows would throw. */
  void run(KeyRange rows) {
    RepeatedNumbers search = new RepeatedNumbers();
    while (search.needsPass()) {
      scan(rows, (rowKey, fingerprint) -> search.add(fingerprint));
      long[] repeated = search.endPass();
      if (repeated.length > 0) {
        Map<Long, byte[]> owners = new HashMap<>();
        scan(
            rows,
            (rowKey, fingerprint) -> {
              byte[] rival =
                  Arrays.binarySearch(repeated, fingerprint) < 0
                      ? null
                      : owners.put(fingerprint, rowKey);
              if (rival != null) {
                rehearse(List.of(rival, rowKey));
              }
            });
      }
    }
  }

  /** Shows the fingerprint of each exclusive entry, with the key of its row. */
  private void scan(KeyRange rows, BiConsumer<byte[], Long> visitor) {
    for (KeyRange rest = rows; rest != null; ) {
      try (MvccCursor cursor = CallCursor.of(table.kv.openCursor(rest))) {
        Schema schema = table.schema(table.kv.get(table.schemaKey)); // as recent as the rows
        if (!index.equals(schema.indexes.get(index.name()))) {
          return; // another process has completed or dropped the index
        }
        boolean hasNext = cursor.next();
        for (int i = 0; hasNext && i < CURSOR_ROWS; i++, hasNext = cursor.next()) {
          KeyValue row = cursor.entry();
          for (Index.Entry entry : entriesOf(schema, row)) {
            if (entry.isExclusive()) {
              visitor.accept(row.key(), fingerprints.of(entry.key()));
            }
          }
        }
        rest = hasNext ? KeyRange.of(cursor.key(), rest.end()) : null;
      }
    }
  }

  /** The entries that the build would give a row. */
  private Set<Index.Entry> entriesOf(Schema schema, KeyValue row) {
    byte[] primaryKey = table.primaryKey(row.key());
    Set<Index.Entry> entries =
        row.isLarge()
            ? null
            : RowStore.entriesOf(schema, index, primaryKey, row.value()).orElse(null);
    if (entries != null) {
      entries =
          new ComputedFields(schema, index, codec)
              .mismatchOf(Json.parse(row.value()), entries, primaryKey)
              .map(ComputedFields.Mismatch::replacement)
              .map(replacement -> index.entriesOf(schema.row, replacement, primaryKey))
              .filter(computed -> Index.excess(computed, primaryKey).isEmpty())
              .orElse(entries);
    }
    if (entries == null || Index.excess(entries, primaryKey).isPresent()) {
      rehearse(List.of(row.key()));
      return Set.of();
    }
    return entries;
  }

  private void rehearse(List<byte[]> rowKeys) {
    try {
      table.kv.transact(
          tx -> {
            Schema schema = table.schema(tx.get(table.schemaKey));
            if (index.equals(schema.indexes.get(index.name()))) {
              BuildStep step = new BuildStep(table, tx, schema, index, codec, true);
              tx.getAll(rowKeys).forEach(step::add);
              step.writeEntries(Set.of());
            }
            throw new Passed();
          });
    } catch (Passed expected) {
      // The exception has discarded the step's writes.
    }
  }

  private static final class Passed extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }
}
