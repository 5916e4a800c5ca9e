// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Codec;
import io.kvorum.api.CodecException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.text.CommandText;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.Expiry;
import io.kvorum.records.internal.MigrationState;
import io.kvorum.records.internal.ValuesByKey;
import io.kvorum.records.internal.WrongPhase;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.RowCodec;
import io.kvorum.records.internal.schema.Schema;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The rows of a table and their index entries. {@link RowWrite} writes a row, {@link IndexLookup}
 * reads through an index, and {@link SchemaGuard} checks the schema for both. Thread-safe.
 *
 * <p>Invariants: (1) every write reads the schema in its transaction, so it maintains each index
 * that exists at its commit; (2) in a ready index, every row has its entries, with the row's
 * expiry; (3) no write leaves an entry that its row does not confirm, not even one that fails in a
 * transaction that goes on; (4) a lookup skips such an entry. An entry can outlive its row for a
 * moment if the two expire in different groups.
 */
public final class RowStore {
  private static final Logger LOG = LoggerFactory.getLogger(RowStore.class);

  /** A row to write, with only the fields that its writer knows. */
  public record Encoded(byte[] primaryKey, Supplier<Map<String, Object>> tree) {}

  public final ReplicatedKv kv;
  public final String name;
  public final KvMap<byte[], byte[]> rawRows;
  public final byte[] rowPrefix;
  public final byte[] schemaKey;
  public final SchemaGuard schema;
  public final RowPrefetch prefetch = new RowPrefetch(this);

  final MigrationLinks links;

  private final Function<byte[], String> showKey;

  /** Whether a write from outside the table is known to have left index entries behind. */
  private final AtomicBoolean hasStaleEntries = new AtomicBoolean();

  /** For a tool, which may write any field. */
  public RowStore(ReplicatedKv kv, Schema schema, Function<byte[], String> showKey) {
    this(kv, new SchemaGuard(kv, schema, path -> true, false), showKey, new MigrationLinks());
  }

  /**
   * @param declares whether the writer's record has the field at a path
   */
  public RowStore(
      ReplicatedKv kv,
      Schema schema,
      Function<byte[], String> showKey,
      Predicate<List<String>> declares,
      MigrationLinks links) {
    this(kv, new SchemaGuard(kv, schema, declares, true), showKey, links);
  }

  private RowStore(
      ReplicatedKv kv, SchemaGuard schema, Function<byte[], String> showKey, MigrationLinks links) {
    this.links = links;
    this.kv = kv;
    this.schema = schema;
    this.showKey = showKey;
    name = schema.lastSeen().name;
    rawRows = kv.unregisteredMap(name + "/row/", Codec.bytes(), Codec.bytes());
    rowPrefix = rawRows.prefix().getBytes(UTF_8);
    schemaKey = Schema.key(name);
  }

  /** This store for a table whose indexes have now been built. */
  public RowStore reopened() {
    return new RowStore(kv, schema.reopened(), showKey, links);
  }

  public RowWrite read(Transaction tx, byte[] primaryKey) {
    return new RowWrite(this, tx, primaryKey, false);
  }

  /**
   * Changes a row, which is parsed once, and keeps its expiry. Returns null if there is no such
   * row.
   */
  public <R> @Nullable R update(
      Transaction tx, byte[] primaryKey, RowCodec<R> codec, UnaryOperator<R> change) {
    prefetch.rows(tx, () -> Stream.of(primaryKey));
    byte[] stored = tx.get(rowKey(primaryKey));
    if (stored == null) {
      schema.read(tx).checkHasAllRows();
      return null;
    }
    R old;
    try {
      old = codec.decode(stored);
    } catch (RuntimeException e) {
      schema.read(tx).checkHasAllRows();
      throw new CodecException("value", rowKey(primaryKey), e);
    }
    R changed = change.apply(old); // may itself write the row
    read(tx, primaryKey).write(codec, codec.tree(changed), Expiry.KEPT);

    return changed;
  }

  /** Acts on a row if it exists, and returns whether it does. */
  public boolean ifPresent(Transaction tx, byte[] primaryKey, Consumer<RowWrite> action) {
    RowWrite row = read(tx, primaryKey);
    if (row.exists()) {
      action.accept(row);
    }
    return row.exists();
  }

