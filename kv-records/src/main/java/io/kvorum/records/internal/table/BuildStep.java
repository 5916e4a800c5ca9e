// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.api.CodecException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Transaction;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.ValuesByKey;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.RowCodec;
import io.kvorum.records.internal.schema.Schema;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Gives rows their entries in a new index, in one run of a transaction. */
final class BuildStep {

  // A step ends with the row that reaches one of these.
  private static final int ENTRIES = 2_000;
  private static final int BYTES = 2 << 20;

  private final RowStore table;
  private final Transaction tx;
  private final Schema schema;
  private final Index index;
  private final ComputedFields computed;
  private int entryCount;
  private long bytes;

  BuildStep(RowStore table, Transaction tx, Schema schema, Index index, RowCodec<?> codec) {
    this.table = table;
    this.tx = tx;
    this.schema = schema;
    this.index = index;
    computed = new ComputedFields(schema, index, codec);
  }

  /**
   * Indexes as many of the leading rows as fit, and returns their number.
   *
   * @param expiring the keys of the rows that have an expiry
   */
  int indexLeading(List<KeyValue> rows, Set<ByteBuffer> expiring) {
    List<Set<Index.Entry>> entries = new ArrayList<>();
    while (entries.size() < rows.size() && entryCount < ENTRIES && bytes < BYTES) {
      entries.add(prepare(rows.get(entries.size())));
    }
    ValuesByKey owners =
        new ValuesByKey(
            tx.getAll(entries.stream().flatMap(Set::stream).map(Index.Entry::key).toList()));
    for (int i = 0; i < entries.size(); i++) {
      byte[] rowKey = rows.get(i).key();
      byte[] primaryKey = table.primaryKey(rowKey);
      for (Index.Entry entry : entries.get(i)) {
        byte[] owner = owners.get(entry.key());
        if (!Arrays.equals(owner, primaryKey)) {
          table.checkUnique(tx, schema, index, entry, primaryKey, owner);
          if (expiring.contains(ByteBuffer.wrap(rowKey))) {
            tx.putWithExpiryOf(entry.key(), primaryKey, rowKey);
          } else {
            tx.put(entry.key(), primaryKey);
          }
          owners.put(entry.key(), primaryKey);
        }
      }
    }
    return entries.size();
  }

  /** Stores the computed values of a row, and returns the entries that it needs. */
  private Set<Index.Entry> prepare(KeyValue row) {
    byte[] primaryKey = table.primaryKey(row.key());
    Map<String, Object> stored;
    Set<Index.Entry> entries;
    try {
      stored = Json.parse(row.value());
      entries = index.entriesOf(schema.row, stored, primaryKey);
    } catch (RuntimeException e) {
      throw new CodecException("value", row.key(), e);
    }
    Map<String, Object> replacement = computed.replacementOf(stored, primaryKey).orElse(null);
    if (replacement != null && tryReplace(primaryKey, replacement)) {
      entries = index.entriesOf(schema.row, replacement, primaryKey);
      bytes += Json.heapOf(replacement);
      for (Index any : schema.indexes.values()) {
        count(any.entriesOf(schema.row, stored, primaryKey), primaryKey);
        count(any.entriesOf(schema.row, replacement, primaryKey), primaryKey);
      }
    }
    table.checkLimits(index, entries, primaryKey);
    count(entries, primaryKey);
    return entries;
  }

  /* Only a duplicate in the new index ends the build. After another refusal, the row is unchanged. */
  private boolean tryReplace(byte[] primaryKey, Map<String, Object> tree) {
    try {
      return table.read(tx, primaryKey).write((shape, old) -> tree, RowStore.Expiry.KEPT);
    } catch (DuplicateKeyException duplicate) {
      if (duplicate.index().equals(Optional.of(index.name()))) {
        throw duplicate;
      }
      return false;
    } catch (InvalidArgumentException | CodecException tooLongOrDamaged) {
      return false;
    }
  }

  private void count(Set<Index.Entry> entries, byte[] primaryKey) {
    entryCount += entries.size();
    entries.forEach(entry -> bytes += entry.key().length + primaryKey.length);
  }
}
