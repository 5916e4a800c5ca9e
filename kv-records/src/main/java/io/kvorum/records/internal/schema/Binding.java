// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.schema;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.records.internal.FieldValues;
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
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/** Converts between a Java type of this version of the application and JSON trees. Immutable. */
public sealed interface Binding {

  /** See {@link #read}. */
  Object MISMATCH = new Object();

  /** The tree of a value. It has only the fields that this version knows. */
  @Nullable Object encode(@Nullable Object value);

  @Nullable Object decode(@Nullable Object node);

  /**
   * Parses the value at the current token. Returns {@link #MISMATCH} unless each record in it has
   * exactly the fields of this version, in their order.
   */
  default @Nullable Object read(JsonParser in) {
    return Json.read(in);
  }

  /** Whether this version knows all fields of a shape, at any depth. */
  default boolean covers(Shape shape) {
    return true;
  }

  /** Whether this version has the field at a path as in {@link MistakenField}. */
  default boolean declares(List<String> path) {
    if (path.isEmpty()) {
      return true;
    }
    List<String> rest = path.subList(1, path.size());
    return switch (unwrapped()) {
      case OfRecord record ->
          record.fields().stream()
              .anyMatch(
                  each -> each.storedName().equals(path.get(0)) && each.binding().declares(rest));
      case OfSealed sealed ->
          sealed.cases().containsKey(path.get(0)) && sealed.named(path.get(0)).declares(rest);
      case OfCollection list -> list.element().declares(rest);
      case OfMap map -> map.element().declares(rest);
      case OfScalar _, OfOptional _ -> false;
    };
  }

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

    @Override
    public @Nullable Object read(JsonParser in) {
      return unwrapped.read(in);
    }

