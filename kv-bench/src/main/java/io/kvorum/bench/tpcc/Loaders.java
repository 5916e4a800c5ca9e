// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tpcc;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.records.Table;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/** Opens Kvorum's tables, and inserts initial rows into the table of their type. */
public final class Loaders {

  private static final Duration LOAD_TIMEOUT = Duration.ofMinutes(1);

  private final ReplicatedKv kv;
  private final Map<Class<?>, BiConsumer<Transaction, List<? extends Record>>> byType =
      new HashMap<>();

  public Loaders(ReplicatedKv kv) {
    this.kv = kv;
  }

  /** Opens a table whose key is the component {@code id}, and which has no index. */
  public <K, R extends Record> Table<K, R> open(String name, Class<R> type, Class<K> key) {
    return open(type, Table.builder(name, type, "id", key));
  }

  /** Opens a table. All tables must be open before other threads insert. */
  public <K, R extends Record> Table<K, R> open(Class<R> type, Table.Builder<K, R> builder) {
    Table<K, R> table = builder.open(kv);
    byType.put(type, (tx, rows) -> table.in(tx).insertAll(rows.stream().map(type::cast).toList()));
    return table;
  }

  /** Inserts rows of one table in one transaction. */
  public void insert(List<? extends Record> rows) {
    var loader = requireNonNull(byType.get(rows.get(0).getClass()));
    kv.withTimeout(LOAD_TIMEOUT)
        .transact(tx -> {
          loader.accept(tx, rows);
          return null;
        });
  }
}
