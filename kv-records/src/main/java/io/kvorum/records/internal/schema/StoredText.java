// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.records.internal.Json;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Encodes a row or payload as UTF-8, and names the field whose text does not allow that. */
public final class StoredText {

  private StoredText() {}

  /** The bytes to store for a tree of the table or queue with this name. */
  public static byte[] bytes(String name, Shape shape, Map<String, Object> tree) {
    try {
      return Json.bytes(tree);
    } catch (InvalidArgumentException withoutField) {
      check(name, "", shape, tree);
      throw withoutField;
    }
  }

  /** Refuses a field that has an incomplete surrogate pair at any depth. */
  public static void check(String name, String field, Shape shape, @Nullable Object node) {
    if (node instanceof String text && !UTF_8.newEncoder().canEncode(text)) {
      throw new InvalidArgumentException(
          "cannot store field "
              + field
              + " in \""
              + name
              + "\": its text contains an incomplete surrogate pair, as when it was cut in the"
              + " middle of an emoji. Cut it at String.offsetByCodePoints");
    } else if (node instanceof List<?> list && shape.element != null) {
      for (int i = 0; i < list.size(); i++) {
        check(name, field + "[" + i + "]", shape.element, list.get(i));
      }
    } else if (node instanceof Map<?, ?> map && shape.element != null) {
      for (Map.Entry<?, ?> entry : map.entrySet()) {
        check(name, field, shape.element, entry.getKey());
        check(name, field, shape.element, entry.getValue());
      }
    } else if (node instanceof Map<?, ?> record) {
      String prefix = field.isEmpty() ? "" : field + ".";
      shape.fields.forEach((stored, inner) ->
          check(name, prefix + shape.newestName(List.of(stored)), inner, record.get(stored)));
    }
  }
}
