// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.records.internal.Json;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Converts between a Java type of this version of the application and JSON trees. Immutable. */
sealed interface Binding {

  /** The tree of a value. It has only the fields that this version knows. */
  @Nullable Object encode(@Nullable Object value);

  @Nullable Object decode(@Nullable Object node);

  /** The binding of the value inside an {@code Optional}; otherwise this binding. */
  default Binding unwrapped() {
    return this;
  }

  record OfScalar(Scalar<?> scalar) implements Binding {
    @Override
    public @Nullable Object encode(@Nullable Object value) {
      return value == null ? null : scalar.toJson(value);
    }

    @Override
    public @Nullable Object decode(@Nullable Object node) {
      return node == null && !scalar.isPrimitive() ? null : scalar.fromJson(node);
    }

    /** Encodes an untyped argument. An {@code int} literal will do for any type of number. */
    @Nullable Object encodeArgument(@Nullable Object value) {
      Object plain = value instanceof Optional<?> optional ? optional.orElse(null) : value;
      return encode(plain instanceof Integer ? decode(new Json.Numeral(plain.toString())) : plain);
    }
  }

  record OfOptional(Binding unwrapped) implements Binding {
    @Override
    public @Nullable Object encode(@Nullable Object value) {
      return unwrapped.encode(value instanceof Optional<?> present ? present.orElse(null) : value);
    }

    @Override
    public Object decode(@Nullable Object node) {
      return Optional.ofNullable(unwrapped.decode(node));
    }
  }

  record OfCollection(Binding element, boolean isSet) implements Binding {
    @Override
    public @Nullable Object encode(@Nullable Object value) {
      if (value == null) {
        return null;
      }
      List<Object> array = new ArrayList<>();
      ((Collection<?>) value).forEach(each -> array.add(element.encode(each)));
      if (isSet) { // equal sets must have equal trees
        array.sort(Comparator.nullsFirst(Comparator.comparing(Object::toString)));
      }
      return array;
    }

    @Override
    public @Nullable Object decode(@Nullable Object node) {
      if (node == null) {
        return null;
      }
      List<Object> list = Json.array(node).stream().map(element::decode).toList();
      return isSet ? Collections.unmodifiableSet(new LinkedHashSet<>(list)) : list;
    }
  }

  record OfMap(Scalar<?> keys, Binding element) implements Binding {
    @Override
    public @Nullable Object encode(@Nullable Object value) {
      if (value == null) {
        return null;
      }
      Map<String, Object> object = new LinkedHashMap<>();
      for (Map.Entry<?, ?> entry : ((Map<?, ?>) value).entrySet()) {
        Object key = Arguments.notNull(entry.getKey(), "the key of a map");
        object.put(keys.print(key), element.encode(entry.getValue()));
      }
      return object;
    }

    @Override
    public @Nullable Object decode(@Nullable Object node) {
      if (node == null) {
        return null;
      }
      Map<Object, Object> map = new LinkedHashMap<>();
      Json.object(node)
          .forEach((key, each) -> map.put(keys.parser().apply(key), element.decode(each)));
      return Collections.unmodifiableMap(map);
    }
  }

  /**
   * A record class at one place in a row.
   *
   * @param path the names of the enclosing fields, each followed by a dot
   * @param removed the stored names of the fields that this version has declared as removed
   */
  record OfRecord(
      Constructor<?> constructor, List<Field> fields, Shape shape, String path, Set<String> removed)
      implements Binding {

    @Override
    public @Nullable Object encode(@Nullable Object value) {
      if (value == null) {
        return null;
      }
      Map<String, Object> object = new LinkedHashMap<>();
      for (Field field : fields) {
        object.put(field.storedName(), field.binding().encode(field.of(value)));
      }
      return object;
    }

    @Override
    public @Nullable Object decode(@Nullable Object node) {
      if (node == null) {
        return null;
      }
      Map<String, Object> object = Json.object(node);
      @Nullable Object[] values = new Object[fields.size()];
      for (int i = 0; i < values.length; i++) {
        Field field = fields.get(i);
        try {
          values[i] = field.binding().decode(shape.valueOf(field.storedName(), object));
        } catch (RuntimeException e) {
          throw new IllegalArgumentException("field " + field.name() + ": " + e.getMessage(), e);
        }
      }
      try {
        return constructor.newInstance(values);
      } catch (ReflectiveOperationException e) {
        throw unchecked(e);
      }
    }

    Field field(String name) {
      for (Field field : fields) {
        if (field.name().equals(name)) {
          return field;
        }
      }
      throw new InvalidArgumentException(constructor.getName() + " has no field " + name);
    }
  }

  /** A component of a record. */
  record Field(Method accessor, String storedName, Binding binding) {
    String name() {
      return accessor.getName();
    }

    @Nullable Object of(Object record) {
      try {
        return accessor.invoke(record);
      } catch (ReflectiveOperationException e) {
        throw unchecked(e);
      }
    }
  }

  private static RuntimeException unchecked(ReflectiveOperationException e) {
    return e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
  }
}
