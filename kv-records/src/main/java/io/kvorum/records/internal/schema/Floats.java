// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.schema;

import static java.util.Objects.requireNonNull;

import io.kvorum.records.internal.Json;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Gives each float and double one spelling, so that trees can be compared. Rows from Java 17 have
 * other digits for some values, such as 9.9999998E10 for 1e11f.
 */
public final class Floats {
  private static final Set<String> TYPES = Set.of("float", "Float", "double", "Double");

  private Floats() {}

  /** A stored tree as this JDK would write it. Parts that do not fit the shape stay as they are. */
  public static @Nullable Object respelled(Shape shape, @Nullable Object node) {
    if (node == null || !occurIn(shape)) {
      return node;
    }
    Shape element = shape.element;
    return switch (node) {
      case Json.Numeral number -> new Json.Numeral(respelled(shape.type, number.text()));
      case List<?> list when element != null -> {
        List<@Nullable Object> elements = new ArrayList<>();
        list.forEach(each -> elements.add(respelled(element, each)));
        if ("Set".equals(shape.type)) {
          elements.sort(Binding.OfCollection.SET_ORDER);
        }
        yield elements;
      }
      case Map<?, ?> _ -> {
        Map<String, Object> object = new LinkedHashMap<>();
        Json.object(node)
            .forEach((key, value) -> {
              Shape inner = element != null ? element : shape.fields.get(key);
              object.put(
                  respelled(shape.keyType(), key), inner == null ? value : respelled(inner, value));
            });
        yield object;
      }
      default -> node;
    };
  }

  private static String respelled(@Nullable String type, String text) {
    if (type == null || !TYPES.contains(type)) {
      return text;
    }
    try {
      Number value = (Number) requireNonNull(Scalar.named(type)).parser().apply(text);
      return Double.isFinite(value.doubleValue()) ? value.toString() : text;
    } catch (NumberFormatException damaged) {
      return text;
    }
  }

  private static boolean occurIn(Shape shape) {
    if (shape.element != null) {
      return TYPES.contains(String.valueOf(shape.keyType())) || occurIn(shape.element);
    }
    for (Shape field : shape.fields.values()) {
      if (occurIn(field)) {
        return true;
      }
    }
    return TYPES.contains(String.valueOf(shape.type));
  }
}
