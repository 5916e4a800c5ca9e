// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.CodecException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.Step;
import io.kvorum.api.internal.StepLoop;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.internal.schema.DeclaredIndex;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.RowCodec;
import io.kvorum.records.internal.schema.Schema;
import java.util.List;
import java.util.function.Predicate;

/** Builds and drops the indexes of a table while other processes write to it. */
public final class IndexBuilder {

  private static final int DELETED_ENTRIES = 250;
  private static final int DELETED_BYTES = 1 << 20;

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
    if (index.isReady()) {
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
      Schema unused = table.schema.readToWrite(tx);
    }
    return table.schema.change(tx, declared::register);
  }

  /** Drops an index if it exists and meets the condition. */
  public boolean drop(String name, Predicate<Index> condition) {
    boolean isDropped =
        kv.transact(
            tx -> {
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
      deleteEntries(Index.prefix(table.name, id));
      kv.transact(tx -> table.schema.change(tx, schema -> schema.dropped.remove(id)));
    }
  }

  private void deleteEntries(byte[] prefix) {
    try {
      kv.deletePrefix(prefix);
    } catch (UnsupportedOperationException onGuardedStore) {
      String work = "the deletion of a dropped index of table \"" + table.name + "\"";
      StepLoop loop = new StepLoop(kv, work, DELETED_ENTRIES, DELETED_BYTES);
      KeyRange all = KeyRange.prefix(prefix);
      for (KeyRange rest = all; rest != null; ) {
        KeyRange left = rest;
        List<KeyValue> page = loop.read(() -> kv.scan(left, loop.size()));
        byte[] last = page.isEmpty() ? null : loop.commit((tx, step) -> delete(tx, step, page));
        rest = last == null ? null : KeyRange.of(KeyRange.only(last).end(), all.end());
      }
      loop.finished();
    }
  }

  /** Deletes the leading entries, and returns the last of their keys. */
  private static byte[] delete(Transaction tx, Step step, List<KeyValue> entries) {
    List<KeyValue> leading = step.admit(entries, entry -> entry.key().length);
    leading.forEach(entry -> tx.delete(entry.key()));
    return leading.get(leading.size() - 1).key();
  }
}
