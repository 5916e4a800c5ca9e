// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccStore;
import io.kvorum.api.internal.codec.RecordEncoder;
import io.kvorum.records.internal.Json;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The stored definition of a secondary index. Entries are computed from the JSON of a row, so every
 * version can maintain every index, also one on fields that it does not know.
 *
 * @param id never reused, so a late delete of a dropped index cannot hit its successor
 * @param isReady whether all rows have their entries
 */
public record Index(
    String table,
    String name,
    String id,
    List<IndexedField> fields,
    boolean isUnique,
    boolean isReady) {

  // For one row in one index, so that a transaction has room for several such rows.
  private static final int MAX_ENTRIES = 1_000;
  private static final int MAX_BYTES = 1 << 20;

  /**
   * The key of an entry. Its value is the row's primary key.
   *
   * @param isExclusive whether other rows could have the same key, and must not
   */
  public record Entry(byte[] key, boolean isExclusive) {
    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Entry entry && Arrays.equals(key, entry.key);
    }

    @Override
    public int hashCode() {
      return Arrays.hashCode(key);
    }
  }

  public static Index fromJson(String table, String name, Object node) {
    Map<String, Object> json = Json.object(node);
    List<IndexedField> fields = new ArrayList<>();
    for (Object field : Json.array(json.get("fields"))) {
      fields.add(
          field instanceof Map<?, ?> function
              ? new IndexedField(Json.strings(function.get("lower")), true)
              : new IndexedField(Json.strings(field), false));
    }
    return new Index(
        table,
        name,
        Json.string(json.get("id")),
        fields,
        Objects.equals(json.get("unique"), true),
        Objects.equals(json.get("ready"), true));
  }

  Map<String, Object> toJson() {
    List<Object> paths =
        fields.stream()
            .map(field -> field.isLower() ? Map.of("lower", field.path()) : field.path())
            .toList();
    return new TreeMap<>(Map.of("id", id, "fields", paths, "unique", isUnique, "ready", isReady));
  }

  public Index ready() {
    return new Index(table, name, id, fields, isUnique, true);
  }

  /** The number of the field with {@code []}, from 0; -1 if each row has exactly one entry. */
  public int elementComponent() {
    for (int i = 0; i < fields.size(); i++) {
      if (fields.get(i).hasElements()) {
        return i;
      }
    }
    return -1;
  }

  public static byte[] prefix(String table, String id) {
    return (table + "/index/" + id + "/").getBytes(UTF_8);
  }

  public byte[] prefix() {
    return prefix(table, id);
  }

  public static KeyRange allEntries(String table) {
    return KeyRange.prefix((table + "/index/").getBytes(UTF_8));
  }

  public static KeyRange allProgressKeys(String table) {
    return KeyRange.prefix((table + "/build/").getBytes(UTF_8));
  }

  /** The key that holds the progress of the build. */
  public byte[] progressKey() {
    return (table + "/build/" + id).getBytes(UTF_8);
  }

  /** The entries of a row. They end with the first one that is too many, see {@link #excess}. */
  public Set<Entry> entriesOf(Shape rowShape, Map<String, Object> row, byte[] primaryKey) {
    int component = elementComponent();
    if (component < 0) {
      return Set.of(entryOf(rowShape, row, primaryKey, component, null));
    }
    Set<Entry> entries = new LinkedHashSet<>();
    long bytes = 0;
    for (Object element : fields.get(component).elementsIn(rowShape, row)) {
      Entry entry = entryOf(rowShape, row, primaryKey, component, element);
      bytes += entries.add(entry) ? entry.key().length + primaryKey.length : 0;
      if (entries.size() > MAX_ENTRIES || bytes > MAX_BYTES) {
        break;
      }
    }
    return entries;
  }

  /** The limit that the entries of one row exceed; empty if the index can hold them. */
  public static Optional<String> excess(Set<Entry> entries, byte[] primaryKey) {
    long bytes = 0;
    for (Entry entry : entries) {
      int length = entry.key().length;
      if (length > MvccStore.MAX_KEY_BYTES) {
        return Optional.of(
            "an entry needs " + length + " bytes; the limit is " + MvccStore.MAX_KEY_BYTES);
      }
      bytes += length + primaryKey.length;
    }
    if (entries.size() > MAX_ENTRIES) {
      return Optional.of("a row can have at most " + MAX_ENTRIES + " different elements");
    }
    return bytes > MAX_BYTES
        ? Optional.of("the entries of a row can have at most " + MAX_BYTES + " bytes together")
        : Optional.empty();
  }

  private Entry entryOf(
      Shape rowShape,
      Map<String, Object> row,
      byte[] primaryKey,
      int elementComponent,
      @Nullable Object element) {
    ByteArrayOutputStream key = new ByteArrayOutputStream(96);
    key.writeBytes(prefix());
    boolean isExclusive = isUnique;
    for (int i = 0; i < fields.size(); i++) {
      IndexedField field = fields.get(i);
      Object node = i == elementComponent ? element : field.valueIn(rowShape, row);
      field.append(key, field.typeIn(rowShape), node);
      isExclusive &= node != null;
    }
    if (!isExclusive) {
      key.writeBytes(primaryKey);
    }
    return new Entry(key.toByteArray(), isExclusive);
  }

  /** Whether a key that {@link IndexedField#append} has built is that of an exclusive entry. */
  public boolean isExclusiveKey(byte[] key) {
    int values = 0;
    for (int at = prefix().length; at < key.length; values++) {
      if (key[at] == 0) {
        return false; // a null
      }
      at = RecordEncoder.endOfEscaped(key, at + 1) + 2;
    }
    return isUnique && values == fields.size();
  }
}
