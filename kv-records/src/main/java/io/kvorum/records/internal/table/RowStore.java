// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.kvorum.api.Codec;
import io.kvorum.api.CodecException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvMap;
import io.kvorum.api.MvccStore;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.ListingIndex;
import io.kvorum.api.internal.ListingOwner;
import io.kvorum.api.internal.TransactionInternals;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.call.StaleSnapshotException;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.schema.DeclaredIndex;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.IndexedField;
import io.kvorum.records.internal.schema.RowCodec;
import io.kvorum.records.internal.schema.Scalar;
import io.kvorum.records.internal.schema.Schema;
import io.kvorum.records.internal.schema.Shape;
import io.kvorum.records.internal.schema.StoredText;
import java.nio.ByteBuffer;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The rows of a table and their index entries. Thread-safe.
 *
 * <p>Invariants: (1) every write reads the schema in its transaction, so it maintains each index
 * that exists at its commit; (2) in a ready index, every row has its entries, with the row's
 * expiry; (3) no write leaves an entry that its row does not confirm, not even one that fails in a
 * transaction that goes on; (4) a lookup skips such an entry. An entry can outlive its row for a
 * moment if the two expire in different groups.
 */
public final class RowStore {
  private static final Logger LOG = LoggerFactory.getLogger(RowStore.class);

  /** Computes the tree to store from the current shape and the stored tree, if there is one. */
  public interface Edit {
    Map<String, Object> apply(Shape shape, @Nullable Map<String, Object> old);
  }

  /** See {@link ListingIndex#encode}. */
  public interface ValueEncoder {
    byte[] encode(int first, List<@Nullable Object> values);
  }

  /** What a write does to the expiry of a row. A null time to live means never. */
  public record Expiry(boolean isKept, @Nullable Duration timeToLive) {
    public static final Expiry KEPT = new Expiry(true, null);
    public static final Expiry NEVER = new Expiry(false, null);

    public static Expiry after(Duration timeToLive) {
      return new Expiry(false, Preconditions.notNull(timeToLive, "timeToLive"));
    }
  }

  /** A row to write, with only the fields that its writer knows. */
  public record Encoded(byte[] primaryKey, Supplier<Map<String, Object>> tree) {}

  public final ReplicatedKv kv;
  public final String name;
  public final KvMap<byte[], byte[]> rawRows;
  public final byte[] rowPrefix;
  public final byte[] schemaKey;

  private final Function<byte[], String> showKey;
  private final Predicate<List<String>> declares;

  /** The schema that the table was opened with. Writes need all its fields and indexes. */
  private final Schema opened;

  /** The last schema that was found to have them. */
  private volatile Schema lastWritable;

  /** Saves parsing the schema. It is used only if its bytes are the ones that a call has read. */
  private volatile Schema lastSeen;

  /** Whether a write from outside the table is known to have left index entries behind. */
  private final AtomicBoolean hasStaleEntries = new AtomicBoolean();

  /** For a tool, which may write any field. */
  public RowStore(ReplicatedKv kv, Schema schema, Function<byte[], String> showKey) {
    this(kv, schema, showKey, path -> true);
  }

  /**
   * @param declares whether the writer's record has the field at a path
   */
  public RowStore(
      ReplicatedKv kv,
      Schema schema,
      Function<byte[], String> showKey,
      Predicate<List<String>> declares) {
    this.kv = kv;
    this.declares = declares;
    this.showKey = showKey;
    name = schema.name;
    opened = schema.resumed();
    lastWritable = opened;
    rawRows = kv.map(name + "/row/", Codec.bytes(), Codec.bytes());
    rowPrefix = rawRows.prefix().getBytes(UTF_8);
    schemaKey = Schema.key(name);
    lastSeen = schema;
  }

  /** The schema with these bytes. The caller must not change it. */
  public Schema schema(byte @Nullable [] stored) {
    Schema schema = lastSeen;
    if (!schema.wasReadFrom(stored)) {
      schema = schema.reread(stored);
      lastSeen = schema;
    }
    return schema.checkOpen();
  }

