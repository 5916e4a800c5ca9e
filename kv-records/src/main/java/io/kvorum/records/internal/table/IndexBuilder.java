// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.CodecException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.internal.schema.DeclaredIndex;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.RowCodec;
import io.kvorum.records.internal.schema.Schema;
import java.util.function.Predicate;

/** Builds and drops the indexes of a table while other processes write to it. */
public final class IndexBuilder {

  private final RowStore table;
  private final ReplicatedKv kv;

  public IndexBuilder(RowStore table) {
    this.table = table;
    this.kv = table.kv;
  }

  /** Returns when the index is ready. Drops it if the rows do not allow it. */
  public void build(DeclaredIndex declared, RowCodec<?> codec) {
    Schema schema = kv.transact(tx -> register(tx, declared));
    Index index = requireNonNull(schema.indexes.get(declared.name()));
    if (index.isReady() || schema.isReplaced()) {
      return;
    }
    try {
      new IndexBuild(table, index, codec).run();
    } catch (DuplicateKeyException | InvalidArgumentException | CodecException e) {
      drop(index.name(), index::equals);
      throw e instanceof DuplicateKeyException first
          ? new DuplicateKeyException(first, schema.describe(index).fields())
          : e;
    }
  }

  /* Since the open, the schema may have lost a field. An index on it would fail every write. */
  private Schema register(Transaction tx, DeclaredIndex declared) {
    if (!table.schema.read(tx).indexes.containsKey(declared.name())) {
      var _ = table.schema.readToWrite(tx);
    }
    return table.schema.change(tx, declared::register);
  }

  /** Drops an index if it exists and meets the condition. */
  public boolean drop(String name, Predicate<Index> condition) {
    boolean isDropped =
        kv.transact(tx -> {
          Index index = table.schema.read(tx).indexes.get(name);
          if (index == null || !condition.test(index)) {
            return false;
          }
          tx.delete(index.progressKey());
          table.schema.change(
              tx,
              schema -> {
                schema.indexes.remove(name);
                schema.dropped.add(index.id());
              });
          return true;
        });
    deleteDropped();
    return isDropped;
  }

  /** Deletes the entries of dropped indexes, also those that a crashed process has left. */
  public void deleteDropped() {
    for (String id : table.schema.parse(kv.get(table.schemaKey)).dropped) {
      new KeySweep(table).deleteAll(Index.prefix(table.name, id));
      kv.transact(tx -> table.schema.change(tx, schema -> schema.dropped.remove(id)));
    }
  }
}
