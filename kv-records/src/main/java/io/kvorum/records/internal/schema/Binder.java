// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.schema;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.records.SchemaException;
import java.lang.reflect.Constructor;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Fits a record class and its declared changes to a stored {@link Shape}, and extends the shape.
 *
 * <p>Versions have no numbers and no order, so a rollback is an ordinary open. Two rules make all
 * versions compatible: the type and the default of a field never change, and a field that any
 * version lacks has a default.
 */
public final class Binder {

  private final String name;
  private final Class<?> rowType;

  // By the path of the field.
  private final Map<String, Object> added = new LinkedHashMap<>();
  private final Map<String, Object> removed = new LinkedHashMap<>();
  private final Map<String, List<String>> formerNames = new LinkedHashMap<>();

  // The state of one call of bind.
  private final Set<String> unusedPaths = new TreeSet<>();
  private final Set<Class<?>> enclosing = new HashSet<>();
  private final List<String> storedPath = new ArrayList<>();
  private @Nullable Consumer<MistakenField> onMistake;

  public Binder(String name, Class<?> rowType) {
    if (!Preconditions.notNull(rowType, "type").isRecord() && !isSealed(rowType)) {
      throw new InvalidArgumentException(
          rowType.getName() + " is not a record, nor a sealed interface of records");
    }
    this.name = name;
    this.rowType = rowType;
  }

  /** The same declarations, for another thread. */
  public Binder copy() {
    Binder copy = new Binder(name, rowType);
    copy.added.putAll(added);
    copy.removed.putAll(removed);
    formerNames.forEach((field, names) -> copy.formerNames.put(field, new ArrayList<>(names)));
    return copy;
  }

  public void added(String field, @Nullable Object defaultValue) {
    added.put(Preconditions.notNull(field, "field"), defaultValue);
  }

  public void removed(String field, @Nullable Object defaultValue) {
    removed.put(Preconditions.notNull(field, "field"), defaultValue);
  }

  public void renamed(String from, String to) {
    String parent = parent(Preconditions.notNull(to, "to"));
    if (!parent(Preconditions.notNull(from, "from")).equals(parent)) {
      throw new InvalidArgumentException(
          "cannot rename " + from + " to " + to + ": the fields are not in the same record");
    }
    formerNames.computeIfAbsent(to, any -> new ArrayList<>()).add(from.substring(parent.length()));
  }

  public Binding bind(Shape shape) {
    return bind(shape, null);
  }

  /**
   * Binds the record, and takes each mistaken field out of the shape.
   *
   * @param onMistake is told of such a field beforehand; null to refuse it
   */
  public Binding bind(Shape shape, @Nullable Consumer<MistakenField> onMistake) {
    this.onMistake = onMistake;
    enclosing.clear();
    storedPath.clear();
    Stream.of(added, removed, formerNames).forEach(paths -> unusedPaths.addAll(paths.keySet()));
    Binding binding = bind(rowType, shape, "");
    if (!unusedPaths.isEmpty()) {
      throw new InvalidArgumentException(
          rowType.getName() + " has no field " + String.join(", ", unusedPaths));
    }
    return binding;
  }

  private Binding bindBelow(String step, Type type, Shape shape, String path) {
    storedPath.add(step);
    Binding binding = bind(type, shape, path);
    storedPath.remove(storedPath.size() - 1);
    return binding;
  }

  private Binding bind(Type type, Shape shape, String path) {
    Scalar<?> scalar = scalar(type);
    if (scalar != null) {
      declare(shape, scalar.name(), path);
      declareConstants(shape, scalar, path);
      return new Binding.OfScalar(scalar);
    } else if (type instanceof Class<?> plain && plain.isRecord()) {
      return bindRecord(plain, shape, path);
    } else if (type instanceof Class<?> plain && isSealed(plain)) {
      return bindSealed(plain, shape, path);
    } else if (type instanceof ParameterizedType generic) {
      Type raw = generic.getRawType();
      Type first = generic.getActualTypeArguments()[0];
      Scalar<?> key = first == byte[].class ? null : scalar(first);
      if (raw == Optional.class) {
        Binding inner = bind(first, shape, path);
        if (!(inner instanceof Binding.OfOptional)) {
          return new Binding.OfOptional(inner);
        }
      } else if (raw == List.class || (raw == Set.class && key != null)) {
        declare(shape, raw == List.class ? "List" : "Set", path);
        return new Binding.OfCollection(bindElement(first, shape, path), raw == Set.class);
      } else if (raw == Map.class && key != null) {
        declare(shape, "Map<" + key.name() + ">", path);
        declareConstants(shape, key, path);
        return new Binding.OfMap(
            key, bindElement(generic.getActualTypeArguments()[1], shape, path));
      }
    }
    throw new InvalidArgumentException(
        "field "
            + path
            + " has the unsupported type "
            + type.getTypeName()
            + "; use String, boolean, numbers, UUID, URI, Currency, byte[], enums, java.time, records,"
            + " sealed interfaces of records, Optional, List, or a Set or Map with scalar keys");
  }