  /** This store for a table whose indexes have now been built. */
  public RowStore reopened() {
    return new RowStore(kv, lastSeen, showKey, declares);
  }

  /** Makes a transaction run again if its snapshot may lack the table or its new indexes. */
  public void requireCurrentSchema(Transaction tx) {
    byte[] seen = tx.get(schemaKey);
    if (!opened.wasReadFrom(seen)
        && !Arrays.equals(seen, kv.get(schemaKey, ReadOptions.linearizable()))) {
      throw StaleSnapshotException.failure(
          "the transaction must be retried, because it began before table \""
              + name
              + "\" was opened");
    }
  }

  /** As {@link #schema}, but refuses a schema that was put back to before the table was opened. */
  Schema schemaToWrite(Transaction tx) {
    Schema schema = schema(tx.get(schemaKey));
    if (schema.equals(lastWritable)) {
      return schema;
    }
    if (schema.lostSince(opened, declares).isEmpty()) {
      lastWritable = schema;
      return schema;
    } else if (RenameCorrection.isAbandoned(tx, schema)) {
      changeSchema(tx, Schema::resume);
      return schemaToWrite(tx);
    }
    // If the transaction has merely begun before the open, it will conflict and run again.
    Schema newest = schema(kv.get(schemaKey, ReadOptions.linearizable()));
    Optional<String> lost = newest.lostSince(opened, declares);
    if (lost.isPresent() && isLostByRename(newest)) {
      throw new SchemaException(
          name,
          "cannot write: another version declares "
              + lost.get()
              + " as the new name of an older field. Writes go on if the rows refute that;"
              + " otherwise restart this instance, or open the table again");
    } else if (lost.isPresent()) {
      throw new SchemaException(
          name,
          "cannot write: the schema was reverted to an older version without "
              + lost.get()
              + ", which this instance needs; restart this instance, or open the table again");
    }
    return newest;
  }

  private boolean isLostByRename(Schema schema) {
    return schema.lostSince(opened, path -> false).isEmpty();
  }

  Schema changeSchema(Transaction tx, Consumer<Schema> change) {
    Schema schema = lastSeen.reread(tx.get(schemaKey));
    change.accept(schema);
    schema.writeIfChanged(tx);
    return schema;
  }

  /** At a client, fetches rows together with the schema, which a later write needs. */
  public void prefetchRows(Transaction tx, Supplier<Stream<byte[]>> primaryKeys) {
    prefetch(tx, () -> primaryKeys.get().map(this::rowKey));
  }

  /**
   * Asks for the keys that the writes of the leading rows will read, all together: first the rows
   * and their new entries, and then the entries that the stored rows lose.
   *
   * @return the number of these rows, at least 1
   */
  public int prefetchWrites(Transaction tx, List<Encoded> rows) {
    prefetch(
        tx,
        () -> {
          Stream.Builder<byte[]> keys = Stream.builder();
          for (Encoded row : rows) {
            keys.add(rowKey(row.primaryKey()));
            guessKeysToRead(row, null).forEach(keys);
          }
          return keys.build();
        });
    int fetched = 1;
    while (fetched < rows.size()
        && !TransactionInternals.of(tx).needsRequest(rowKey(rows.get(fetched).primaryKey()))) {
      fetched++;
    }
    List<Encoded> leading = rows.subList(0, fetched);
    if (fetched > 1) {
      prefetch(
          tx,
          () ->
              leading.stream()
                  .flatMap(
                      row ->
                          Stream.ofNullable(tx.get(rowKey(row.primaryKey())))
                              .flatMap(stored -> guessKeysToRead(row, stored))));
    }
    return fetched;
  }

  /* By the last schema seen, and without the fields that the writer does not know. */
  private Stream<byte[]> guessKeysToRead(Encoded row, byte @Nullable [] stored) {
    Schema schema = lastSeen;
    List<Index> unique = schema.indexes.values().stream().filter(Index::isUnique).toList();
    if (unique.isEmpty()) {
      return Stream.empty();
    }
    byte[] primaryKey = row.primaryKey();
    try {
      Map<String, Object> old = stored == null ? null : Json.parse(stored);
      RowChange change =
          new RowChange(schema.row, rowKey(primaryKey), primaryKey, old, row.tree().get(), false);
      return keysToRead(unique.stream().map(change::in).toList());
    } catch (IllegalArgumentException | DateTimeException | CodecException misfit) {
      return Stream.empty(); // the write itself reports it
    }
  }

