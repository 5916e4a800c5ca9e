// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.CodecException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Transaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The stored schema of a table or queue. Each read makes a copy, which is changed only by the
 * transaction that writes it back.
 */
final class Schema {

  /** As long as a node waits for its cluster: applications open their tables while they start. */
  static final Duration OPEN_WAIT = Duration.ofMinutes(5);

  private static final Json.Numeral FORMAT = new Json.Numeral("1");

  final String name;

  /** Tells this table from one that was deleted, or created later, under the same name. */
  final String id;

  final Shape row;
  final Map<String, Index> indexes = new LinkedHashMap<>();

  /** The ids of dropped indexes whose entries may still exist. */
  final List<String> dropped = new ArrayList<>();

  private final Map<String, Object> json;
  private final byte @Nullable [] stored;

  private Schema(String name, Map<String, Object> json, byte @Nullable [] stored) {
    this.name = name;
    this.json = json;
    this.stored = stored;
    id = Json.string(json.get("id"));
    row = Shape.fromJson(json.get("row"));
    dropped.addAll(Json.strings(json.getOrDefault("dropped", List.of())));
    Json.object(json.getOrDefault("indexes", Map.of()))
        .forEach((index, node) -> indexes.put(index, Index.fromJson(name, index, node)));
  }

  static byte[] key(String name) {
    return (name + "/schema").getBytes(UTF_8);
  }

  static KeyRange allKeys(String name) {
    return KeyRange.prefix((name + "/").getBytes(UTF_8));
  }

  /**
   * @param ownsKeys whether the keys that exist without a schema may be taken over
   */
  static Schema readOrCreate(Transaction tx, String name, String kind, BooleanSupplier ownsKeys) {
    byte[] stored = tx.get(key(name));
    Schema schema;
    if (stored != null) {
      schema = parse(name, stored);
    } else if (tx.scan(allKeys(name), 1).isEmpty() || ownsKeys.getAsBoolean()) {
      Map<String, Object> json = new LinkedHashMap<>();
      json.put("format", FORMAT);
      json.put("id", UUID.randomUUID().toString());
      json.put("row", Map.of());
      schema = new Schema(name, json, null);
    } else {
      throw new SchemaException(name, "other keys begin with " + name + "/; choose another name");
    }
    schema.fix("kind", kind, "choose another name");
    return schema;
  }

  private static Schema parse(String name, byte[] stored) {
    try {
      Map<String, Object> json = Json.parse(stored);
      if (!FORMAT.equals(json.get("format"))) {
        throw new SchemaException(
            name,
            "the schema has format "
                + json.get("format")
                + "; this release reads format "
                + FORMAT);
      }
      if (json.containsKey("undo")) {
        throw new SchemaException(
            name, "kv undo is writing these keys; if it was interrupted, run it again");
      }
      return new Schema(name, json, stored);
    } catch (IllegalArgumentException e) {
      throw new CodecException("value", key(name), e);
    }
  }

  /** A new copy of the schema of the same table. */
  Schema reread(byte @Nullable [] bytes) {
    Schema current = bytes == null ? null : parse(name, bytes);
    if (current == null || !current.id.equals(id)) {
      throw new SchemaException(
          name, "the schema does not exist; if the table was deleted, open it again");
    }
    return current;
  }

  boolean wasReadFrom(byte @Nullable [] bytes) {
    return bytes != null && Arrays.equals(stored, bytes);
  }

  /** Sets a property that must never change. */
  void fix(String property, String value, String advice) {
    Object present = json.putIfAbsent(property, value);
    if (present != null && !present.equals(value)) {
      throw new SchemaException(
          name,
          "the " + property + " is " + present + " and cannot become " + value + "; " + advice);
    }
  }

  /**
   * Refuses a new default with which one version would give all its rows the same entry in a unique
   * index. A default can never be corrected, so this must come before the write.
   */
  void checkDefaultsOfUnique(String index, List<List<String>> paths) {
    if (stored != null
        && paths.stream().allMatch(row::defaultsToValue)
        && !paths.stream().allMatch(parse(name, stored).row::defaultsToValue)) {
      throw new SchemaException(
          name,
          "the default of field "
              + String.join(".", paths.get(0))
              + " would give many rows the same value in the unique index \""
              + index
              + "\"; use null as the default, or drop the index");
    }
  }

  String nextIndexId() {
    String next = "" + (Long.parseLong(Json.string(json.getOrDefault("lastIndex", "0"))) + 1);
    json.put("lastIndex", next);
    return next;
  }

  /** Returns the bytes of the schema. */
  byte[] writeIfChanged(Transaction tx) {
    Map<String, Object> all = new LinkedHashMap<>();
    indexes.forEach((index, definition) -> all.put(index, definition.toJson()));
    json.put("row", row.toJson());
    json.put("indexes", all);
    json.put("dropped", dropped);
    byte[] bytes = Json.bytes(json);
    if (!wasReadFrom(bytes)) {
      tx.put(key(name), bytes);
    }
    return bytes;
  }
}
