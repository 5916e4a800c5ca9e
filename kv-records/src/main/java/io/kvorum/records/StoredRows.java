// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.CodecException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvListing;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.MvccStore;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.FieldException;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.Rows;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The counterpart of {@link Table} for tools: the same {@link RowStore}, without a record class.
 */
final class StoredRows implements Rows {

  private final ReadOptions options;
  private final Schema schema;
  private final Description description;
  private final String keyField;
  private final String keyName;
  private final StoredKey keys;
  final RowStore store;

  StoredRows(ReplicatedKv kv, ReadOptions options, Schema schema) {
    this.options = options;
    this.schema = schema;
    description = schema.describe();
    keyField = schema.keyField();
    keyName = requireNonNull(description.keyField());
    keys = new StoredKey(schema.row.field(keyField));
    store = new RowStore(kv, schema, keys::show);
  }

  @Override
  public Description description() {
    return description;
  }

  @Override
  public KeyRange range() {
    return KeyRange.prefix(store.rowPrefix);
  }

  @Override
  public byte[] key(@Nullable Object value) {
    Object node = Trees.toStored(schema.row.field(keyField), value, null, keyName);
    if (node == null) {
      throw new FieldException(keyName, "is the primary key, and needs a value");
    }
    byte[] key = keys.encode(node);
    if (store.rowPrefix.length + key.length > MvccStore.MAX_KEY_BYTES) {
      throw new FieldException(keyName, "is too long for a primary key");
    }
    return key;
  }

  @Override
  public byte[] keyOf(Map<String, ?> fields) {
    return key(
        Stream.concat(Stream.of(keyField), schema.row.field(keyField).aliases.stream())
            .map(fields::get)
            .filter(Objects::nonNull)
            .findFirst()
            .orElse(null));
  }

  @Override
  public List<@Nullable Row> getAll(List<byte[]> primaryKeys) {
    List<byte[]> wanted = primaryKeys.stream().map(store::rowKey).toList();
    Map<ByteBuffer, Row> found = new HashMap<>();
    read(wanted).forEach(entry -> found.put(ByteBuffer.wrap(entry.key()), row(entry)));
    List<@Nullable Row> rows = new ArrayList<>();
    wanted.forEach(key -> rows.add(found.get(ByteBuffer.wrap(key))));
    return rows;
  }

  @Override
  public KvListing<Row> list() {
    return store.kv.entries(range()).with(options).map(this::row);
  }

  @Override
  public byte[] bound(Object value) {
    return store.rowKey(key(value));
  }