  private static Stream<byte[]> keysToRead(List<RowChange.Entries> changes) {
    return changes.stream().flatMap(RowChange.Entries::keysToRead);
  }

  private void prefetch(Transaction tx, Supplier<Stream<byte[]>> keys) {
    TransactionInternals.of(tx)
        .prefetch(
            () -> keys.get().filter(key -> key.length <= MvccStore.MAX_KEY_BYTES).toList(),
            List.of(schemaKey));
  }

  public Row read(Transaction tx, byte[] primaryKey) {
    return new Row(tx, primaryKey);
  }

  /**
   * Changes a row, which is parsed once, and keeps its expiry. Returns null if there is no such
   * row.
   */
  public <R> @Nullable R update(
      Transaction tx, byte[] primaryKey, RowCodec<R> codec, UnaryOperator<R> change) {
    prefetchRows(tx, () -> Stream.of(primaryKey));
    byte[] stored = tx.get(rowKey(primaryKey));
    if (stored == null) {
      return null;
    }
    R old;
    try {
      old = codec.decode(stored);
    } catch (RuntimeException e) {
      throw new CodecException("value", rowKey(primaryKey), e);
    }
    R changed = change.apply(old); // may itself write the row
    read(tx, primaryKey).write(codec, codec.tree(changed), Expiry.KEPT);

    return changed;
  }

  /** Acts on a row if it exists, and returns whether it does. */
  public boolean ifPresent(Transaction tx, byte[] primaryKey, Consumer<Row> action) {
    Row row = read(tx, primaryKey);
    if (row.exists()) {
      action.accept(row);
    }
    return row.exists();
  }

  /** Not in {@code Table}, which must load beside an older kv-api in order to refuse it. */
  public <T> KvListing<T> own(KvListing<T> listing, Function<byte[], Map<String, Object>> parser) {
    return listing.ownedBy(new Owner(parser));
  }

