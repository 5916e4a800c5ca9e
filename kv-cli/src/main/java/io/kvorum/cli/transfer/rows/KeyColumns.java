// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static java.util.Objects.requireNonNull;

import io.kvorum.cli.transfer.format.Column;
import io.kvorum.records.internal.Description;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The columns of a primary key. A database knows the parts of a composite key by their short names,
 * such as {@code number} for {@code id.number}. A field of the row wins over a short name.
 */
final class KeyColumns {

  private static final Set<String> PRIMITIVE =
      Set.of("boolean", "byte", "short", "int", "long", "float", "double");

  private final Description table;
  private final Column key;

  /** Empty for a simple key. */
  private final List<Column> parts;

  /** The names of the columns that are too long for PostgreSQL. */
  private final List<String> longNames;

  KeyColumns(Description table) {
    this.table = table;
    key = requireNonNull(Column.named(requireNonNull(table.keyField()), table));
    parts =
        key.field().fields().stream().map(part -> new Column(List.of(key.field(), part))).toList();
    longNames =
        flatRow().stream()
            .map(this::nameOf)
            .filter(
                name -> !PostgresNames.cut(PostgresNames.of(name)).equals(PostgresNames.of(name)))
            .toList();
  }

  boolean isComposite() {
    return !parts.isEmpty();
  }

  /** Whether a column holds the key or a part of it. */
  boolean contains(Column column) {
    return key.overlaps(column);
  }

  /** The fields of a row, with the parts of a composite key in its place. */
  private List<Column> flatRow() {
    return table.fields().stream()
        .map(field -> new Column(List.of(field)))
        .flatMap(column -> (isComposite() && column.equals(key) ? parts : List.of(column)).stream())
        .toList();
  }

  /** The columns of a copy in PostgreSQL, with their names there. It has no removed field. */
  SequencedMap<Column, String> inPostgres() {
    List<Column> all = flatRow();
    List<String> spelled = PostgresNames.of(all.stream().map(this::nameOf).toList());
    List<Column> kept = all.stream().filter(column -> !column.field().isRemoved()).toList();
    List<String> names =
        PostgresNames.cut(
            "fields of " + table,
            kept,
            kept.stream().map(column -> spelled.get(all.indexOf(column))).toList());
    SequencedMap<Column, String> columns = new LinkedHashMap<>();
    kept.forEach(column -> columns.put(column, names.get(columns.size())));
    return columns;
  }

  /** A header with the whole name in place of each that PostgreSQL has cut. */
  List<String> uncut(List<String> header) {
    return header.stream().map(this::uncut).toList();
  }

  private String uncut(String name) {
    List<String> whole =
        longNames.stream()
            .filter(own ->
                PostgresNames.cut(own).equalsIgnoreCase(name)
                    || PostgresNames.cut(PostgresNames.of(own)).equals(name))
            .toList();
    return whole.size() == 1 && Column.named(name, table) == null ? whole.getFirst() : name;
  }

  private String nameOf(Column column) {
    String name = column.field().name();
    return Column.named(name, table) == null ? name : column.toString();
  }

  /**
   * The parts that a header gives by their short names; none unless they complete the key.
   *
   * @param ignoresUnknown whether short names are skipped if the other columns make a valid key
   */
  Map<String, Column> byShortName(List<String> header, boolean ignoresUnknown) {
    List<Column> named =
        header.stream().map(name -> Column.named(name, table)).filter(Objects::nonNull).toList();
    List<Column> open =
        parts.stream().filter(part -> named.stream().noneMatch(part::overlaps)).toList();
    if (ignoresUnknown
        && open.size() < parts.size()
        && open.stream().noneMatch(part -> PRIMITIVE.contains(part.field().type()))) {
      return Map.of();
    }
    Map<String, Column> found = new HashMap<>();
    for (String name : header) {
      Column part =
          parts.stream()
              .filter(each -> PostgresNames.of(nameOf(each)).equals(name))
              .findFirst()
              .orElse(Column.named(key + "." + name, table));
      if (part != null && open.contains(part) && Column.named(name, table) == null) {
        found.put(name, part);
      }
    }
    return found.values().containsAll(open) ? found : Map.of();
  }

  /** The full names of the parts, for a message. */
  String partNames() {
    return parts.stream().map(Column::toString).collect(Collectors.joining(", "));
  }
}