  @Override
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
        .rawRows
        .entriesBy(store.lookup(index, (first, values) -> encode(index, first, values)))
        .with(options)
        .map(entry -> row(new KeyValue(store.rowKey(entry.getKey()), entry.getValue())));
  }

  private byte[] encode(Index index, int first, List<@Nullable Object> values) {
    if (first + values.size() > index.paths().size()) {
      throw new InvalidArgumentException(
          "wrong number of values: index \""
              + index.name()
              + "\" has "
              + index.paths().size()
              + " fields, not "
              + (first + values.size()));
    }
    ByteArrayOutputStream key = new ByteArrayOutputStream();
    for (int i = 0; i < values.size(); i++) {
      List<String> path = index.paths().get(first + i);
      Shape field = schema.row.at(path);
      Object value = values.get(i);
      Index.append(
          key,
          requireNonNull(Scalar.named(requireNonNull(field.type))),
          value == null ? null : Trees.toStored(field, value, null, schema.row.newestName(path)));
    }
    return key.toByteArray();
  }

  @Override
  public Row row(KeyValue entry) {
    return new StoredRow(entry);
  }

  @Override
  public Row draft(Map<String, ?> fields, @Nullable Row stored) {
    byte[] key = keyOf(fields);
    Map<String, Object> tree =
        merge(schema.row, fields, stored == null ? null : ((StoredRow) stored).tree());
    for (Index index : schema.indexes.values()) {
      if (index.entryOf(schema.row, tree, key).key().length > MvccStore.MAX_KEY_BYTES) {
        throw new FieldException(
            schema.row.newestName(index.paths().get(0)),
            "is too long for index \"" + index.name() + "\"");
      }
    }
    KeyValue entry = new KeyValue(store.rowKey(key), Json.bytes(tree));
    return stored instanceof StoredRow old && old.entry.equals(entry) ? old : row(entry);
  }

  private static Map<String, Object> merge(
      Shape shape, Map<String, ?> fields, @Nullable Map<String, Object> old) {
    return Json.object(Trees.toStored(shape, fields, old, ""));
  }

  @Override
  public List<@Nullable Row> holders(List<UniqueValue> values) {
    List<KeyValue> entries = read(values.stream().map(UniqueValue::bytes).toList());
    Values owners = new Values(entries);
    Values rows =
        new Values(read(entries.stream().map(entry -> store.rowKey(entry.value())).toList()));
    List<@Nullable Row> holders = new ArrayList<>();
    for (UniqueValue value : values) {
      byte[] owner = owners.get(value.bytes());
      byte[] row = owner == null ? null : rows.get(store.rowKey(owner));
      Index index = requireNonNull(schema.indexes.get(value.index()));
      holders.add(
          owner != null
                  && row != null
                  && RowStore.confirms(schema, index, value.bytes(), owner, row)
              ? row(new KeyValue(store.rowKey(owner), row))
              : null);
    }
    return holders;
  }

  @Override
  public int putAll(Transaction tx, List<? extends Map<String, ?>> rows) {
    List<byte[]> primaryKeys = rows.stream().map(this::keyOf).toList();
    prepare(tx, primaryKeys, rows);
    int changed = 0;
    for (int i = 0; i < rows.size(); i++) {
      Map<String, ?> fields = rows.get(i);
      RowStore.Row row = store.read(tx, primaryKeys.get(i));
      if (row.write(
          (shape, old) -> merge(shape, fields, old),
          row.exists() ? RowStore.Expiry.KEPT : RowStore.Expiry.NEVER)) {
        changed++;
      }
    }
    return changed;
  }

  /**
   * Reads the keys that the writes will need, in two round trips. Frees the unique values that the
   * rows give up, so that they can exchange them.
   */
  private void prepare(
      Transaction tx, List<byte[]> primaryKeys, List<? extends Map<String, ?>> rows) {
    List<byte[]> rowKeys = primaryKeys.stream().map(store::rowKey).toList();
    Values found =
        new Values(tx.getAll(Stream.concat(rowKeys.stream(), Stream.of(store.schemaKey)).toList()));
    List<byte[]> entries = new ArrayList<>();
    Set<KeyValue> givenUp = new HashSet<>();
    for (int i = 0; i < rows.size(); i++) {
      byte[] value = found.get(rowKeys.get(i));
      Row old = value == null ? null : row(new KeyValue(rowKeys.get(i), value));
      List<byte[]> wanted =
          draft(rows.get(i), old).uniqueValues().stream().map(UniqueValue::bytes).toList();
      entries.addAll(wanted);
      for (UniqueValue held : old == null ? List.<UniqueValue>of() : old.uniqueValues()) {
        if (wanted.stream().noneMatch(each -> Arrays.equals(each, held.bytes()))) {
          entries.add(held.bytes());
          givenUp.add(new KeyValue(held.bytes(), primaryKeys.get(i)));
        }
      }
    }
    if (!entries.isEmpty()) {
      tx.getAll(entries).stream()
          .filter(givenUp::contains)
          .forEach(entry -> tx.delete(entry.key()));
    }
  }

  @Override
  public boolean expireAfter(Transaction tx, byte[] key, Duration timeToLive) {
    return store.ifPresent(tx, key, row -> row.expire(RowStore.Expiry.after(timeToLive)));
  }

  @Override
  public boolean delete(Transaction tx, byte[] key) {
    return store.ifPresent(tx, key, RowStore.Row::remove);
  }

  private List<KeyValue> read(List<byte[]> wanted) {
    return wanted.isEmpty() ? List.of() : store.kv.getAll(wanted, options);
  }

  private record Parsed(Map<String, Object> tree, Map<String, Object> fields) {}

  private final class StoredRow implements Row {
    private final KeyValue entry;

    // Computed at first use: an import asks several times for each row.
    private volatile @Nullable Parsed parsed;
    private volatile @Nullable List<UniqueValue> uniqueValues;

    StoredRow(KeyValue entry) {
      this.entry = entry;
    }

    @Override
    public byte[] key() {
      return store.primaryKey(entry.key());
    }

    @Override
    public String keyText() {
      try {
        return keys.decode(key())
            .orElseGet(
                () ->
                    parse(
                        tree ->
                            Json.text(
                                Trees.fromStored(schema.row.field(keyField), tree.get(keyField)))));
      } catch (CodecException damaged) {
        return keys.show(key());
      }
    }

    @Override
    public Map<String, Object> fields() {
      return parsed().fields();
    }

    @Override
    public List<UniqueValue> uniqueValues() {
      List<UniqueValue> known = uniqueValues;
      if (known == null) {
        known = List.copyOf(findUniqueValues());
        uniqueValues = known;
      }
      return known;
    }

    private List<UniqueValue> findUniqueValues() {
      List<UniqueValue> values = new ArrayList<>();
      for (Index index : schema.indexes.values()) {
        Index.Entry own =
            index.isUnique() && !entry.isLarge()
                ? RowStore.entryOf(schema, index, key(), entry.value())
                : null;
        if (own != null && own.isExclusive()) {
          values.add(new UniqueValue(index.name(), own.key()));
        }
      }
      return values;
    }

    @Override
    public List<KeyValue> indexEntries() {
      return schema.indexes.values().stream()
          .filter(Index::isReady)
          .flatMap(
              index -> Stream.ofNullable(RowStore.entryOf(schema, index, key(), entry.value())))
          .map(own -> new KeyValue(own.key(), key()))
          .toList();
    }

    @Override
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
            parse(
                tree ->
                    new Parsed(
                        tree,
                        Collections.unmodifiableMap(
                            Json.object(Trees.fromStored(schema.row, tree)))));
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
}
