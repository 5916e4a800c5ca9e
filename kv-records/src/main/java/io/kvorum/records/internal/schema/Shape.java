// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.schema;

import static java.util.Objects.requireNonNull;

import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.Json;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The stored description of a row, a field or the elements of a collection: the union of what all
 * versions of the application have declared. A shape changes only before it is shared between
 * threads.
 */
public final class Shape {

  /** In a path, the step from a list or set to its elements. */
  public static final String ELEMENTS = "[]";

  /** The type of a sealed interface. Its cases are fields, of which a value has exactly one. */
  public static final String SEALED = "sealed";

  /** The name of the type; null until a version declares it. */
  public @Nullable String type;

  /** For a record, its fields by their names in the stored rows. */
  public final Map<String, Shape> fields = new LinkedHashMap<>();

  /** For a field, the other names that it has had in Java. */
  public final Set<String> aliases = new LinkedHashSet<>();

  /** The constants of all versions for an enum or a map with enum keys; or the sealed cases. */
  public final Set<String> constants = new LinkedHashSet<>();

  public @Nullable Shape element;
  public boolean hasDefault;
  public @Nullable Object defaultValue;

  /** Whether a version has declared this field as removed, and none has taken it up again. */
  public boolean isRemoved;

  public static Shape fromJson(@Nullable Object node) {
    Map<String, Object> json = Json.object(node);
    Shape shape = new Shape();
    shape.type = json.get("type") == null ? null : Json.string(json.get("type"));
    shape.element = json.containsKey("of") ? fromJson(json.get("of")) : null;
    shape.hasDefault = json.containsKey("default");
    shape.defaultValue = json.get("default");
    shape.isRemoved = json.containsKey("removed");
    shape.aliases.addAll(Json.strings(json.getOrDefault("aliases", List.of())));
    shape.constants.addAll(Json.strings(json.getOrDefault("constants", List.of())));
    Json.object(json.getOrDefault("fields", Map.of()))
        .forEach((name, field) -> shape.fields.put(name, fromJson(field)));
    return shape;
  }

