// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.api.CodecException;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.Aside;
import io.kvorum.records.internal.Expiry;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.ValuesByKey;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.RowCodec;
import io.kvorum.records.internal.schema.Schema;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Gives rows their entries in a new index, in one run of a transaction. */
final class BuildStep {

  /** A step ends with the row that reaches this. */
  static final int BYTES = 2 << 20;

  /** An entry counts with at least this size, which bounds the keys of a transaction. */
  private static final int MIN_ENTRY_BYTES = 1 << 10;

  private final RowStore table;
  private final Transaction tx;
  private final Schema schema;
  private final Index index;
  private final ComputedFields computed;
  private final boolean mayChangeRows;
  private final List<byte[]> rowKeys = new ArrayList<>();
  private final List<Set<Index.Entry>> entries = new ArrayList<>();
  private boolean wantsToChangeRows;
  private long bytes;

  BuildStep(
      RowStore table,
      Transaction tx,
      Schema schema,
      Index index,
      RowCodec<?> codec,
      boolean mayChangeRows) {
    this.table = table;
    this.tx = tx;
    this.schema = schema;
    this.index = index;
    this.mayChangeRows = mayChangeRows;
    computed = new ComputedFields(table, schema, index, codec);
  }

  int rows() {
    return rowKeys.size();
  }

  /** About how many bytes the added rows write. */
  long bytes() {
    return bytes;
  }

  /** Whether {@link #add} has refused a row. */
  boolean wantsToChangeRows() {
    return wantsToChangeRows;
  }

  /** As {@link #add(KeyValue)}, without the record's constructor if the row is known. */
  boolean add(KeyValue row, PlainRows plain) {
    Set<Index.Entry> known = plain.entriesOf(row, schema);
    if (known == null) {
      Aside.beforeUserCode();
      return add(row);
    }
    note(row, known);
    return true;
  }

  /** Fills the gaps of a row, and notes its entries. False if that is not allowed. */
  boolean add(KeyValue row) {
    byte[] primaryKey = table.primaryKey(row.key());
    Map<String, Object> stored;
    Set<Index.Entry> needed;
    try {
      stored = Json.parse(row.value());
      needed = index.entriesOf(schema.row, stored, primaryKey);
    } catch (RuntimeException e) {
      throw new CodecException("value", row.key(), e);
    }
    Map<String, Object> replacement = computed.filled(stored, primaryKey);
    if (replacement != null && !mayChangeRows) {
      wantsToChangeRows = true;
      return false;
    } else if (replacement != null) {
      table.read(tx, primaryKey).write((shape, old) -> replacement, Expiry.KEPT);
      needed = index.entriesOf(schema.row, replacement, primaryKey);
      bytes += Json.heapOf(replacement);
      for (Index any : schema.indexes.values()) {
        bytes += bytesOf(any.entriesOf(schema.row, stored, primaryKey), primaryKey);
        bytes += bytesOf(any.entriesOf(schema.row, replacement, primaryKey), primaryKey);
      }
    }
    note(row, needed);
    return true;
  }

  private void note(KeyValue row, Set<Index.Entry> needed) {
    byte[] primaryKey = table.primaryKey(row.key());
    table.checkLimits(index, Index.excess(needed, primaryKey), primaryKey);
    bytes += bytesOf(needed, primaryKey);
    rowKeys.add(row.key());
    entries.add(needed);
  }

  /**
   * Writes the entries of the added rows. Only exclusive entries are read first: any other key can
   * only belong to its own row.
   */
  void writeEntries() {
    List<byte[]> exclusive =
        entries.stream()
            .flatMap(Set::stream)
            .filter(Index.Entry::isExclusive)
            .map(Index.Entry::key)
            .toList();
    ValuesByKey owners = new ValuesByKey(exclusive.isEmpty() ? List.of() : tx.getAll(exclusive));
    for (int i = 0; i < entries.size(); i++) {
      byte[] rowKey = rowKeys.get(i);
      byte[] primaryKey = table.primaryKey(rowKey);
      boolean expires = tx.internals().expireAtCovered(rowKey) != 0;
      for (Index.Entry entry : entries.get(i)) {
        if (entry.isExclusive()) {
          table.checkUnique(tx, schema, index, entry, primaryKey, owners.get(entry.key()));
          owners.put(entry.key(), primaryKey);
        }
        if (expires) {
          tx.putWithExpiryOf(entry.key(), primaryKey, rowKey);
        } else {
          tx.put(entry.key(), primaryKey);
        }
      }
    }
  }

  static long bytesOf(Set<Index.Entry> some, byte[] primaryKey) {
    long sum = 0;
    for (Index.Entry entry : some) {
      sum += Math.max(MIN_ENTRY_BYTES, entry.key().length + primaryKey.length);
    }
    return sum;
  }
}
