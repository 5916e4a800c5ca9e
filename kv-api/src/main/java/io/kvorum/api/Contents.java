// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.lang.constant.Constable;
import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.Spliterator;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. Neither bytes nor equals alone show whether two values have the same
 * content. Bytes differ with a nonce or with the order of a set, and equals may compare an id only.
 * So the application's objects are compared field by field, and only the JDK's by equals.
 */

/**
 * Inspects the values of a map. Each method returns false if it cannot decide, as for a cycle or a
 * class in a closed module. The caller then relies on the encoded bytes.
 */
final class Contents {

  private static final int MAX_DEPTH = 32;

  private Contents() {}

  /** The value of a field whose declared type, {@code Set} or {@code Map}, promises no order. */
  private record Unordered(@Nullable Object container) {}

  /** Whether two values are equal both by {@code equals} and in all their fields. */
  static boolean areEqual(@Nullable Object one, @Nullable Object other) {
    return match(one, other) && Objects.deepEquals(one, other);
  }

  /**
   * As {@link #areEqual}, and each set or map that keeps an order has the same order in both,
   * except in a field that is declared as a plain {@code Set} or {@code Map}.
   */
  static boolean areEqualInOrder(@Nullable Object one, @Nullable Object other) {
    return match(one, other, true, 0) && Objects.deepEquals(one, other);
  }

  /** Whether two values are equal in all their fields. The order of a set or map is ignored. */
  static boolean match(@Nullable Object one, @Nullable Object other) {
    return match(one, other, false, 0);
  }

  private static boolean match(
      @Nullable Object one, @Nullable Object other, boolean inOrder, int depth) {
    if (one instanceof Unordered first && other instanceof Unordered second) {
      return matchParts(first.container(), second.container(), inOrder, depth);
    }
    return matchParts(one, other, inOrder, depth) && !(inOrder && isReordered(one, other));
  }

  /* For two values that match otherwise. */
  private static boolean isReordered(@Nullable Object one, @Nullable Object other) {
    if (one instanceof Map<?, ?> map && other instanceof Map<?, ?> second) {
      return isReordered(map.keySet(), second.keySet());
    }
    return one instanceof Set<?> set
        && other instanceof Set<?> second
        && set.spliterator().hasCharacteristics(Spliterator.ORDERED)
        && !Arrays.equals(set.toArray(), second.toArray());
  }

  @SuppressWarnings("ReferenceEquality")
  private static boolean matchParts(
      @Nullable Object one, @Nullable Object other, boolean inOrder, int depth) {
    if (one == other || one == null || other == null || depth > MAX_DEPTH) {
      return one == other;
    }
    if (isContainer(one) && !ownFieldsMatch(one, other, inOrder, depth + 1)) {
      return false;
    }
    if (one instanceof Map<?, ?> map && other instanceof Map<?, ?> second) {
      return matchParts(map.keySet(), second.keySet(), inOrder, depth + 1)
          && map.entrySet().stream()
              .allMatch(
                  entry -> match(entry.getValue(), second.get(entry.getKey()), inOrder, depth + 1));
    }
    if (one instanceof Set<?> set && other instanceof Set<?> second) {
      Map<Object, Object> twins = new HashMap<>();
      second.forEach(element -> twins.put(element, element));
      return set.equals(twins.keySet())
          && set.stream()
              .allMatch(element -> match(element, twins.get(element), inOrder, depth + 1));
    }
    if (one instanceof Collection<?> list && other instanceof Collection<?> second) {
      return matchPairwise(list, second, inOrder, depth + 1);
    }
    Collection<?> parts = partsOf(one);
    if (parts == null) {
      return isOfJdk(one.getClass()) && Objects.deepEquals(one, other);
    }
    return one.getClass() == other.getClass()
        && matchPairwise(parts, Objects.requireNonNull(partsOf(other)), inOrder, depth + 1);
  }

  private static boolean isContainer(Object value) {
    return value instanceof Map || value instanceof Collection || value instanceof Map.Entry;
  }

  /* A subclass of a container may have state besides its elements, which equals ignores. */
  private static boolean ownFieldsMatch(Object one, Object other, boolean inOrder, int depth) {
    List<?> fields = fieldsOf(one);
    List<?> others = fieldsOf(other);
    return fields != null && others != null && matchPairwise(fields, others, inOrder, depth);
  }

  private static boolean matchPairwise(
      Collection<?> one, Collection<?> other, boolean inOrder, int depth) {
    Iterator<?> others = other.iterator();
    for (Object element : one) {
      if (!others.hasNext() || !match(element, others.next(), inOrder, depth)) {
        return false;
      }
    }
    return !others.hasNext();
  }

  /** Whether a value is a number, text, enum constant, UUID or time, or a record of such values. */
  static boolean isImmutable(Object value) {
    return isImmutable(value, 0);
  }

  private static boolean isImmutable(@Nullable Object value, int depth) {
    if (value instanceof Record && depth <= MAX_DEPTH) {
      Collection<?> parts = partsOf(value);
      return parts != null && parts.stream().allMatch(part -> isImmutable(part, depth + 1));
    }
    return value == null
        || value instanceof Constable
        || value instanceof BigDecimal
        || value instanceof BigInteger
        || value instanceof UUID
        || value.getClass().getName().startsWith("java.time.");
  }

  /** The elements or fields of a value; null if its class does not reveal them. */
  private static @Nullable Collection<?> partsOf(Object value) {
    if (value instanceof Object[] array) {
      return Arrays.asList(array);
    }
    if (value instanceof Optional<?> optional) {
      return optional.stream().toList();
    }
    if (value instanceof Map.Entry<?, ?> entry) {
      return Arrays.asList(entry.getKey(), entry.getValue());
    }
    return isOfJdk(value.getClass()) ? null : fieldsOf(value);
  }

  private static @Nullable List<?> fieldsOf(Object value) {
    List<@Nullable Object> fields = new ArrayList<>();
    try {
      for (Class<?> type = value.getClass(); type != null; type = type.getSuperclass()) {
        if (isContainer(value) && isOfJdk(type)) {
          break; // its elements stand for these fields
        }
        for (Field field : type.getDeclaredFields()) {
          if (!Modifier.isStatic(field.getModifiers())) {
            field.setAccessible(true);
            boolean isUnordered = field.getType() == Set.class || field.getType() == Map.class;
            fields.add(isUnordered ? new Unordered(field.get(value)) : field.get(value));
          }
        }
      }
      return fields;
    } catch (IllegalAccessException | InaccessibleObjectException | NoClassDefFoundError e) {
      return null; // a closed module, or a field whose type is an absent optional dependency
    }
  }

  private static boolean isOfJdk(Class<?> type) {
    return type.getPackageName().startsWith("java.");
  }
}