  private void foundStaleEntry() {
    if (!hasStaleEntries.getAndSet(true)) {
      LOG.warn(
          "table \"{}\" has index entries without a row, because a write from outside the table"
              + " deleted or damaged rows. Counts by its indexes now read the rows, which is"
              + " slower. Run \"kv tables repair {}\", and then open the table again",
          name,
          name);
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
    } else if (confirms(schema, index, entry.key(), owner, tx.get(rowKey(owner)))) {
      throw new DuplicateKeyException(
          name, index.name(), showKey.apply(primaryKey), showKey.apply(owner));
    } else if (tx.expireAt(entry.key()) == 0) {
      foundStaleEntry(); // the owner's entries in other indexes stay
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

  /** The entries of a stored row; absent if a write from outside the table has damaged the row. */
  public static Optional<Set<Index.Entry>> entriesOf(
      Schema schema, Index index, byte[] primaryKey, byte[] row) {
    return entriesOf(schema, index, primaryKey, () -> Json.parse(row));
  }

  private static Optional<Set<Index.Entry>> entriesOf(
      Schema schema, Index index, byte[] primaryKey, Supplier<Map<String, Object>> row) {
    try {
      return Optional.of(index.entriesOf(schema.row, row.get(), primaryKey));
    } catch (IllegalArgumentException | DateTimeException damaged) {
      return Optional.empty();
    }
  }

  public static boolean confirms(
      Schema schema, Index index, byte[] entryKey, byte[] primaryKey, byte @Nullable [] row) {
    return row != null && confirms(entriesOf(schema, index, primaryKey, row), entryKey, primaryKey);
  }

  /* A damaged row keeps its entries, so that a lookup reports it. One beyond the limits has none. */
  private static boolean confirms(
      Optional<Set<Index.Entry>> entries, byte[] entryKey, byte[] primaryKey) {
    return entries.isEmpty()
        || (entries.get().contains(new Index.Entry(entryKey, false))
            && Index.excess(entries.get(), primaryKey).isEmpty());
  }

  public ListingIndex lookup(DeclaredIndex declared, RowCodec<?> codec, @Nullable Transaction tx) {
    Index index =
        declared
            .readyIn(lastSeen)
            .or(() -> declared.readyIn(schema(tx == null ? kv.get(schemaKey) : tx.get(schemaKey))))
            .orElseThrow(() -> dropped(declared.name()));
    return new Lookup(declared::encode, i -> declared.types().get(i).scalar(), codec::parse, index);
  }

  public ListingIndex lookup(Index index, ValueEncoder encoder) {
    return new Lookup(encoder, i -> index.fields().get(i).typeIn(lastSeen.row), Json::parse, index);
  }

  private SchemaException dropped(String index) {
    return new SchemaException(
        name, "index \"" + index + "\" was dropped, or was not yet built at the read timestamp");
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

  /** One row, present or absent, that a transaction has read in order to write it once. */
  public final class Row {
    private final Transaction tx;
    private final byte[] primaryKey;
    private final byte[] key;
    private final Schema schema;
    private final byte @Nullable [] stored;

    private Row(Transaction tx, byte[] primaryKey) {
      this.tx = tx;
      this.primaryKey = primaryKey;
      key = rowKey(primaryKey);
      prefetch(tx, () -> Stream.of(key));
      schema = schemaToWrite(tx);
      stored = tx.get(key);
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
      write(old, tree, StoredText.bytes(name, schema.row, tree), expiry);
      return true;
    }

    private void write(
        @Nullable Map<String, Object> old, Map<String, Object> tree, byte[] value, Expiry expiry) {
      boolean isExpiryChanged =
          old != null
              && !expiry.isKept()
              && !schema.indexes.isEmpty()
              && (expiry.timeToLive() != null || tx.expireAt(key) != 0);
      RowChange change = new RowChange(schema.row, key, primaryKey, old, tree, isExpiryChanged);
      List<RowChange.Entries> changes = new ArrayList<>();
      schema.indexes.values().forEach(index -> changes.add(change.in(index)));
      prefetch(tx, () -> keysToRead(changes));
      List<Index.Entry> added = new ArrayList<>();
      List<Index.Entry> renewed = new ArrayList<>();
      List<Index.Entry> outdated = new ArrayList<>();
      for (RowChange.Entries entries : changes) {
        checkLimits(entries.index(), entries.excess(), primaryKey);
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
          checkUnique(tx, schema, index, entry, primaryKey, tx.get(entry.key()));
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

    private List<byte[]> remove(Function<byte[], Map<String, Object>> parser) {
      List<RowChange.Entries> changes = new ArrayList<>();
      RowChange change = null;
      for (Index index : schema.indexes.values()) {
        try {
          change = change != null ? change : removal(parser);
          changes.add(change.in(index));
        } catch (CodecException damaged) {
          foundStaleEntry(); // nothing tells which entries it has
        }
      }
      prefetch(tx, () -> keysToRead(changes));
      List<Index.Entry> entries = new ArrayList<>();
      changes.forEach(each -> entries.addAll(each.outdated()));
      entries.removeIf(entry -> !isOwn(entry));
      entries.forEach(this::reserve);
      rawRows.in(tx).remove(primaryKey);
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
        rawRows.in(tx).compute(primaryKey, (same, old) -> value);
      } else if (expiry.timeToLive() == null) {
        rawRows.in(tx).put(primaryKey, value);
      } else {
        rawRows.in(tx).put(primaryKey, value, expiry.timeToLive());
      }
    }

    private void put(Index.Entry entry, Expiry expiry) {
      if (expiry.isKept()) {
        tx.putWithExpiryOf(entry.key(), primaryKey, key);
      } else if (expiry.timeToLive() == null) {
        tx.put(entry.key(), primaryKey);
      } else {
        tx.put(entry.key(), primaryKey, expiry.timeToLive());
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

  /** Removes the rows of a listing. It shares the listing's parser, which remembers recent rows. */
  private final class Owner implements ListingOwner {
    private final Function<byte[], Map<String, Object>> parser;

    Owner(Function<byte[], Map<String, Object>> parser) {
      this.parser = parser;
    }

    @Override
    public ReplicatedKv store() {
      return kv;
    }

    @Override
    public void prefetchRemovals(Transaction tx, Supplier<Stream<KeyValue>> rows) {
      prefetch(tx, () -> rows.get().filter(row -> !row.isLarge()).flatMap(this::exclusiveKeys));
    }

    /* A guess, by the last schema seen. */
    private Stream<byte[]> exclusiveKeys(KeyValue row) {
      Schema schema = lastSeen;
      byte[] primaryKey = primaryKey(row.key());
      return schema.indexes.values().stream()
          .filter(Index::isUnique)
          .flatMap(
              index ->
                  entriesOf(schema, index, primaryKey, () -> parser.apply(row.value())).stream())
          .flatMap(Set::stream)
          .filter(Index.Entry::isExclusive)
          .map(Index.Entry::key);
    }

    @Override
    public List<byte[]> remove(Transaction tx, byte[] key) {
      Row row = read(tx, primaryKey(key));
      return row.exists() ? row.remove(parser) : List.of();
    }
  }

  /** An index as a listing reads it: the rows are its targets, and the schema is its state. */
  private final class Lookup implements ListingIndex {
    private final ValueEncoder encoder;
    private final IntFunction<Scalar<?>> types;
    private final Function<byte[], Map<String, Object>> parser;
    private final Index index;

    Lookup(
        ValueEncoder encoder,
        IntFunction<Scalar<?>> types,
        Function<byte[], Map<String, Object>> parser,
        Index index) {
      this.parser = parser;
      this.encoder = encoder;
      this.types = types;
      this.index = index;
    }

    @Override
    public byte[] prefix() {
      return index.prefix();
    }

    @Override
    public KeyRange scope() {
      return Schema.allKeys(name);
    }

    @Override
    public byte[] encode(int first, List<@Nullable Object> values) {
      return encoder.encode(first, values);
    }

    @Override
    public @Nullable Object decode(int component, byte[] bytes) {
      return IndexedField.decode(bytes, types.apply(component));
    }

    @Override
    public int components() {
      return index.fields().size();
    }

    @Override
    public int elementComponent() {
      return index.elementComponent();
    }

    @Override
    public boolean isUnique() {
      return index.isUnique();
    }

    @Override
    public byte[] rowPrefix() {
      return rowPrefix;
    }

    @Override
    public byte[] schemaKey() {
      return schemaKey;
    }

    @Override
    public boolean isUniqueKey(byte[] key) {
      return key.length <= MvccStore.MAX_KEY_BYTES && index.isExclusiveKey(key);
    }

    @Override
    public boolean hasStaleEntries() {
      return hasStaleEntries.get();
    }

    @Override
    public void foundStaleEntry() {
      RowStore.this.foundStaleEntry();
    }

    @Override
    public @Nullable List<byte[]> entryKeys(
        byte @Nullable [] state, byte[] primaryKey, byte[] row) {
      return entriesOf(schemaWithIndex(state), index, primaryKey, () -> parser.apply(row))
          .map(all -> Index.excess(all, primaryKey).isEmpty() ? all : Set.<Index.Entry>of())
          .map(all -> all.stream().map(Index.Entry::key).toList())
          .orElse(null);
    }

    private Schema schemaWithIndex(byte @Nullable [] state) {
      Schema schema = schema(state);
      if (!index.equals(schema.indexes.get(index.name()))) {
        throw dropped(index.name());
      }
      return schema;
    }

    @Override
    public BiPredicate<KeyValue, byte[]> confirmation(byte @Nullable [] state) {
      Schema schema = schemaWithIndex(state);
      return (entry, row) ->
          confirms(
              entriesOf(schema, index, entry.value(), () -> parser.apply(row)),
              entry.key(),
              entry.value());
    }
  }
}
