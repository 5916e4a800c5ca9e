// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.tools;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.CodecException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvListing;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.MvccStore;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.KeyPages;
import io.kvorum.api.internal.range.CallCursor;
import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.Expiry;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.ValuesByKey;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.IndexedField;
import io.kvorum.records.internal.schema.Schema;
import io.kvorum.records.internal.schema.Shape;
import io.kvorum.records.internal.table.IndexEntries;
import io.kvorum.records.internal.table.IndexLookup;
import io.kvorum.records.internal.table.RowStore;
import io.kvorum.records.internal.table.RowWrite;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rows of one table as {@link Json} trees. Writes maintain the indexes as the application's
 * writes do. Thread-safe.
 *
 * <p><b>Input</b> is checked against the schema, and refused with a {@link FieldException}. Any
 * value may be given as a string: a scalar as its text, and a record or collection as JSON. A field
 * that is left out keeps its stored value. In a new row it gets its default, or else null.
 *
 * <p>A <b>key</b> is an encoded primary key, from {@link #key} or {@link Row#key}.
 */
public final class Rows {

  private final ReadOptions options;
  private final Schema schema;
  private final Description description;
  private final String keyField;
  private final String keyName;
  private final StoredKey keys;
  final RowStore store;

  Rows(ReplicatedKv kv, ReadOptions options, Schema schema) {
    this.options = options;
    this.schema = schema;
    description = schema.describe();
    keyField = schema.keyField();
    keyName = requireNonNull(description.keyField());
    keys = new StoredKey(schema.row.field(keyField));
    store = new RowStore(kv, schema, keys::show);
  }

  /** The table as it was when this object was created. */
  public Description description() {
    return description;
  }

  /** Tells this table from one of the same name that was created elsewhere, or at another time. */
  public String id() {
    return schema.id;
  }

  /** The store keys that hold the rows, without the indexes and the schema. */
  public KeyRange range() {
    return KeyRange.prefix(store.rowPrefix);
  }

  /** Whether an entry of the store has the form of an index entry, whose value is a row's key. */
  public boolean isIndexEntry(KeyValue entry) {
    return Index.allEntries(schema.name).contains(entry.key())
        && store.rowPrefix.length + entry.valueLength() <= MvccStore.MAX_KEY_BYTES;
  }

  /** Encodes a value of the key field. */
  public byte[] key(@Nullable Object value) {
    Object node = RowConversion.toStored(schema.row.field(keyField), value, null, keyName);
    if (node == null) {
      throw new FieldException(keyName, "is the primary key, and needs a value");
    }
    byte[] key = keys.encode(node);
    if (store.rowPrefix.length + key.length > MvccStore.MAX_KEY_BYTES) {
      throw new FieldException(keyName, "is too long for a primary key");
    }
    return key;
  }

  /** The key of the row with these fields. */
  public byte[] keyOf(Map<String, ?> fields) {
    Object value = fields.get(keyField);
    for (String alias : schema.row.field(keyField).aliases) {
      value = value == null ? fields.get(alias) : value;
    }
    return key(value);
  }

  /** The key that a row with these fields has in {@link #range}. */
  public byte[] storeKeyOf(Map<String, ?> fields) {
    return store.rowKey(keyOf(fields));
  }

  /** For each key its row, or null, in one read. */
  public List<@Nullable Row> getAll(List<byte[]> primaryKeys) {
    List<byte[]> wanted = primaryKeys.stream().map(store::rowKey).toList();
    Map<ByteBuffer, Row> found = new HashMap<>();
    read(wanted).forEach(entry -> found.put(ByteBuffer.wrap(entry.key()), row(entry)));
    List<@Nullable Row> rows = new ArrayList<>();
    wanted.forEach(key -> rows.add(found.get(ByteBuffer.wrap(key))));
    return rows;
  }

  /** The newest rows of the leading keys, or nulls: about a MiB of them, and at least one. */
  public List<@Nullable Row> leading(List<byte[]> primaryKeys) {
    return store.kv.transact(tx -> leading(tx, primaryKeys));
  }

  /** The same in a transaction, which then knows their expiries without another read. */
  public List<@Nullable Row> leading(Transaction tx, List<byte[]> primaryKeys) {
    List<@Nullable Row> rows = new ArrayList<>();
    KeyPages.first(tx, primaryKeys.stream().map(store::rowKey).toList())
        .forEach(entry -> rows.add(entry == null ? null : row(entry)));
    return rows;
  }

  /** Whether a row exists, in a transaction. */
  public boolean exists(Transaction tx, byte[] key) {
    return tx.get(store.rowKey(key)) != null;
  }

  /** When a row expires, as a cursor reports it; 0 if it never does, or does not exist. */
  public long expireAt(byte[] key) {
    try (MvccCursor cursor =
        CallCursor.of(store.kv.openCursor(KeyRange.only(store.rowKey(key)), options))) {
      return cursor.next() ? cursor.expireAt() : 0;
    }
  }

  /**
   * Computes the values that rows would have in a unique index on these fields. A row with a null
   * in them has none, and neither has a damaged one.
   *
   * @param fields as in a declaration, such as {@code address.city} or {@code lower(tags[])}
   * @throws FieldException if a field cannot be indexed
   */
  public Function<Row, List<UniqueValue>> uniqueValuesOf(List<String> fields) {
    List<IndexedField> indexed = new ArrayList<>();
    fields.forEach(field -> indexed.add(resolve(field, indexed)));
    Index index = new Index(schema.name, "", "0", indexed, true, false);
    return row -> row.uniqueValuesIn(index).toList();
  }

  private IndexedField resolve(String text, List<IndexedField> earlier) {
    IndexedField given = IndexedField.parse(text);
    List<String> path = new ArrayList<>();
    Shape shape = schema.row;
    for (String step : given.path()) {
      String stored = shape.storedName(step).orElse(step);
      path.add(stored);
      shape = shape.child(stored);
      if (shape == null) {
        throw new FieldException(text, "does not exist");
      }
    }
    IndexedField field = new IndexedField(path, given.isLower());
    Optional<String> flaw = field.flaw(schema.row, earlier);
    if (flaw.isPresent()) {
      throw new FieldException(text, "cannot be indexed, because " + flaw.get());
    }
    return field;
  }

  /** The rows in the order of their primary keys. */
  public KvListing<Row> list() {
    return store.own(store.kv.entries(range()), Json::parse).with(options).map(this::row);
  }

  /** A value of the key field as {@code from} and {@code to} of {@link #list} take it. */
  public byte[] bound(Object value) {
    return store.rowKey(key(value));
  }

  /**
   * The rows in the order of an index. Its values go to {@code under}, {@code from} and {@code to}.
   */
  public KvListing<Row> listBy(String name) {
    Index index = schema.indexes.get(name);
    if (index == null) {
      throw new InvalidArgumentException(
          description
              + " has no index \""
              + name
              + "\"; its indexes are "
              + schema.indexes.keySet());
    } else if (!index.isReady()) {
      throw new SchemaException(schema.name, "index \"" + name + "\" is not yet built");
    }
    return store
        .own(
            store.rawRows.entriesBy(
                IndexLookup.of(store, index, (first, values) -> encode(index, first, values))),
            Json::parse)
        .with(options)
        .map(entry -> row(new KeyValue(store.rowKey(entry.getKey()), entry.getValue())));
  }

  private byte[] encode(Index index, int first, List<@Nullable Object> values) {
    if (first + values.size() > index.fields().size()) {
      throw new InvalidArgumentException(
          "wrong number of values: index \""
              + index.name()
              + "\" has "
              + index.fields().size()
              + " fields, not "
              + (first + values.size()));
    }
    ByteArrayOutputStream key = new ByteArrayOutputStream();
    for (int i = 0; i < values.size(); i++) {
      IndexedField field = index.fields().get(first + i);
      List<String> path = field.path();
      Object value = values.get(i);
      field.append(
          key,
          field.typeIn(schema.row),
          value == null
              ? null
              : RowConversion.toStored(
                  schema.row.at(path).indexed(), value, null, schema.row.newestName(path)));
    }
    return key.toByteArray();
  }

  /** The row in an entry of {@link #range}, as from a cursor, which also has its expiry. */
  public Row row(KeyValue entry) {
    return new Row(entry);
  }

  /** Checks input, and returns the row that {@link #putAll} would write. Reads nothing. */
  public Row draft(Map<String, ?> fields, @Nullable Row stored) {
    byte[] key = keyOf(fields);
    Checked checked = check(key, fields, stored);
    KeyValue entry = new KeyValue(store.rowKey(key), Json.bytes(checked.tree()));
    if (stored != null && stored.entry.equals(entry)) {
      return stored;
    }
    Row row = row(entry);
    row.uniqueValues = checked.uniqueValues();
    return row;
  }

  /** Input that fits the schema and its indexes, as it would be stored. */
  private record Checked(Map<String, Object> tree, List<UniqueValue> uniqueValues) {}

  private Checked check(byte[] key, Map<String, ?> fields, @Nullable Row stored) {
    Map<String, Object> tree = merge(schema.row, fields, stored == null ? null : stored.tree());
    List<UniqueValue> uniqueValues = new ArrayList<>();
    for (Index index : schema.indexes.values()) {
      Set<Index.Entry> entries = index.entriesOf(schema.row, tree, key);
      Optional<String> excess = Index.excess(entries, key);
      if (excess.isPresent()) {
        List<String> path =
            index.fields().get(Math.max(0, index.elementComponent())).path().stream()
                .takeWhile(step -> !step.equals(Shape.ELEMENTS))
                .toList();
        throw new FieldException(
            schema.row.newestName(path),
            "is too long for index \"" + index.name() + "\": " + excess.get());
      }
      for (Index.Entry entry : entries) {
        if (entry.isExclusive()) {
          uniqueValues.add(new UniqueValue(index.name(), entry.key()));
        }
      }
    }
    return new Checked(tree, Collections.unmodifiableList(uniqueValues));
  }

  private static Map<String, Object> merge(
      Shape shape, Map<String, ?> fields, @Nullable Map<String, Object> old) {
    return Json.object(RowConversion.toStored(shape, fields, old, ""));
  }

  /** The primary key of a row that has a unique value, see {@link Row#keyText}. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  public record Holder(byte[] key, String keyText) {}

  /** For each value the newest row that has it, or null. Reads the rows in pages. */
  public List<@Nullable Holder> holders(List<UniqueValue> values) {
    ValuesByKey owners = new ValuesByKey(read(values.stream().map(UniqueValue::bytes).toList()));
    List<byte[]> owning =
        values.stream().flatMap(value -> Stream.ofNullable(owners.get(value.bytes()))).toList();
    Iterator<@Nullable Row> page = Collections.emptyIterator();
    int done = 0;
    List<@Nullable Holder> holders = new ArrayList<>();
    for (UniqueValue value : values) {
      Row row = null;
      if (owners.get(value.bytes()) != null) {
        page = page.hasNext() ? page : leading(owning.subList(done, owning.size())).iterator();
        row = page.next();
        done++;
      }
      Index index = requireNonNull(schema.indexes.get(value.index()));
      holders.add(
          row != null
                  && IndexEntries.confirms(
                      schema, index, value.bytes(), row.key(), row.entry.value())
              ? new Holder(row.key(), row.keyText())
              : null);
    }
    return holders;
  }

  /**
   * Adds or changes rows in the given order, and keeps their expiries. They may exchange unique
   * values. If it throws, the transaction must not commit.
   *
   * @return how many rows were new or different
   */
  public int putAll(Transaction tx, List<? extends Map<String, ?>> rows) {
    return putAll(tx, rows, position -> Expiry.KEPT);
  }

  /** The same with the expiry of each row, by its position. */
  public int putAll(
      Transaction tx, List<? extends Map<String, ?>> rows, IntFunction<Expiry> expiries) {
    List<byte[]> primaryKeys = rows.stream().map(this::keyOf).toList();
    Map<Integer, Map<String, Object>> newRows = prepare(tx, primaryKeys, rows);
    int changed = 0;
    for (int i = 0; i < rows.size(); i++) {
      Map<String, ?> fields = rows.get(i);
      Map<String, Object> asNew = newRows.get(i);
      RowWrite row = store.read(tx, primaryKeys.get(i));
      Expiry expiry = expiries.apply(i);
      if (row.write(
          (shape, old) ->
              asNew != null && old == null && shape.equals(schema.row)
                  ? asNew
                  : merge(shape, fields, old),
          row.exists() || !expiry.isKept() ? expiry : Expiry.NEVER)) {
        changed++;
      }
    }
    return changed;
  }

  /**
   * Reads the keys that the writes will need, in two round trips. Frees the unique values that the
   * rows give up, so that they can exchange them.
   *
   * @return the trees of the rows that do not exist, by their positions
   */
  private Map<Integer, Map<String, Object>> prepare(
      Transaction tx, List<byte[]> primaryKeys, List<? extends Map<String, ?>> rows) {
    store.prefetch.rows(tx, primaryKeys::stream); // with the schema
    List<byte[]> entries = new ArrayList<>();
    Set<KeyValue> givenUp = new HashSet<>();
    Map<Integer, Map<String, Object>> newRows = new HashMap<>();
    KeyPages.forEach(
        tx,
        primaryKeys.stream().map(store::rowKey).toList(),
        (stored, i) -> {
          Row old = stored == null ? null : row(stored);
          Checked checked = check(primaryKeys.get(i), rows.get(i), old);
          checked.uniqueValues().forEach(value -> entries.add(value.bytes()));
          if (old == null) {
            newRows.put(i, checked.tree());
            return;
          }
          Set<UniqueValue> wanted = new HashSet<>(checked.uniqueValues());
          for (UniqueValue held : old.uniqueValues()) {
            if (!wanted.contains(held)) {
              entries.add(held.bytes());
              givenUp.add(new KeyValue(held.bytes(), primaryKeys.get(i)));
            }
          }
        });
    if (!entries.isEmpty()) {
      tx.getAll(entries).stream()
          .filter(givenUp::contains)
          .forEach(entry -> tx.delete(entry.key()));
    }
    return newRows;
  }

  /** Deletes a row, even a damaged one. Returns false if there is none. */
  public boolean delete(Transaction tx, byte[] key) {
    return store.ifPresent(tx, key, RowWrite::remove);
  }

  private List<KeyValue> read(List<byte[]> wanted) {
    return wanted.isEmpty() ? List.of() : store.kv.getAll(wanted, options);
  }

  private record Parsed(Map<String, Object> tree, Map<String, Object> fields) {}

  /** A row that is stored, or could be. */
  public final class Row {
    private final KeyValue entry;

    // Computed at first use: an import asks several times for each row.
    private volatile @Nullable Parsed parsed;
    private volatile @Nullable List<UniqueValue> uniqueValues;

    private Row(KeyValue entry) {
      this.entry = entry;
    }

    public byte[] key() {
      return store.primaryKey(entry.key());
    }

    /** The key of its entry in {@link Rows#range}. */
    public byte[] storeKey() {
      return entry.key();
    }

    /** The primary key as {@link Rows#key} takes it. It is not escaped for a terminal. */
    public String keyText() {
      try {
        return keys.decode(key())
            .orElseGet(() ->
                parse(tree ->
                    Json.text(
                        RowConversion.fromStored(schema.row.field(keyField), tree.get(keyField)))));
      } catch (CodecException damaged) {
        return keys.show(key());
      }
    }

    /**
     * All fields by their newest names, in the order of the description, with defaults filled in.
     *
     * @throws io.kvorum.api.CodecException if the stored row is damaged
     */
    public Map<String, Object> fields() {
      return parsed().fields();
    }

    /** The values that no other row may have. A damaged row has none. */
    public List<UniqueValue> uniqueValues() {
      List<UniqueValue> known = uniqueValues;
      if (known == null) {
        known =
            schema.indexes.values().stream()
                .filter(Index::isUnique)
                .flatMap(this::uniqueValuesIn)
                .toList();
        uniqueValues = known;
      }
      return known;
    }

    private Stream<UniqueValue> uniqueValuesIn(Index index) {
      return entriesIn(index)
          .filter(Index.Entry::isExclusive)
          .map(own -> new UniqueValue(index.name(), own.key()));
    }

    private Stream<Index.Entry> entriesIn(Index index) {
      return entry.isLarge()
          ? Stream.empty()
          : IndexEntries.of(schema, index, key(), entry.value()).orElse(Set.of()).stream();
    }

    /** The number of its entries in all indexes, or more. */
    public int maxEntries() {
      return schema.indexes.values().stream()
          .mapToInt(index -> index.elementComponent() < 0 ? 1 : (int) entriesIn(index).count())
          .sum();
    }

    /** The entries that the ready indexes must have for this row. A damaged row needs none. */
    public List<KeyValue> indexEntries() {
      return schema.indexes.values().stream()
          .filter(Index::isReady)
          .flatMap(this::entriesIn)
          .map(own -> new KeyValue(own.key(), key()))
          .toList();
    }

    /** The length of the stored value. */
    public int bytes() {
      return entry.value().length;
    }

    /** The stored tree, once it is known to fit the schema. */
    Map<String, Object> tree() {
      return parsed().tree();
    }

    private Parsed parsed() {
      Parsed known = parsed;
      if (known == null) {
        known =
            parse(tree ->
                new Parsed(
                    tree,
                    Collections.unmodifiableMap(
                        Json.object(RowConversion.fromStored(schema.row, tree)))));
        parsed = known;
      }
      return known;
    }

    private <T> T parse(Function<Map<String, Object>, T> reader) {
      try {
        return reader.apply(Json.parse(entry.value()));
      } catch (IllegalArgumentException | LargeValueException e) {
        throw new CodecException("value", entry.key(), e);
      }
    }
  }

  /**
   * The values of one entry in a unique index.
   *
   * @param bytes equal exactly if the index and the values are
   */
  @SuppressWarnings("ArrayRecordComponent") // compared by its bytes
  public record UniqueValue(String index, byte[] bytes) {
    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof UniqueValue value && Arrays.equals(bytes, value.bytes);
    }

    @Override
    public int hashCode() {
      return Arrays.hashCode(bytes);
    }
  }
}
