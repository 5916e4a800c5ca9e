// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import static java.util.Objects.requireNonNull;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The stored description of a row, a field or the elements of a collection: the union of what all
 * versions of the application have declared. Only {@link Binder} changes a shape, before it is
 * shared between threads.
 */
final class Shape {

  /** The name of the type; null until a version declares it. */
  @Nullable String type;

  /** For a record, its fields by their names in the stored rows. */
  final Map<String, Shape> fields = new LinkedHashMap<>();

  /** For a field, the other names that it has had in Java. */
  final Set<String> aliases = new LinkedHashSet<>();

  /** For an enum, or a map with enum keys, the constants of all versions. */
  final Set<String> constants = new LinkedHashSet<>();

  @Nullable Shape element;
  boolean hasDefault;
  @Nullable Object defaultValue;

  static Shape fromJson(@Nullable Object node) {
    Map<String, Object> json = Json.object(node);
    Shape shape = new Shape();
    shape.type = json.get("type") == null ? null : Json.string(json.get("type"));
    shape.element = json.containsKey("of") ? fromJson(json.get("of")) : null;
    shape.hasDefault = json.containsKey("default");
    shape.defaultValue = json.get("default");
    shape.aliases.addAll(Json.strings(json.getOrDefault("aliases", List.of())));
    shape.constants.addAll(Json.strings(json.getOrDefault("constants", List.of())));
    Json.object(json.getOrDefault("fields", Map.of()))
        .forEach((name, field) -> shape.fields.put(name, fromJson(field)));
    return shape;
  }

  Map<String, Object> toJson() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("type", type);
    if (element != null) {
      json.put("of", element.toJson());
    }
    if (hasDefault) {
      json.put("default", defaultValue);
    }
    if (!aliases.isEmpty()) {
      json.put("aliases", List.copyOf(aliases));
    }
    if (!constants.isEmpty()) {
      json.put("constants", List.copyOf(constants));
    }
    if (!fields.isEmpty()) {
      Map<String, Object> all = new LinkedHashMap<>();
      fields.forEach((name, field) -> all.put(name, field.toJson()));
      json.put("fields", all);
    }
    return json;
  }

  Shape field(String storedName) {
    return requireNonNull(fields.get(storedName), storedName);
  }

  /** The stored name of the field that has, or once had, this name in Java. */
  Optional<String> storedName(String name) {
    return fields.keySet().stream()
        .filter(stored -> stored.equals(name) || field(stored).aliases.contains(name))
        .findFirst();
  }

  /**
   * Whether a default, of this field or of a record around it, gives it a value other than null.
   */
  boolean defaultsToValue(List<String> path) {
    Shape field = fields.get(path.get(0));
    if (field == null) {
      return false;
    }
    List<String> rest = path.subList(1, path.size());
    Object value = field.defaultValue;
    for (String name : rest) {
      value = value == null ? null : Json.object(value).get(name);
    }
    return value != null || (!rest.isEmpty() && field.defaultsToValue(rest));
  }

  /** The value of a field in a stored record of this shape, or the field's default. */
  @Nullable Object valueOf(String storedName, Map<String, Object> record) {
    Object value = record.get(storedName);
    if (value != null || record.containsKey(storedName)) {
      return value;
    }
    Shape field = field(storedName);
    if (!field.hasDefault) {
      throw new IllegalArgumentException(storedName + " is missing and has no default");
    }
    return field.defaultValue;
  }
}
