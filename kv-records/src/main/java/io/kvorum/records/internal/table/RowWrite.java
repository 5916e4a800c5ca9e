// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.CodecException;
import io.kvorum.api.MvccStore;
import io.kvorum.api.Transaction;
import io.kvorum.records.internal.Expiry;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.MigrationState;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.RowCodec;
import io.kvorum.records.internal.schema.Schema;
import io.kvorum.records.internal.schema.Shape;
import io.kvorum.records.internal.schema.StoredText;
import java.time.DateTimeException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One row, present or absent, that a transaction has read in order to write it once. */
public final class RowWrite {

  /** Computes the tree to store from the current shape and the stored tree, if there is one. */
  public interface Edit {
    Map<String, Object> apply(Shape shape, @Nullable Map<String, Object> old);
  }

  private final RowStore table;
  private final Transaction tx;
  private final byte[] primaryKey;
  private final byte[] key;
  private final Schema schema;
  private final byte @Nullable [] stored;

  /** Null unless the write must also reach the other table of a migration. */
  private final @Nullable MigrationState migration;

  /**
   * @param isTwin whether the write follows one of the other table of a migration
   */
  RowWrite(RowStore table, Transaction tx, byte[] primaryKey, boolean isTwin) {
    this.table = table;
    this.tx = tx;
    this.primaryKey = primaryKey;
    key = table.rowKey(primaryKey);
    table.prefetch.keys(tx, () -> Stream.of(key));
    schema = table.schema.readToWrite(tx);
    migration = isTwin ? null : schema.checkHasAllRows().bindingMigration();
    stored = tx.get(key);
    table.links.noteWrite();
  }

  public boolean exists() {
    return stored != null;
  }

  /** Writes the fields that a version of the application knows, and keeps the others. */
  public void write(RowCodec<?> codec, Map<String, Object> known, Expiry expiry) {
    write((shape, old) -> codec.rewrite(known, shape, old), codec::parse, expiry);
  }

  /** Returns false if the row needs no write. */
  public boolean write(Edit edit, Expiry expiry) {
    return write(edit, Json::parse, expiry);
  }

  private boolean write(Edit edit, Function<byte[], Map<String, Object>> parser, Expiry expiry) {
    Map<String, Object> old =
        stored == null ? null : fromStored(() -> parser.apply(requireNonNull(stored)));
    Map<String, Object> tree = fromStored(() -> edit.apply(schema.row, old));
    if (expiry.isKept() && tree.equals(old)) {
      return false;
    }
    write(old, tree, StoredText.bytes(table.name, schema.row, tree), expiry);
    return true;
  }

  private void write(
      @Nullable Map<String, Object> old, Map<String, Object> tree, byte[] value, Expiry expiry) {
    withTwin(tree, expiry, () -> writeAlone(old, tree, value, expiry));
  }

  /* Makes a change, and during a migration that of the row's twin too. A null tree is a removal. */
  private void withTwin(@Nullable Map<String, Object> tree, Expiry expiry, Runnable change) {
    if (migration == null) {
      change.run();
    } else {
      table.twinsIn(migration).write(tx, migration, primaryKey, stored, tree, expiry, change);
    }
  }

  private void writeAlone(
      @Nullable Map<String, Object> old, Map<String, Object> tree, byte[] value, Expiry expiry) {
    boolean isExpiryChanged =
        old != null
            && !expiry.isKept()
            && !schema.indexes.isEmpty()
            && (expiry.timeToLive() != null
                || expiry.owner() != null
                || tx.expireAt(key) != expiry.timestamp());
    RowChange change = new RowChange(schema.row, key, primaryKey, old, tree, isExpiryChanged);
    List<RowChange.Entries> changes = new ArrayList<>();
    schema.indexes.values().forEach(index -> changes.add(change.in(index)));
    table.prefetch.entries(tx, changes);
    List<Index.Entry> added = new ArrayList<>();
    List<Index.Entry> renewed = new ArrayList<>();
    List<Index.Entry> outdated = new ArrayList<>();
    for (RowChange.Entries entries : changes) {
      table.checkLimits(entries.index(), entries.excess(), primaryKey);
      checkFree(entries.index(), entries.added());
      checkFree(entries.index(), entries.renewed());
      added.addAll(entries.added());
      renewed.addAll(entries.renewed());
      outdated.addAll(entries.outdated());
    }
    outdated.removeIf(entry -> !isOwn(entry));
    renewed.forEach(this::reserve);
    outdated.forEach(this::reserve);
    putRowWith(added, value, expiry);
    renewed.forEach(entry -> put(entry, expiry));
    outdated.forEach(entry -> tx.delete(entry.key()));
  }