  private Binding bindElement(Type type, Shape collection, String path) {
    if (collection.element == null) {
      collection.element = new Shape();
    }
    return bindBelow(Shape.ELEMENTS, type, collection.element, path);
  }

  private Binding bindSealed(Class<?> type, Shape shape, String path) {
    declare(shape, Shape.SEALED, path);
    Map<String, Binding.OfRecord> cases = new LinkedHashMap<>();
    for (Class<?> each : casesOf(type).distinct().toList()) {
      String simpleName = each.getSimpleName();
      if (!each.isRecord() || cases.containsKey(simpleName)) {
        throw new InvalidArgumentException(
            "the cases of "
                + type.getName()
                + " must be records with different simple names, unlike "
                + each.getName());
      }
      Shape inner = shape.fields.computeIfAbsent(simpleName, any -> new Shape());
      inner.hasDefault = true; // null, in the values of the other cases
      String below = path.isEmpty() ? simpleName : path + "." + simpleName;
      cases.put(simpleName, (Binding.OfRecord) bindBelow(simpleName, each, inner, below));
    }
    declareNames(shape, List.copyOf(cases.keySet()), "sealed interface", type, "case", path);
    return new Binding.OfSealed(type, cases);
  }

  private static Stream<Class<?>> casesOf(Class<?> type) {
    return isSealed(type)
        ? Stream.of(type.getPermittedSubclasses()).flatMap(Binder::casesOf)
        : Stream.of(type);
  }

  private static boolean isSealed(Class<?> type) {
    return type.isInterface() && type.isSealed();
  }

  private Binding.OfRecord bindRecord(Class<?> type, Shape shape, String path) {
    if (!enclosing.add(type)) {
      throw new InvalidArgumentException(
          "field "
              + path
              + " makes "
              + type.getName()
              + " recursive; recursive records are not supported");
    }
    boolean existed = shape.type != null;
    declare(shape, "record", path);
    String prefix = path.isEmpty() ? "" : path + ".";
    Constructor<?> constructor = constructor(type);
    List<String> before = shape.typedFields();
    Set<String> known = Set.copyOf(shape.fields.keySet());
    Map<String, Binding.Field> fields = new LinkedHashMap<>();
    for (RecordComponent component : type.getRecordComponents()) {
      Binding.Field field = bindField(component, shape, prefix + component.getName(), existed);
      Binding.Field twin = fields.put(field.storedName(), field);
      if (twin != null) {
        throw refusal(
            prefix + field.name(),
            "refers to the same stored field as " + twin.name() + "; a name cannot be reused");
      }
    }
    Set<String> gone = new HashSet<>();
    for (String field : removed.keySet()) {
      if (parent(field).equals(prefix)) {
        gone.add(remove(shape, field, fields.keySet()));
      }
    }
    shape.fields.forEach((stored, field) -> {
      if (!fields.containsKey(stored) && !field.hasDefault) {
        throw refusal(
            prefix + stored,
            "is missing in " + type.getSimpleName() + "; declare it as removed or renamed");
      }
    });
    List<String> undeclared =
        before.stream()
            .filter(old -> shape.fields.containsKey(old) && !fields.containsKey(old))
            .filter(old -> !shape.field(old).isRemoved)
            .toList();
    List<Binding.Field> come =
        fields.values().stream().filter(field -> !known.contains(field.storedName())).toList();
    if (!undeclared.isEmpty() && !come.isEmpty()) {
      throw undeclaredChange(shape, prefix, undeclared, come);
    }
    enclosing.remove(type);
    return new Binding.OfRecord(constructor, List.copyOf(fields.values()), shape, prefix, gone);
  }

