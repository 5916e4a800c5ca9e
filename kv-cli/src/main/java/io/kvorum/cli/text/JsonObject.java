// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.text;

import io.kvorum.records.internal.Json;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A JSON object for another program, whose fields keep their order. */
public final class JsonObject {

  private final Map<String, Object> fields = new LinkedHashMap<>();

  /** Adds a {@link Json} tree, which may also hold instants and objects of this class. */
  public JsonObject with(String name, @Nullable Object value) {
    fields.put(name, value);
    return this;
  }

  /** Any value that {@link #with} takes, on one line. It is not escaped for a terminal. */
  public static String text(@Nullable Object value) {
    return Json.text(tree(value));
  }

  private static @Nullable Object tree(@Nullable Object value) {
    return switch (value) {
      case JsonObject object -> tree(object.fields);
      case Map<?, ?> map -> {
        Map<Object, Object> copy = new LinkedHashMap<>();
        map.forEach((name, field) -> copy.put(name, tree(field)));
        yield copy;
      }
      case List<?> list -> list.stream().map(JsonObject::tree).toList();
      case Instant time -> time.toString();
      case null, default -> value;
    };
  }

  /** One line for a terminal. */
  @Override
  public String toString() {
    return Shown.json(text(this));
  }
}
