// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.Json;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The field that a column holds.
 *
 * @param path the records around the field, and then the field
 */
public record Column(List<Description.Field> path) {

  private static final Pattern GAP = Pattern.compile("[\\h\\v_-]+");
  private static final Set<String> WHOLE =
      Set.of("byte", "Byte", "short", "Short", "int", "Integer", "long", "Long", "BigInteger");
  private static final Set<String> FRACTIONAL =
      Set.of("float", "Float", "double", "Double", "BigDecimal");

  /** Finds a field such as {@code address.zipCode}, also by {@code Address.Zip code}. */
  public static @Nullable Column named(String name, Description table) {
    List<Description.Field> path = new ArrayList<>();
    List<Description.Field> fields = table.fields();
    for (String part : name.split("\\.", -1)) {
      List<Description.Field> found = select(fields, part::equals);
      if (found.isEmpty()) {
        found = select(fields, each -> plain(each).equalsIgnoreCase(plain(part)));
      }
      if (found.size() != 1) {
        return null;
      }
      Description.Field field = found.get(0);
      path.add(field);
      fields = field.type().equals("record") ? field.fields() : List.of();
    }
    return new Column(path);
  }

  private static List<Description.Field> select(
      List<Description.Field> fields, Predicate<String> test) {
    return fields.stream()
        .filter(field -> test.test(field.name()) || field.formerNames().stream().anyMatch(test))
        .toList();
  }

  private static String plain(String name) {
    return GAP.matcher(name).replaceAll("");
  }

  public Description.Field field() {
    return path.get(path.size() - 1);
  }

  public boolean isText() {
    return field().type().equals("String") || field().type().equals("URI");
  }

  /** Whether its cells are {@code TextCell}s. */
  public boolean isVerbatim() {
    return isText() || isBytes();
  }

  public boolean isBytes() {
    return field().type().equals("byte[]");
  }

  /** Whether it holds a list or a set. */
  public boolean isCollection() {
    return field().type().startsWith("List<") || field().type().startsWith("Set<");
  }

  /** The type of the innermost elements of its lists and sets; without those, its own type. */
  public String elementType() {
    String type = field().type();
    while (type.startsWith("List<") || type.startsWith("Set<")) {
      type = type.substring(type.indexOf('<') + 1, type.length() - 1);
    }
    return type;
  }

  public boolean isWhole() {
    return WHOLE.contains(field().type());
  }

  public boolean isFractional() {
    return FRACTIONAL.contains(field().type());
  }

  /** Whether it holds a time without a zone, which a spreadsheet reads as a number. */
  public boolean isLocalTime() {
    return field().type().equals("LocalTime") || field().type().equals("LocalDateTime");
  }

  /** Whether a spreadsheet can make another valid value of one of its values. */
  public boolean isRetypable() {
    return isVerbatim() || isWhole() || isFractional() || isLocalTime();
  }

  /** Whether both hold the same field, or one holds a record around the other. */
  public boolean overlaps(Column other) {
    int common = Math.min(path.size(), other.path.size());
    return path.subList(0, common).equals(other.path.subList(0, common));
  }

  public @Nullable Object get(Map<String, Object> row) {
    Object node = row;
    for (Description.Field field : path) {
      node = node == null ? null : Json.object(node).get(field.name());
    }
    return node;
  }

  public void set(Map<String, Object> row, @Nullable Object value) {
    Map<String, Object> record = row;
    for (int outer = 0; outer < path.size() - 1; outer++) {
      record =
          Json.object(record.computeIfAbsent(path.get(outer).name(), any -> new LinkedHashMap<>()));
    }
    record.put(field().name(), value);
  }

  @Override
  public String toString() {
    return path.stream().map(Description.Field::name).collect(Collectors.joining("."));
  }
}