  private Binding.Field bindField(
      RecordComponent component, Shape record, String path, boolean recordExisted) {
    Method accessor = component.getAccessor();
    if (accessor == null) {
      throw new InvalidArgumentException(
          "field "
              + path
              + " of "
              + component.getDeclaringRecord().getName()
              + " has no accessor; in Kotlin, declare it as a public val");
    }
    unusedPaths.remove(path);
    List<String> names = new ArrayList<>(formerNames.getOrDefault(path, List.of()));
    names.add(component.getName());
    List<String> found =
        names.stream().flatMap(each -> record.storedName(each).stream()).distinct().toList();
    if (found.size() > 1) {
      found = List.of(mergeMistaken(record, found, component.getName(), path));
    }
    String stored = found.isEmpty() ? names.get(0) : found.get(0);
    Shape shape = record.fields.computeIfAbsent(stored, any -> new Shape());
    shape.aliases.addAll(names);
    shape.aliases.remove(stored);
    boolean hasUntypedDefault = shape.type == null && shape.hasDefault;
    Binding binding = bindBelow(stored, component.getGenericType(), shape, path);
    if (hasUntypedDefault) {
      try {
        var _ = binding.decode(shape.defaultValue);
      } catch (RuntimeException e) {
        throw refusal(
            path,
            "cannot be added back with a new type: the schema still has its old default "
                + quoted(shape.defaultValue)
                + ", which is not of type "
                + shape.type
                + "; use the old type, or another name");
      }
    }
    boolean isOptional = binding instanceof Binding.OfOptional;
    if (added.containsKey(path)) {
      setDefault(shape, binding, added.get(path), path);
    } else if (recordExisted && found.isEmpty() && names.size() > 1) {
      throw refusal(
          path, "is declared as renamed from " + stored + ", but no such field is stored");
    } else if (recordExisted && found.isEmpty() && !isOptional) {
      throw refusal(path, "is new; declare it as added or renamed, or make it an Optional");
    } else if (found.isEmpty() && isOptional) {
      shape.hasDefault = true;
    }
    accessor.setAccessible(true);
    return new Binding.Field(accessor, stored, binding);
  }

  /** Makes the field with this name an alias of the other found one, which it returns. */
  private String mergeMistaken(Shape record, List<String> found, String simpleName, String path) {
    String mistaken = record.storedName(simpleName).orElse(null);
    if (onMistake == null
        || found.size() > 2
        || mistaken == null
        || !record.field(mistaken).hasDefault) {
      throw refusal(
          path,
          "cannot be renamed, because "
              + found
              + " are different stored fields; keep them as separate fields, or choose a name that"
              + " was never used");
    }
    String kept = found.get(1 - found.indexOf(mistaken));
    List<String> at = Stream.concat(storedPath.stream(), Stream.of(mistaken)).toList();
    String formerName = parent(path) + record.newestName(List.of(kept));
    onMistake.accept(new MistakenField(at, record.field(mistaken), path, formerName));
    record.field(kept).aliases.add(mistaken);
    record.field(kept).aliases.addAll(record.field(mistaken).aliases);
    record.fields.remove(mistaken);
    return kept;
  }

  /* The Java type of a removed field is gone, so its default is checked against the stored type. */
  private String remove(Shape record, String path, Set<String> present) {
    unusedPaths.remove(path);
    String simpleName = path.substring(parent(path).length());
    String stored = record.storedName(simpleName).orElse(simpleName);
    if (present.contains(stored)) {
      throw new InvalidArgumentException(
          "field " + path + " is declared as removed, but exists in the record class");
    }
    Shape shape = record.fields.computeIfAbsent(stored, any -> new Shape());
    shape.isRemoved = true;
    Object value = removed.get(path);
    value = value instanceof Optional<?> optional ? optional.orElse(null) : value;
    value = value instanceof Enum<?> constant ? constant.name() : value;
    String type = shape.type;
    Scalar<?> scalar =
        type != null ? Scalar.named(type) : value == null ? null : Scalar.ofValue(value);
    if (scalar != null) {
      setDefault(shape, new Binding.OfScalar(scalar), value, path);
      return stored;
    }
    Object empty = value instanceof Set<?> set ? List.copyOf(set) : value;
    boolean fits =
        empty == null
            || (empty.equals(List.of()) && (type == null || type.matches("List|Set")))
            || (empty.equals(Map.of()) && (type == null || type.startsWith("Map")));
    if (!fits) {
      throw new InvalidArgumentException(
          "the default of the removed field "
              + path
              + " must be null or an empty collection of its type");
    }
    if (!shape.hasDefault) { // a default from `added` may have a type that no longer exists
      shape.hasDefault = true;
      shape.defaultValue = empty;
    }
    return stored;
  }

