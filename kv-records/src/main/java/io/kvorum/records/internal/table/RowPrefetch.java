// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.api.CodecException;
import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccStore;
import io.kvorum.api.Transaction;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.Schema;
import java.time.DateTimeException;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the keys that a table's calls are about to read, so that a client needs fewer requests.
 * The keys are guessed by the last schema seen. A wrong guess only costs time. Thread-safe.
 */
public final class RowPrefetch {
  private final RowStore table;

  RowPrefetch(RowStore table) {
    this.table = table;
  }

  /** At a client, fetches rows together with the schema, which a later write needs. */
  public void rows(Transaction tx, Supplier<Stream<byte[]>> primaryKeys) {
    keys(tx, () -> primaryKeys.get().map(table::rowKey));
  }

  /**
   * Asks for the keys that the writes of the leading rows will read, all together: first the rows
   * and their new entries, and then the entries that the stored rows lose.
   *
   * @return the number of these rows, at least 1
   */
  public int writes(Transaction tx, List<RowStore.Encoded> rows) {
    keys(
        tx,
        () -> {
          Stream.Builder<byte[]> keys = Stream.builder();
          for (RowStore.Encoded row : rows) {
            keys.add(table.rowKey(row.primaryKey()));
            guessKeysToRead(row, null).forEach(keys);
          }
          return keys.build();
        });
    int fetched = 1;
    while (fetched < rows.size()
        && !tx.internals().needsRequest(table.rowKey(rows.get(fetched).primaryKey()))) {
      fetched++;
    }
    List<RowStore.Encoded> leading = rows.subList(0, fetched);
    if (fetched > 1) {
      keys(
          tx,
          () ->
              leading.stream()
                  .flatMap(row ->
                      Stream.ofNullable(tx.get(table.rowKey(row.primaryKey())))
                          .flatMap(stored -> guessKeysToRead(row, stored))));
    }
    return fetched;
  }

  /** The index entries that the removal of these rows will read. */
  void removals(
      Transaction tx,
      Supplier<Stream<KeyValue>> rows,
      Function<byte[], Map<String, Object>> parser) {
    keys(
        tx,
        () ->
            rows.get()
                .filter(row -> !row.isLarge())
                .flatMap(row ->
                    guessKeysToRead(
                        table.primaryKey(row.key()), () -> parser.apply(row.value()), () -> null)));
  }

  /** The index entries that these changes must read. */
  void entries(Transaction tx, List<RowChange.Entries> changes) {
    keys(tx, () -> changes.stream().flatMap(RowChange.Entries::keysToRead));
  }

  /* Without the fields that the writer does not know. */
  private Stream<byte[]> guessKeysToRead(RowStore.Encoded row, byte @Nullable [] stored) {
    return guessKeysToRead(
        row.primaryKey(), () -> stored == null ? null : Json.parse(stored), () -> row.tree().get());
  }

  private Stream<byte[]> guessKeysToRead(
      byte[] primaryKey,
      Supplier<@Nullable Map<String, Object>> old,
      Supplier<@Nullable Map<String, Object>> next) {
    Schema schema = table.schema.lastSeen();
    List<Index> unique = schema.indexes.values().stream().filter(Index::isUnique).toList();
    if (unique.isEmpty()) {
      return Stream.empty();
    }
    try {
      RowChange change =
          new RowChange(
              schema.row, table.rowKey(primaryKey), primaryKey, old.get(), next.get(), false);
      List<RowChange.Entries> changes = unique.stream().map(change::in).toList();
      return changes.stream().flatMap(RowChange.Entries::keysToRead);
    } catch (IllegalArgumentException | DateTimeException | CodecException misfit) {
      return Stream.empty(); // the write itself reports it
    }
  }

  void keys(Transaction tx, Supplier<Stream<byte[]>> keys) {
    tx.internals()
        .prefetch(
            () -> keys.get().filter(key -> key.length <= MvccStore.MAX_KEY_BYTES).toList(),
            List.of(table.schemaKey));
  }
}
