// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccStore;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.ListingIndex;
import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.schema.DeclaredIndex;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.IndexedField;
import io.kvorum.records.internal.schema.RowCodec;
import io.kvorum.records.internal.schema.Scalar;
import io.kvorum.records.internal.schema.Schema;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** An index of a table, as a listing reads it. Thread-safe. */
public final class IndexLookup implements ListingIndex {

  /** See {@link ListingIndex#encode}. */
  public interface ValueEncoder {
    byte[] encode(int first, List<@Nullable Object> values);
  }

  private final RowStore table;
  private final ValueEncoder encoder;
  private final IntFunction<Scalar<?>> types;
  private final Function<byte[], Map<String, Object>> parser;
  private final Index index;

  private IndexLookup(
      RowStore table,
      ValueEncoder encoder,
      IntFunction<Scalar<?>> types,
      Function<byte[], Map<String, Object>> parser,
      Index index) {
    this.table = table;
    this.parser = parser;
    this.encoder = encoder;
    this.types = types;
    this.index = index;
  }

  public static ListingIndex of(
      RowStore table, DeclaredIndex declared, RowCodec<?> codec, @Nullable Transaction tx) {
    SchemaGuard schema = table.schema;
    Index index =
        declared
            .readyIn(schema.lastSeen())
            .or(() ->
                declared.readyIn(
                    tx == null ? schema.parse(table.kv.get(table.schemaKey)) : schema.read(tx)))
            .orElseThrow(() -> dropped(table, declared.name()));
    return new IndexLookup(
        table, declared::encode, i -> declared.types().get(i).scalar(), codec::parse, index);
  }

  /** For a tool, which has no record class. */
  public static ListingIndex of(RowStore table, Index index, ValueEncoder encoder) {
    IntFunction<Scalar<?>> types = i -> index.fields().get(i).typeIn(table.schema.lastSeen().row);
    return new IndexLookup(table, encoder, types, Json::parse, index);
  }

  @Override
  public byte[] prefix() {
    return index.prefix();
  }

  @Override
  public KeyRange scope() {
    return Schema.allKeys(table.name);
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
    return table.rowPrefix;
  }

  @Override
  public byte[] schemaKey() {
    return table.schemaKey;
  }

  @Override
  public boolean isUniqueKey(byte[] key) {
    return key.length <= MvccStore.MAX_KEY_BYTES && index.isExclusiveKey(key);
  }

  @Override
  public boolean hasStaleEntries() {
    return table.hasStaleEntries();
  }

  @Override
  public void foundStaleEntry() {
    table.foundStaleEntry();
  }

  @Override
  public void suspectStaleEntry(KeyValue entry) {
    table.suspectStaleEntry(index, entry.key(), entry.value());
  }

  @Override
  public @Nullable List<byte[]> entryKeys(
      byte @Nullable [] storedSchema, byte[] primaryKey, byte[] row) {
    return IndexEntries.of(
            schemaWithIndex(storedSchema), index, primaryKey, () -> parser.apply(row))
        .map(all -> Index.excess(all, primaryKey).isEmpty() ? all : Set.<Index.Entry>of())
        .map(all -> all.stream().map(Index.Entry::key).toList())
        .orElse(null);
  }

  private Schema schemaWithIndex(byte @Nullable [] storedSchema) {
    Schema schema = table.schema.parseUnconfirmed(storedSchema).checkHasAllRows();
    if (!index.equals(schema.indexes.get(index.name()))) {
      throw dropped(table, index.name());
    }
    return schema;
  }

  @Override
  public BiPredicate<KeyValue, byte[]> confirmation(byte @Nullable [] storedSchema) {
    Schema schema = schemaWithIndex(storedSchema);
    return (entry, row) ->
        IndexEntries.confirms(
            IndexEntries.of(schema, index, entry.value(), () -> parser.apply(row)),
            entry.key(),
            entry.value());
  }

  private static SchemaException dropped(RowStore table, String index) {
    return new SchemaException(
        table.name,
        "index \"" + index + "\" was dropped, or was not yet built at the read timestamp");
  }
}