  private void setDefault(Shape shape, Binding binding, @Nullable Object value, String path) {
    Object node;
    try {
      node =
          binding.unwrapped() instanceof Binding.OfScalar scalar
              ? scalar.encodeArgument(value)
              : binding.encode(value);
      var _ = binding.decode(node);
    } catch (ClassCastException | IllegalArgumentException e) {
      throw new InvalidArgumentException(
          "the default of field " + path + " is " + value + ", which is not of type " + shape.type);
    }
    if (!shape.hasDefault) {
      shape.hasDefault = true;
      shape.defaultValue = Rewrite.of(name, binding, shape, node, null);
    } else if (!Objects.equals(binding.encode(binding.decode(shape.defaultValue)), node)) {
      throw refusal(
          path,
          "has the default "
              + quoted(shape.defaultValue)
              + ", which must stay the same: a different default would change stored rows");
    }
  }

  private void declare(Shape shape, String type, String path) {
    if (shape.type != null && !shape.type.equals(type)) {
      throw refusal(
          path,
          "is stored as "
              + shape.type
              + " and cannot become "
              + type
              + "; add a field with a new name");
    }
    shape.type = type;
  }

  private void declareConstants(Shape shape, Scalar<?> scalar, String path) {
    if (scalar.type().isEnum()) {
      List<String> own =
          Arrays.stream(scalar.type().getEnumConstants()).map(scalar::print).toList();
      declareNames(shape, own, "enum", scalar.type(), "constant", path);
    }
  }

  /* A version with fewer constants may be an older one. A version with other constants is not. */
  private void declareNames(
      Shape shape, List<String> own, String kind, Class<?> type, String member, String path) {
    List<String> missing = shape.constants.stream().filter(each -> !own.contains(each)).toList();
    if (shape.constants.addAll(own) && !missing.isEmpty()) {
      throw refusal(
          path,
          String.format(
              Locale.ROOT,
              "may hold %s in stored rows, but the %s %s has no such %s; keep the old %4$ss when you add new ones",
              String.join(", ", missing),
              kind,
              type.getSimpleName(),
              member));
    }
  }

  /* Only a field of the same type can be renamed, so such a pair is the likelier mistake. */
  private SchemaException undeclaredChange(
      Shape record, String prefix, List<String> gone, List<Binding.Field> come) {
    for (Binding.Field field : come) {
      for (String old : gone) {
        if (record.field(old).javaType().equals(record.field(field.storedName()).javaType())) {
          return refusal(
              prefix + field.name(),
              String.format(
                  Locale.ROOT,
                  "is new, and the record lacks the stored field %1$s of the same type. To keep the stored values, declare renamed(\"%1$s\", \"%2$s\"); otherwise declare %1$s as removed",
                  prefix + record.newestName(List.of(old)),
                  prefix + field.name()));
        }
      }
    }
    String old = prefix + record.newestName(gone.subList(0, 1));
    return refusal(
        prefix + come.getFirst().name(),
        "is new, and the record lacks the stored field "
            + old
            + ". To keep the stored values in another type, use a migration; otherwise declare "
            + old
            + " as removed");
  }

  private SchemaException refusal(String path, String problem) {
    return new SchemaException(
        name, (path.isEmpty() ? "the payload" : "field " + path) + " " + problem);
  }

  private static Constructor<?> constructor(Class<?> type) {
    try {
      Constructor<?> constructor =
          type.getDeclaredConstructor(
              Arrays.stream(type.getRecordComponents())
                  .map(RecordComponent::getType)
                  .toArray(Class<?>[]::new));
      constructor.setAccessible(true);
      return constructor;
    } catch (InaccessibleObjectException | NoSuchMethodException e) {
      throw new InvalidArgumentException(
          type.getName() + " is not accessible; open its package to io.kvorum.records");
    }
  }

  private static @Nullable Scalar<?> scalar(Type type) {
    return type instanceof Class<?> plain ? Scalar.of(plain) : null;
  }

  private static String quoted(@Nullable Object node) {
    return node instanceof String ? "\"" + node + "\"" : String.valueOf(node);
  }

  private static String parent(String path) {
    return path.substring(0, path.lastIndexOf('.') + 1);
  }
}
