// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.kvorum.api.internal.text.KeyText;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.schema.Binding;
import io.kvorum.records.internal.schema.Floats;
import io.kvorum.records.internal.schema.Scalar;
import io.kvorum.records.internal.schema.Shape;
import java.time.DateTimeException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Converts between stored trees and those of tools, by a {@link Shape} alone; see {@link Rows}. */
final class RowConversion {

  private RowConversion() {}

  /**
   * The tree to store for some input, spelled as the application would write it.
   *
   * @param stored the value that it replaces, for the fields that the input leaves out
   * @param path names the value in errors; empty for a row
   * @throws FieldException if the input does not fit the shape
   */
  static @Nullable Object toStored(
      Shape shape, @Nullable Object input, @Nullable Object stored, String path) {
    String type = requireNonNull(shape.type);
    Scalar<?> scalar = Scalar.named(type);
    if (input == null) {
      if (scalar != null && scalar.isPrimitive()) {
        throw new FieldException(path, "needs a value of type " + type);
      }
      return null;
    }
    try {
      if (scalar != null) {
        return scalar.toJson(parse(type, shape, input, path));
      }
      Object tree = input instanceof String text ? Json.parse(text) : input;
      if (tree == null) {
        return null;
      }
      Map<String, Object> old = stored instanceof Map ? Json.object(stored) : Map.of();
      if (shape.isSealed()) {
        return toStoredCase(shape, Json.object(tree), old, path);
      } else if (shape.element == null) {
        return toStoredRecord(shape, Json.object(tree), old, path.isEmpty() ? "" : path + ".");
      }
      return shape.keyType() == null
          ? toStoredArray(shape, Json.array(tree), path)
          : toStoredMap(shape, Json.object(tree), Json.object(Floats.respelled(shape, old)), path);
    } catch (IllegalArgumentException | DateTimeException | ArithmeticException e) {
      throw new FieldException(
          path,
          "is "
              + quoted(input)
              + ", which is not a valid "
              + shape.javaType()
              + (scalar == null ? " in JSON" : ""));
    }
  }

  private static Object toStoredCase(
      Shape shape, Map<String, Object> input, Map<String, Object> old, String path) {
    String name = input.size() == 1 ? input.keySet().iterator().next() : "";
    Object value =
        shape.fields.containsKey(name)
            ? toStored(shape.field(name), input.get(name), old.get(name), path + "." + name)
            : null;
    if (value == null) {
      throw new FieldException(
          path,
          "is "
              + quoted(input)
              + "; it must be {\"CASE\": {FIELDS}} with one of the cases "
              + String.join(", ", shape.constants));
    }
    return Map.of(name, value);
  }

  private static Object toStoredRecord(
      Shape shape, Map<String, Object> input, Map<String, Object> old, String prefix) {
    Map<String, String> givenNames = new HashMap<>();
    for (String name : input.keySet()) {
      String stored =
          shape
              .storedName(name)
              .orElseThrow(() ->
                  new FieldException(
                      prefix + name,
                      "does not exist; the fields are "
                          + shape.describeFields().stream()
                              .map(Description.Field::name)
                              .collect(Collectors.joining(", "))));
      String twin = givenNames.put(stored, name);
      if (twin != null) {
        throw new FieldException(
            prefix + name, "refers to the same field as " + twin + "; give only one");
      }
    }
    Map<String, Object> record = new LinkedHashMap<>(old);
    shape.fields.forEach((stored, field) -> {
      String given = givenNames.get(stored);
      if (given != null && field.type != null) {
        record.put(
            stored,
            toStored(
                field,
                input.get(given),
                old.getOrDefault(stored, field.defaultValue),
                prefix.isEmpty() ? given : prefix + given));
      } else if (!old.containsKey(stored)) {
        record.put(
            stored,
            field.hasDefault
                ? field.defaultValue
                : toStored(field, null, null, prefix + shape.newestName(List.of(stored))));
      }
    });
    return record;
  }