    @Override
    public boolean covers(Shape shape) {
      return unwrapped.covers(shape);
    }
  }

  record OfCollection(Binding element, boolean isSet) implements Binding {
    /** Equal sets must have equal trees. */
    public static final Comparator<@Nullable Object> SET_ORDER =
        Comparator.nullsFirst(Comparator.comparing(Object::toString));

    @Override
    public @Nullable Object encode(@Nullable Object value) {
      if (value == null) {
        return null;
      }
      List<Object> array = new ArrayList<>();
      ((Collection<?>) value).forEach(each -> array.add(element.encode(each)));
      if (isSet) {
        array.sort(SET_ORDER);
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

    @Override
    public @Nullable Object read(JsonParser in) {
      if (!in.isExpectedStartArrayToken()) {
        return nullOrMismatch(in);
      }
      List<Object> array = new ArrayList<>();
      while (in.nextToken() != JsonToken.END_ARRAY) {
        Object each = element.read(in);
        if (each == MISMATCH) {
          return MISMATCH;
        }
        array.add(each);
      }
      return array;
    }

    @Override
    public boolean covers(Shape shape) {
      return element.covers(requireNonNull(shape.element));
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
        Object key = Preconditions.notNull(entry.getKey(), "the key of a map");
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

    @Override
    public @Nullable Object read(JsonParser in) {
      if (!in.isExpectedStartObjectToken()) {
        return nullOrMismatch(in);
      }
      Map<String, Object> object = new LinkedHashMap<>();
      for (String key = in.nextName(); key != null; key = in.nextName()) {
        in.nextToken();
        Object each = element.read(in);
        if (each == MISMATCH) {
          return MISMATCH;
        }
        object.put(key, each);
      }
      return object;
    }

    @Override
    public boolean covers(Shape shape) {
      return element.covers(requireNonNull(shape.element));
    }
  }

  /**
   * A record class at one place in a row.
   *
   * @param path the names of the enclosing fields, each followed by a dot
   * @param removed the stored names of the fields that this version has declared as removed
   */
  record OfRecord(
      Constructor<?> constructor,
      List<Field> fields,
      Shape shape,
      String path,
      Set<String> removed,
      FieldValues.Names names)
      implements Binding {

    OfRecord(
        Constructor<?> constructor,
        List<Field> fields,
        Shape shape,
        String path,
        Set<String> removed) {
      this(
          constructor,
          fields,
          shape,
          path,
          removed,
          new FieldValues.Names(fields.stream().map(Field::storedName).toList()));
    }

    @Override
    public @Nullable Object encode(@Nullable Object value) {
      if (value == null) {
        return null;
      }
      @Nullable Object[] values = new Object[fields.size()];
      for (int i = 0; i < values.length; i++) {
        Field field = fields.get(i);
        values[i] = field.binding().encode(field.of(value));
      }
      return new FieldValues(names, values);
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

    @Override
    public @Nullable Object read(JsonParser in) {
      if (!in.isExpectedStartObjectToken()) {
        return nullOrMismatch(in);
      }
      @Nullable Object[] values = new Object[fields.size()];
      for (int i = 0; i < values.length; i++) {
        if (!names.isNext(in, i)) {
          return MISMATCH;
        }
        in.nextToken();
        values[i] = fields.get(i).binding().read(in);
        if (values[i] == MISMATCH) {
          return MISMATCH;
        }
      }
      return in.nextToken() == JsonToken.END_OBJECT ? new FieldValues(names, values) : MISMATCH;
    }

    @Override
    public boolean covers(Shape current) {
      for (Field field : fields) {
        if (!field.binding().covers(current.field(field.storedName()))) {
          return false;
        }
      }
      return current.fields.size() == fields.size();
    }

    public Field field(String name) {
      for (Field field : fields) {
        if (field.name().equals(name)) {
          return field;
        }
      }
      throw new InvalidArgumentException(constructor.getName() + " has no field " + name);
    }
  }

  /**
   * A sealed interface of records. The tree of a value has one field, which is named for its case.
   *
   * @param cases by the simple names of their classes
   */
  record OfSealed(Class<?> type, Map<String, OfRecord> cases) implements Binding {
    @Override
    public @Nullable Object encode(@Nullable Object value) {
      if (value == null) {
        return null;
      }
      String name = type.cast(value).getClass().getSimpleName();
      return Map.of(name, requireNonNull(named(name).encode(value)));
    }

    @Override
    public @Nullable Object decode(@Nullable Object node) {
      if (node == null) {
        return null;
      }
      String name = Shape.caseOf(node);
      return named(name).decode(Json.object(node).get(name));
    }

    @Override
    public @Nullable Object read(JsonParser in) {
      if (!in.isExpectedStartObjectToken()) {
        return nullOrMismatch(in);
      }
      String name = in.nextName();
      if (name == null || !cases.containsKey(name)) {
        return MISMATCH;
      }
      in.nextToken();
      return named(name).read(in) instanceof FieldValues value
              && in.nextToken() == JsonToken.END_OBJECT
          ? Map.of(name, value)
          : MISMATCH;
    }

    @Override
    public boolean covers(Shape shape) {
      return cases.keySet().stream().allMatch(name -> named(name).covers(shape.field(name)));
    }

    OfRecord named(String name) {
      OfRecord found = cases.get(name);
      if (found == null) {
        throw new InvalidArgumentException(type.getSimpleName() + " has no case " + name);
      }
      return found;
    }

    /** The binding of the classes by which an index selects the cases. */
    OfScalar ofCases() {
      List<Class<?>> classes = new ArrayList<>();
      cases.values().forEach(each -> classes.add(each.constructor().getDeclaringClass()));
      return new OfScalar(Scalar.ofCases(type, classes));
    }
  }

  /** A component of a record. */
  record Field(Method accessor, String storedName, Binding binding) {
    public String name() {
      return accessor.getName();
    }

    public @Nullable Object of(Object record) {
      try {
        return accessor.invoke(record);
      } catch (ReflectiveOperationException e) {
        throw unchecked(e);
      }
    }
  }

  private static @Nullable Object nullOrMismatch(JsonParser in) {
    return in.hasToken(JsonToken.VALUE_NULL) ? null : MISMATCH;
  }

  private static RuntimeException unchecked(ReflectiveOperationException e) {
    return e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
  }
}
