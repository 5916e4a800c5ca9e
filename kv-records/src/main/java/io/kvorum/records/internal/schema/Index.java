// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.schema;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.kvorum.api.KeyRange;
import io.kvorum.api.internal.codec.RecordEncoder;
import io.kvorum.records.internal.Json;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The stored definition of a secondary index. Entries are computed from the JSON of a row, so every
 * version can maintain every index, also one on fields that it does not know.
 *
 * @param id never reused, so a late delete of a dropped index cannot hit its successor
 * @param paths for each indexed field, the stored names that lead to it
 * @param isReady whether all rows have their entries
 */
public record Index(
    String table,
    String name,
    String id,
    List<List<String>> paths,
    boolean isUnique,
    boolean isReady) {

  /**
   * The key of an entry. Its value is the row's primary key.
   *
   * @param isExclusive whether other rows could have the same key, and must not
   */
  public record Entry(byte[] key, boolean isExclusive) {
    public boolean isSame(@Nullable Entry other) {
      return other != null && Arrays.equals(key, other.key);
    }
  }

  public static Index fromJson(String table, String name, Object node) {
    Map<String, Object> json = Json.object(node);
    return new Index(
        table,
        name,
        Json.string(json.get("id")),
        Json.array(json.get("fields")).stream().map(Json::strings).toList(),
        Objects.equals(json.get("unique"), true),
        Objects.equals(json.get("ready"), true));
  }

  Map<String, Object> toJson() {
    return new TreeMap<>(Map.of("id", id, "fields", paths, "unique", isUnique, "ready", isReady));
  }

  public Index ready() {
    return new Index(table, name, id, paths, isUnique, true);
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

  public Entry entryOf(Shape rowShape, Map<String, Object> row, byte[] primaryKey) {
    ByteArrayOutputStream key = new ByteArrayOutputStream(96);
    key.writeBytes(prefix());
    boolean isExclusive = isUnique;
    for (List<String> path : paths) {
      Shape shape = rowShape;
      Object node = row;
      for (String field : path) {
        node = node == null ? null : shape.valueOf(field, Json.object(node));
        shape = shape.field(field);
      }
      append(key, requireNonNull(Scalar.named(requireNonNull(shape.type))), node);
      isExclusive &= node != null;
    }
    if (!isExclusive) {
      key.writeBytes(primaryKey);
    }
    return new Entry(key.toByteArray(), isExclusive);
  }

  /** Whether a key that {@link #append} has built is that of an exclusive entry. */
  public boolean isExclusiveKey(byte[] key) {
    int values = 0;
    for (int at = prefix().length; at < key.length; values++) {
      if (key[at] == 0) {
        return false; // a null
      }
      at = RecordEncoder.endOfEscaped(key, at + 1) + 2;
    }
    return isUnique && values == paths.size();
  }

  /** Appends one value to the key of an entry. No value's bytes begin with those of another. */
  public static void append(ByteArrayOutputStream key, Scalar<?> type, @Nullable Object node) {
    key.write(node == null ? 0 : 1);
    if (node != null) {
      RecordEncoder.appendEscaped(key, type.sortKey(node));
    }
  }
}
