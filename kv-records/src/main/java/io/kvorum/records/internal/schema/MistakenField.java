// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.schema;

import static java.util.Objects.requireNonNull;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A stored field that one version has added, and that a later one declares as the new name of
 * another stored field.
 *
 * @param path the stored names that lead to it, and {@link Shape#ELEMENTS} behind any collection
 * @param name its path in Java
 * @param formerName the path in Java of the other field
 */
public record MistakenField(List<String> path, Shape shape, String name, String formerName) {

  /** Whether a row has another value than the default in this field. */
  public boolean hasValueIn(Map<String, Object> row) {
    return hasValueIn(row, 0);
  }

  private boolean hasValueIn(@Nullable Object node, int depth) {
    if (depth == path.size()) {
      return !shape.isDefault(node);
    }
    String step = path.get(depth);
    if (step.equals(Shape.ELEMENTS)) {
      Collection<?> elements =
          node instanceof Map<?, ?> map
              ? map.values()
              : node instanceof List<?> list ? list : List.of();
      return elements.stream().anyMatch(each -> hasValueIn(each, depth + 1));
    }
    return node instanceof Map<?, ?> record
        && record.containsKey(step)
        && hasValueIn(record.get(step), depth + 1);
  }

  /** Whether an index has this field, or a field within it. */
  public boolean isUnder(Index index) {
    return index.fields().stream()
        .map(IndexedField::path)
        .anyMatch(
            other -> other.size() >= path.size() && other.subList(0, path.size()).equals(path));
  }

  /** This field in another copy of the row's shape. */
  Shape in(Shape row) {
    Shape found = row;
    for (String step : path) {
      found = step.equals(Shape.ELEMENTS) ? requireNonNull(found.element) : found.field(step);
    }
    return found;
  }
}