  public Map<String, Object> toJson() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("type", type);
    if (element != null) {
      json.put("of", element.toJson());
    }
    if (hasDefault) {
      json.put("default", defaultValue);
    }
    if (isRemoved) {
      json.put("removed", true);
    }
    if (!aliases.isEmpty()) {
      json.put("aliases", List.copyOf(aliases));
    }
    if (!constants.isEmpty()) {
      json.put("constants", List.copyOf(constants));
    }
    if (!fields.isEmpty()) {
      Map<String, Object> all = new LinkedHashMap<>();
      fields.forEach((name, field) -> all.put(name, field.toJson()));
      json.put("fields", all);
    }
    return json;
  }

  public Shape field(String storedName) {
    return requireNonNull(fields.get(storedName), storedName);
  }

  public boolean isSealed() {
    return SEALED.equals(type);
  }

  /** The name of the one case that a value of a sealed type has. */
  public static String caseOf(Object value) {
    List<String> cases =
        Json.object(value).entrySet().stream()
            .filter(each -> each.getValue() != null)
            .map(Map.Entry::getKey)
            .toList();
    if (cases.size() != 1) {
      throw new IllegalArgumentException("expected one case of a sealed type, not " + cases.size());
    }
    return cases.getFirst();
  }

  /** The shape of the values in an index: a sealed type counts as the enum of its cases. */
  public Shape indexed() {
    if (!isSealed()) {
      return this;
    }
    Shape cases = new Shape();
    cases.type = Scalar.ENUM;
    cases.constants.addAll(constants);
    return cases;
  }

  /** Whether a stored value equals the default of this field. */
  public boolean isDefault(@Nullable Object value) {
    return Objects.equals(Floats.respelled(this, value), Floats.respelled(this, defaultValue));
  }

  /**
   * The fields at any depth that are marked as removed, although a version has them.
   *
   * @param declares by the path as in {@link MistakenField}
   */
  public Stream<Shape> removedButDeclared(List<String> path, Predicate<List<String>> declares) {
    Stream<Shape> inner =
        element != null
            ? element.removedButDeclared(below(path, ELEMENTS), declares)
            : fields.keySet().stream()
                .flatMap(name -> field(name).removedButDeclared(below(path, name), declares));
    return isRemoved && declares.test(path) ? Stream.concat(Stream.of(this), inner) : inner;
  }

  /** The shape one step of a path below this one; null if there is none. */
  public @Nullable Shape child(String step) {
    return step.equals(ELEMENTS) && keyType() == null ? element : fields.get(step);
  }

  /** The stored name of the field that has, or once had, this name in Java. */
  public Optional<String> storedName(String name) {
    for (Map.Entry<String, Shape> field : fields.entrySet()) {
      if (field.getKey().equals(name) || field.getValue().aliases.contains(name)) {
        return Optional.of(field.getKey());
      }
    }
    return Optional.empty();
  }

  /**
   * Whether a default, of this field or of a record around it, gives it a value other than null.
   */
  boolean defaultsToValue(List<String> path) {
    Shape field = child(path.get(0));
    if (field == null) {
      return false;
    }
    List<String> rest = path.subList(1, path.size());
    return hasValueAt(field.defaultValue, rest) || (!rest.isEmpty() && field.defaultsToValue(rest));
  }

  private static boolean hasValueAt(@Nullable Object node, List<String> path) {
    if (node == null || path.isEmpty()) {
      return node != null;
    }
    List<String> rest = path.subList(1, path.size());
    return node instanceof List<?> elements
        ? elements.stream().anyMatch(each -> hasValueAt(each, rest))
        : hasValueAt(Json.object(node).get(path.get(0)), rest);
  }

  /** Whether this field, or a record around it, has a default. */
  public boolean hasDefault(List<String> path) {
    Shape field = path.isEmpty() ? null : child(path.get(0));
    return field != null && (field.hasDefault || field.hasDefault(path.subList(1, path.size())));
  }

  /** The field at a path of stored names. */
  public Shape at(List<String> path) {
    Shape shape = this;
    for (String name : path) {
      shape = shape.child(name);
      if (shape == null) {
        throw new IllegalArgumentException("the schema has no field " + String.join(".", path));
      }
    }
    return shape;
  }

  /** The paths of all values within a nested record; for any other field, its own path. */
  List<List<String>> leaves(List<String> path) {
    List<String> names = at(path).typedFields();
    return names.isEmpty()
        ? List.of(path)
        : names.stream().flatMap(name -> leaves(below(path, name)).stream()).toList();
  }

  /** The stored names of the fields, except those that were only ever declared as removed. */
  public List<String> typedFields() {
    return fields.keySet().stream().filter(name -> field(name).type != null).toList();
  }

  /** The newest name in Java of a path of stored names. */
  public String newestName(List<String> path) {
    Shape field = at(path.subList(0, 1));
    String name = field.newestName(path.get(0));
    List<String> rest = path.subList(1, path.size());
    return rest.isEmpty()
        ? name
        : name + (rest.get(0).equals(ELEMENTS) ? "" : ".") + field.newestName(rest);
  }

  /** The newest name in Java of this field. */
  public String newestName(String storedName) {
    String name = storedName;
    for (String alias : aliases) {
      name = alias;
    }
    return name;
  }

  public List<Description.Field> describeFields() {
    return element != null
        ? element.describeFields()
        : typedFields().stream().map(this::describe).toList();
  }

  private Description.Field describe(String storedName) {
    Shape field = field(storedName);
    String name = newestName(List.of(storedName));
    return new Description.Field(
        name,
        Stream.concat(Stream.of(storedName), field.aliases.stream())
            .filter(other -> !other.equals(name))
            .toList(),
        field.javaType(),
        field.describeFields(),
        List.copyOf(field.constants),
        field.element == null ? List.of() : field.element.innermostConstants(),
        field.hasDefault && !isSealed() ? Json.text(field.defaultValue) : null,
        field.isRemoved);
  }

  private List<String> innermostConstants() {
    return element == null ? List.copyOf(constants) : element.innermostConstants();
  }

  /** The type with that of its elements, such as {@code Map<String, Long>}. */
  public String javaType() {
    String own = String.valueOf(type);
    return element == null
        ? own
        : (keyType() == null ? own + "<" : "Map<" + keyType() + ", ") + element.javaType() + ">";
  }

  /** The type of a map's keys; null for other shapes. */
  public @Nullable String keyType() {
    return type != null && type.startsWith("Map<")
        ? type.substring("Map<".length(), type.length() - 1)
        : null;
  }

  /**
   * The path of a field that a newer shape has declared, or given a default, and this one has not.
   *
   * @param isWritten by the path as in {@link MistakenField}. A field that a correction of a rename
   *     has suspended or taken out counts only if this holds
   */
  Optional<String> lostSince(Shape newer, List<String> path, Predicate<List<String>> isWritten) {
    if (element != null && newer.element != null) {
      return element.lostSince(newer.element, below(path, ELEMENTS), isWritten);
    }
    for (String name : newer.typedFields()) {
      Shape own = fields.get(name);
      Shape other = newer.field(name);
      boolean isMistaken =
          own == null ? storedName(name).isPresent() : own.type == null && own.hasDefault;
      if (isMistaken && !isWritten.test(below(path, name))) {
        continue;
      }
      Optional<String> lost =
          own == null
                  || !Objects.equals(own.type, other.type)
                  || (other.hasDefault && !own.hasDefault)
              ? Optional.of(name)
              : own.lostSince(other, below(path, name), isWritten).map(inner -> name + "." + inner);
      if (lost.isPresent()) {
        return lost;
      }
    }
    return Optional.empty();
  }

  private static List<String> below(List<String> path, String step) {
    return Stream.concat(path.stream(), Stream.of(step)).toList();
  }

  /** Gives each field without a type the one that it has in an earlier copy of this shape. */
  void restoreTypes(Shape earlier) {
    type = type == null ? earlier.type : type;
    if (element != null && earlier.element != null) {
      element.restoreTypes(earlier.element);
    }
    fields.keySet().stream()
        .filter(earlier.fields::containsKey)
        .forEach(name -> field(name).restoreTypes(earlier.field(name)));
  }

  /** The path of a field that makes two shapes incompatible, by the rules of {@link Binder}. */
  Optional<String> mismatchWith(Shape other, String path) {
    if (hasDefault && other.hasDefault && !isDefault(other.defaultValue)) {
      return Optional.of(path);
    } else if (type == null || other.type == null) {
      return Optional.empty();
    } else if (!type.equals(other.type)) {
      return Optional.of(path);
    } else if (element != null) {
      return element.mismatchWith(requireNonNull(other.element), path);
    }
    String prefix = path.isEmpty() ? "" : path + ".";
    return Stream.concat(unmatchedFields(other), other.unmatchedFields(this))
        .map(prefix::concat)
        .findFirst()
        .or(() ->
            fields.keySet().stream()
                .filter(other.fields::containsKey)
                .flatMap(
                    name -> field(name).mismatchWith(other.field(name), prefix + name).stream())
                .findFirst());
  }

  /** The fields that the other record stores under another name, or lacks without a default. */
  private Stream<String> unmatchedFields(Shape other) {
    return fields.keySet().stream()
        .filter(name -> !other.storedName(name).map(name::equals).orElse(field(name).hasDefault));
  }

  /**
   * Adds the declarations of a compatible shape.
   *
   * @return whether a field has gained a default, which running instances do not know
   */
  boolean absorb(Shape other) {
    boolean hasGained = other.hasDefault && !hasDefault && type != null;
    type = type == null ? other.type : type;
    if (other.hasDefault) {
      hasDefault = true;
      defaultValue = other.defaultValue;
    }
    aliases.addAll(other.aliases);
    constants.addAll(other.constants);
    if (other.element != null) {
      element = element == null ? new Shape() : element;
      hasGained |= element.absorb(other.element);
    }
    for (String name : other.fields.keySet()) {
      hasGained |= fields.computeIfAbsent(name, any -> new Shape()).absorb(other.field(name));
    }
    return hasGained;
  }

  /** The value of a field in a stored record of this shape, or the field's default. */
  public @Nullable Object valueOf(String storedName, Map<String, Object> record) {
    Object value = record.get(storedName);
    if (value != null || record.containsKey(storedName)) {
      return value;
    }
    Shape field = field(storedName);
    if (!field.hasDefault) {
      throw new IllegalArgumentException(
          "cannot read the stored record: field " + storedName + " is missing and has no default");
    }
    return field.defaultValue;
  }
}
