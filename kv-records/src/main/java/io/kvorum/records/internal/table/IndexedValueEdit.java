// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import static java.util.Objects.requireNonNull;

import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.schema.IndexedField;
import io.kvorum.records.internal.schema.Shape;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Copies the computed value of one indexed field into a stored row, and nothing beside it. It fills
 * a gap: a value that is absent, null or the default, or an empty collection. It replaces a text
 * that differs only in letter case or outer spaces, and any text under a unique index. Every other
 * value stays.
 */
final class IndexedValueEdit {

  private final IndexedField field;
  private final boolean isUnique;
  private boolean hasFilledGap;

  IndexedValueEdit(IndexedField field, boolean isUnique) {
    this.field = field;
    this.isUnique = isUnique;
  }

  /** Returns the edited row. Changes none of its arguments. */
  Object apply(Shape row, Object stored, Object computed) {
    return requireNonNull(edit(row, 0, stored, computed, false));
  }

  boolean hasFilledGap() {
    return hasFilledGap;
  }

  /**
   * @param depth the steps of the field's path that lead to these values
   * @param isInDefault whether a record or collection around the stored value is a default
   */
  private @Nullable Object edit(
      Shape shape,
      int depth,
      @Nullable Object stored,
      @Nullable Object computed,
      boolean isInDefault) {
    if (Objects.equals(stored, computed)) {
      return stored;
    } else if (stored == null) {
      return filled(computed);
    }
    boolean isDefault = isInDefault || stored.equals(shape.defaultValue);
    if (depth == field.path().size()) {
      if (computed != null && field.indexesAlike(shape, stored, computed)) {
        return stored;
      }
      return isDefault ? filled(computed) : mayReplace(shape, stored, computed) ? computed : stored;
    }
    String step = field.path().get(depth);
    if (step.equals(Shape.ELEMENTS)) {
      return isDefault || Json.array(stored).isEmpty()
          ? filled(computed)
          : computed == null
              ? stored
              : editElements(shape, depth + 1, Json.array(stored), Json.array(computed));
    } else if (computed == null) {
      return isDefault ? filled(null) : stored;
    }
    Object before = shape.valueOf(step, Json.object(stored));
    Object after =
        edit(shape.field(step), depth + 1, before, Json.object(computed).get(step), isDefault);
    if (Objects.equals(before, after)) {
      return stored;
    }
    Map<String, Object> record = new LinkedHashMap<>(Json.object(stored));
    record.put(step, after);
    return record;
  }

  private @Nullable Object filled(@Nullable Object computed) {
    hasFilledGap = true;
    return computed;
  }

  private boolean mayReplace(Shape shape, Object stored, @Nullable Object computed) {
    return "String".equals(shape.type) && (isUnique || folded(stored).equals(folded(computed)));
  }

  /*
   * A constructor may sort or shorten a collection, and the stored elements keep their order and
   * number. So an element's counterpart is the one with a like value. The others pair up in their
   * order, if both sides have equally many.
   */
  private Object editElements(Shape collection, int depth, List<?> stored, List<?> computed) {
    Shape element = requireNonNull(collection.element);
    Map<@Nullable Object, @Nullable Object> byValue = new HashMap<>();
    computed.forEach(
        each -> byValue.putIfAbsent(folded(field.valueInElement(element, each)), each));
    computed.forEach(each -> byValue.put(field.valueInElement(element, each), each));
    Set<Object> storedValues = new HashSet<>();
    List<@Nullable Object> edited = new ArrayList<>(stored);
    List<Integer> unpaired = new ArrayList<>();
    for (int i = 0; i < stored.size(); i++) {
      Object value = field.valueInElement(element, stored.get(i));
      storedValues.add(folded(value));
      Object like = byValue.getOrDefault(value, byValue.get(folded(value)));
      if (like == null) {
        unpaired.add(i);
      } else {
        edited.set(i, edit(element, depth, stored.get(i), like, false));
      }
    }
    List<?> others =
        computed.stream()
            .filter(each -> !storedValues.contains(folded(field.valueInElement(element, each))))
            .toList();
    for (int i = 0; others.size() == unpaired.size() && i < others.size(); i++) {
      int at = unpaired.get(i);
      edited.set(at, edit(element, depth, stored.get(at), others.get(i), false));
    }
    return "Set".equals(collection.type) && !edited.equals(stored)
        ? edited.stream()
            .distinct()
            .sorted(Comparator.nullsFirst(Comparator.comparing(Object::toString)))
            .toList()
        : edited;
  }

  /** A key that is equal for texts that differ only in letter case or outer spaces. */
  private static Folded folded(@Nullable Object value) {
    return new Folded(
        value instanceof String text
            ? text.trim().strip().toUpperCase(Locale.ROOT).toLowerCase(Locale.ROOT)
            : value);
  }

  private record Folded(@Nullable Object value) {}
}