  private void checkFree(Index index, List<Index.Entry> entries) {
    for (Index.Entry entry : entries) {
      if (entry.isExclusive()) {
        table.checkUnique(tx, schema, index, entry, primaryKey, tx.get(entry.key()));
      }
    }
  }

  /*
   * A body may catch the refusal of a full transaction, and commit. So an entry is first written
   * as it is: a second write of a key needs no more room, and cannot fail after the row's.
   */
  private void reserve(Index.Entry entry) {
    put(entry, Expiry.KEPT);
  }

  /** Writes the row and its new entries, or none of them. */
  private void putRowWith(List<Index.Entry> added, byte[] value, Expiry expiry) {
    int done = 0;
    try {
      for (; done < added.size(); done++) {
        put(added.get(done), expiry);
      }
      putRow(value, expiry);
    } catch (RuntimeException refusal) {
      added.subList(0, done).forEach(entry -> tx.delete(entry.key()));
      throw refusal;
    }
  }

  public void expire(Expiry expiry) {
    Map<String, Object> tree = fromStored(() -> Json.parse(requireNonNull(stored)));
    write(tree, tree, requireNonNull(stored), expiry);
  }

  /** Returns the keys of the row and its entries. */
  public List<byte[]> remove() {
    return remove(Json::parse);
  }

  List<byte[]> remove(Function<byte[], Map<String, Object>> parser) {
    List<byte[]> keys = new ArrayList<>();
    withTwin(null, Expiry.KEPT, () -> keys.addAll(removeAlone(parser)));
    return keys;
  }

  private List<byte[]> removeAlone(Function<byte[], Map<String, Object>> parser) {
    List<RowChange.Entries> changes = new ArrayList<>();
    RowChange change = null;
    for (Index index : schema.indexes.values()) {
      try {
        change = change != null ? change : removal(parser);
        changes.add(change.in(index));
      } catch (CodecException damaged) {
        table.foundStaleEntry(); // nothing tells which entries it has
      }
    }
    table.prefetch.entries(tx, changes);
    List<Index.Entry> entries = new ArrayList<>();
    changes.forEach(each -> entries.addAll(each.outdated()));
    entries.removeIf(entry -> !isOwn(entry));
    entries.forEach(this::reserve);
    table.rawRows.in(tx).remove(primaryKey);
    entries.forEach(entry -> tx.delete(entry.key()));
    return Stream.concat(Stream.of(key), entries.stream().map(Index.Entry::key)).toList();
  }

  private RowChange removal(Function<byte[], Map<String, Object>> parser) {
    Map<String, Object> old = fromStored(() -> parser.apply(requireNonNull(stored)));
    return new RowChange(schema.row, key, primaryKey, old, null, false);
  }

  /* Through the map, which checks the guard of a guarded store. */
  private void putRow(byte[] value, Expiry expiry) {
    if (expiry.isKept()) {
      table.rawRows.in(tx).compute(primaryKey, (same, old) -> value);
    } else if (expiry.timeToLive() == null) {
      table.rawRows.in(tx).put(primaryKey, value);
      if (expiry.owner() != null || expiry.timestamp() != 0) {
        put(key, value, expiry);
      }
    } else {
      table.rawRows.in(tx).put(primaryKey, value, expiry.timeToLive());
    }
  }

  private void put(Index.Entry entry, Expiry expiry) {
    put(entry.key(), primaryKey, expiry);
  }

  private void put(byte[] to, byte[] value, Expiry expiry) {
    byte[] owner = expiry.isKept() ? key : expiry.owner();
    if (owner != null) {
      tx.putWithExpiryOf(to, value, owner);
    } else if (expiry.timeToLive() == null) {
      tx.put(to, value, expiry.timestamp());
    } else {
      tx.put(to, value, expiry.timeToLive());
    }
  }

  /* While an index is being built, a row's entry may be too long, or belong to a duplicate. */
  private boolean isOwn(Index.Entry entry) {
    return entry.key().length <= MvccStore.MAX_KEY_BYTES
        && (!entry.isExclusive() || Arrays.equals(tx.get(entry.key()), primaryKey));
  }

  /** Runs a step that fails if a write from outside the table has damaged the row. */
  private <T> T fromStored(Supplier<T> step) {
    try {
      return step.get();
    } catch (IllegalArgumentException | DateTimeException e) {
      throw new CodecException("value", key, e);
    }
  }
}
