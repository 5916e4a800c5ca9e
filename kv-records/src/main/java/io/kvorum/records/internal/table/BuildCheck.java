// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Transaction;
import io.kvorum.records.internal.Fingerprints;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.RowCodec;
import io.kvorum.records.internal.schema.Schema;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the rows that would make a build fail, before it changes its first row. Changes nothing,
 * and takes bounded memory. One thread.
 */
final class BuildCheck {

  /*
   * A scan finds suspects: a damaged row, one beyond the limits, or two whose exclusive entries have
   * the same fingerprint. The scan has no snapshot. So the verdict is that of a real step on the suspects, which is never committed.
   */

  private final RowStore table;
  private final Index index;
  private final RowCodec<?> codec;
  private final Fingerprints fingerprints = new Fingerprints();

  /** As recent as the rows that were read last. */
  private @Nullable Schema schema;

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
    new RowScan(table)
        .check(
            "the check before the build of index \""
                + index.name()
                + "\" of \""
                + table.name
                + "\"",
            rows,
            this::isBuilding,
            page -> {
              for (KeyValue row : page) {
                for (Index.Entry entry : entriesOf(requireNonNull(schema), row)) {
                  if (entry.isExclusive()) {
                    visitor.accept(row.key(), fingerprints.of(entry.key()));
                  }
                }
              }
            });
  }

  /* A build whose progress is not written for a minute is reported as stopped. */
  private boolean isBuilding(Transaction tx, boolean isHeartbeatDue) {
    schema = table.schema.read(tx);
    byte[] progress = isHeartbeatDue ? tx.get(index.progressKey()) : null;
    if (progress != null) {
      tx.put(index.progressKey(), progress);
    }
    return index.equals(schema.indexes.get(index.name()));
  }

  /** The entries that the build would give a row. A filled gap may change any index. */
  private List<Index.Entry> entriesOf(Schema schema, KeyValue row) {
    byte[] primaryKey = table.primaryKey(row.key());
    if (row.isLarge() || IndexEntries.of(schema, index, primaryKey, row.value()).isEmpty()) {
      rehearse(List.of(row.key()));
      return List.of();
    }
    Map<String, Object> stored = Json.parse(row.value());
    Map<String, Object> filled =
        new ComputedFields(table, schema, index, codec).filled(stored, primaryKey);
    List<Index.Entry> all = new ArrayList<>();
    for (Index any : schema.indexes.values()) {
      Set<Index.Entry> entries =
          IndexEntries.of(schema, any, primaryKey, () -> filled == null ? stored : filled)
              .orElse(null);
      if (entries == null || Index.excess(entries, primaryKey).isPresent()) {
        rehearse(List.of(row.key()));
        return List.of();
      }
      all.addAll(entries);
    }
    return all;
  }

  private void rehearse(List<byte[]> rowKeys) {
    try {
      table.kv.transact(tx -> {
        if (isBuilding(tx, false)) {
          BuildStep step = new BuildStep(table, tx, requireNonNull(schema), index, codec, true);
          tx.getAll(rowKeys).forEach(step::add);
          step.writeEntries();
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