  private static Object toStoredArray(Shape shape, List<?> input, String path) {
    List<@Nullable Object> elements = new ArrayList<>(input.size());
    input.forEach(each -> elements.add(toStored(requireNonNull(shape.element), each, null, path)));
    return Objects.equals(shape.type, "Set")
        ? elements.stream().distinct().sorted(Binding.OfCollection.SET_ORDER).toList()
        : elements;
  }

  private static Object toStoredMap(
      Shape shape, Map<String, Object> input, Map<String, Object> old, String path) {
    String keyType = requireNonNull(shape.keyType());
    Map<String, Object> map = new LinkedHashMap<>();
    input.forEach((given, value) -> {
      String key = requireNonNull(Scalar.named(keyType)).print(parse(keyType, shape, given, path));
      if (map.containsKey(key)) {
        throw new FieldException(path, "has the key " + quoted(key) + " twice");
      }
      map.put(key, toStored(requireNonNull(shape.element), value, old.get(key), path));
    });
    return map;
  }

  /* The JDK's parsers read "yes" as false, "1-1-1-1-1" as a UUID, and "1e999" as infinity. */
  private static Object parse(String type, Shape shape, Object input, String path) {
    if (input instanceof Map || input instanceof List) {
      throw new IllegalArgumentException("expected a single value, not a list or an object");
    }
    String text = input.toString();
    if (type.equals("enum") && !shape.constants.contains(text)) {
      throw new FieldException(
          path, "is " + quoted(text) + "; it must be one of " + String.join(", ", shape.constants));
    }
    Object value = requireNonNull(Scalar.named(type)).parser().apply(text);
    boolean isExact = true;
    if (value instanceof Boolean || value instanceof UUID) {
      isExact = value.toString().equalsIgnoreCase(text);
    } else if (value instanceof Double || value instanceof Float) {
      isExact =
          value.toString().equals(text)
              || (Double.isFinite(((Number) value).doubleValue()) && text.matches("[-+.0-9eE]+"));
    } else if (value instanceof String) {
      isExact = !hasSurrogates(text) || UTF_8.newEncoder().canEncode(text);
    }
    if (!isExact) {
      throw new IllegalArgumentException("not a " + type);
    }
    return value;
  }

  private static boolean hasSurrogates(String text) {
    for (int at = 0; at < text.length(); at++) {
      if (Character.isSurrogate(text.charAt(at))) {
        return true;
      }
    }
    return false;
  }

  /**
   * A stored tree with the newest names and all defaults, and one spelling for each value.
   *
   * @throws IllegalArgumentException if it does not fit the shape
   */
  static @Nullable Object fromStored(Shape shape, @Nullable Object stored) {
    return shown(shape, Floats.respelled(shape, stored));
  }

  private static @Nullable Object shown(Shape shape, @Nullable Object stored) {
    Scalar<?> scalar = Scalar.named(requireNonNull(shape.type));
    if (scalar != null && (stored != null || scalar.isPrimitive())) {
      var _ = scalar.fromJson(stored);
      return stored;
    } else if (stored == null) {
      return null;
    }
    Shape element = shape.element;
    if (element != null && shape.keyType() == null) {
      List<@Nullable Object> elements = new ArrayList<>();
      Json.array(stored).forEach(each -> elements.add(shown(element, each)));
      return elements;
    }
    Map<String, Object> object = Json.object(stored);
    Map<String, Object> shown = new LinkedHashMap<>();
    if (element != null) {
      object.forEach((key, value) -> shown.put(key, shown(element, value)));
    }
    for (String each : shape.isSealed() ? Set.of(Shape.caseOf(object)) : shape.fields.keySet()) {
      Shape field = shape.at(List.of(each));
      String name = field.newestName(each);
      try {
        if (field.type != null) {
          Object value = shape.valueOf(each, object);
          shown.put(
              name, object.containsKey(each) ? shown(field, value) : fromStored(field, value));
        }
      } catch (IllegalArgumentException | DateTimeException e) {
        throw new IllegalArgumentException("field " + name + ": " + e.getMessage(), e);
      }
    }
    return shown;
  }

  private static String quoted(Object input) {
    return KeyText.of(
        (input instanceof Map || input instanceof List ? Json.text(input) : input.toString())
            .getBytes(UTF_8));
  }
}