  /** Not in {@code Table}, which must load beside an older kv-api in order to refuse it. */
  public <T> KvListing<T> own(KvListing<T> listing, Function<byte[], Map<String, Object>> parser) {
    return listing.ownedBy(new RowRemover(this, parser));
  }

  /** Refuses a writer that could not keep the other table of a migration current. */
  TwinRows<?, ?> twinsIn(MigrationState state) {
    String other = state.otherThan(name);
    if (!links.twins.containsKey(other)) {
      links.awaitExpected();
    }
    TwinRows<?, ?> declared = links.twins.get(other);
    if (declared == null) {
      throw undeclared(state);
    }
    return declared;
  }

  SchemaException undeclared(MigrationState state) {
    return WrongPhase.refusal(
        name,
        state
            + ", so only an instance that declares it with migratedFrom can write. Finish the"
            + " migration with start() and complete(), or roll it back with rollBack() or "
            + CommandText.about("tables rollback", name));
  }

  /** Whether a row is stored, whatever the phase of a migration. */
  boolean hasRows(Transaction tx) {
    return !tx.scan(KeyRange.prefix(rowPrefix), 1).isEmpty();
  }

  /** Whether a migration from this table may be about to find it replaced. */
  public boolean awaitsDeclaration() {
    return links.isExpecting() && schema.lastSeen().outgoing == null;
  }

  boolean hasStaleEntries() {
    return hasStaleEntries.get();
  }

  void foundStaleEntry() {
    if (!hasStaleEntries.getAndSet(true)) {
      LOG.warn(
          "table \"{}\" has index entries without a row, because a write from outside the table"
              + " deleted or damaged rows. Counts by its indexes now read the rows, which is"
              + " slower. Run \"kv tables repair {}\", and then open the table again",
          name,
          name);
    }
  }

  /**
   * Judges an entry that a transaction has seen without its row. Only one snapshot of all groups
   * can show damage, because the transaction may be about to lose against the row's writer.
   */
  void suspectStaleEntry(Index index, byte[] entryKey, byte[] primaryKey) {
    if (hasStaleEntries()) {
      return;
    }
    byte[] rowKey = rowKey(primaryKey);
    ValuesByKey now =
        new ValuesByKey(
            kv.getAll(List.of(schemaKey, entryKey, rowKey), ReadOptions.linearizable()));
    Schema seen = schema.lastSeen();
    if (seen.wasReadFrom(now.get(schemaKey))
        && index.equals(seen.indexes.get(index.name()))
        && Arrays.equals(now.get(entryKey), primaryKey)
        && !IndexEntries.confirms(seen, index, entryKey, primaryKey, now.get(rowKey))) {
      foundStaleEntry();
    }
  }

  /** Refuses an exclusive entry that belongs to another row. */
  void checkUnique(
      Transaction tx,
      Schema schema,
      Index index,
      Index.Entry entry,
      byte[] primaryKey,
      byte @Nullable [] owner) {
    if (owner == null || Arrays.equals(owner, primaryKey)) {
      return;
    } else if (IndexEntries.confirms(schema, index, entry.key(), owner, tx.get(rowKey(owner)))) {
      throw new DuplicateKeyException(
          name, index.name(), showKey.apply(primaryKey), showKey.apply(owner));
    } else if (tx.expireAt(entry.key()) == 0) {
      suspectStaleEntry(index, entry.key(), owner); // the owner's entries in other indexes stay
    }
  }

  void checkLimits(Index index, Optional<String> excess, byte[] primaryKey) {
    if (excess.isPresent()) {
      throw new InvalidArgumentException(
          "the values of row "
              + showKey.apply(primaryKey)
              + " of table \""
              + name
              + "\" are too long for index \""
              + index.name()
              + "\": "
              + excess.get());
    }
  }

  /** A primary key for a message. */
  String show(byte[] primaryKey) {
    return showKey.apply(primaryKey);
  }

  public byte[] primaryKey(byte[] rowKey) {
    return Arrays.copyOfRange(rowKey, rowPrefix.length, rowKey.length);
  }

  public byte[] rowKey(byte[] primaryKey) {
    return ByteBuffer.allocate(rowPrefix.length + primaryKey.length)
        .put(rowPrefix)
        .put(primaryKey)
        .array();
  }
}
