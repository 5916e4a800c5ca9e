// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.postgres;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Maps a record to a table, so that both systems store the same fields. Nested records are
 * flattened: {@code address.city} is the column {@code address_city}. The parts of the primary key
 * {@code id} have no prefix.
 */
final class SqlTable<R extends Record> {

  private static final String KEY = "id";
  private static final Map<Class<?>, String> TYPES =
      Map.of(
          int.class,
          "int",
          Integer.class,
          "int",
          long.class,
          "bigint",
          boolean.class,
          "boolean",
          String.class,
          "text",
          Instant.class,
          "timestamptz");

  private final String name;
  private final Map<Class<?>, Shape> shapes = new HashMap<>();
  private final Class<R> type;
  private final Map<String, Class<?>> columns = new LinkedHashMap<>();
  private final List<String> key = new ArrayList<>();
  private final String insert;

  private record Shape(Constructor<?> constructor, List<Method> accessors) {}

  SqlTable(String name, Class<R> type) {
    this.name = name;
    this.type = type;
    addColumns(type, "");
    insert =
        "INSERT INTO "
            + name
            + " VALUES ("
            + String.join(", ", Collections.nCopies(columns.size(), "?"))
            + ")";
  }

  private void addColumns(Class<?> record, String prefix) {
    List<Method> accessors =
        Stream.of(record.getRecordComponents()).map(RecordComponent::getAccessor).toList();
    shapes.put(record, new Shape(record.getConstructors()[0], accessors));
    for (Method accessor : accessors) {
      String column = prefix + accessor.getName();
      if (accessor.getReturnType().isRecord()) {
        addColumns(accessor.getReturnType(), column.equals(KEY) ? "" : column + "_");
      } else {
        columns.put(column, accessor.getReturnType());
      }
      if (column.equals(KEY)) { // the first component
        key.addAll(columns.keySet());
      }
    }
  }

  String name() {
    return name;
  }

  Class<R> type() {
    return type;
  }

  String createStatement() {
    String definitions =
        columns.entrySet().stream()
            .map(column -> column.getKey() + " " + TYPES.get(column.getValue()))
            .collect(joining(", "));
    return String.format(
        Locale.ROOT,
        "CREATE TABLE %s (%s, PRIMARY KEY (%s))",
        name,
        definitions,
        String.join(", ", key));
  }

  String insertStatement() {
    return insert;
  }

  /** Sets the parameters of {@link #insertStatement}. */
  void bind(PreparedStatement statement, Record row) throws SQLException {
    try {
      bind(statement, row, 1);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns the index of the next parameter. */
  private int bind(PreparedStatement statement, Record record, int first)
      throws SQLException, ReflectiveOperationException {
    int index = first;
    for (Method accessor : requireNonNull(shapes.get(record.getClass())).accessors()) {
      Object value = accessor.invoke(record);
      if (value instanceof Record nested) {
        index = bind(statement, nested, index);
      } else {
        statement.setObject(
            index++, value instanceof Instant time ? time.atOffset(ZoneOffset.UTC) : value);
      }
    }
    return index;
  }

  /** Reads the current row of a result that has all columns of this table. */
  R read(ResultSet result) throws SQLException {
    try {
      return type.cast(read(result, type, new AtomicInteger()));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  private Record read(ResultSet result, Class<?> record, AtomicInteger column)
      throws SQLException, ReflectiveOperationException {
    Shape shape = requireNonNull(shapes.get(record));
    Object[] values = new Object[shape.accessors().size()];
    for (int i = 0; i < values.length; i++) {
      Class<?> component = shape.accessors().get(i).getReturnType();
      Object value =
          component.isRecord()
              ? read(result, component, column)
              : result.getObject(column.incrementAndGet());
      values[i] = value instanceof Timestamp time ? time.toInstant() : value;
    }
    return (Record) shape.constructor().newInstance(values);
  }
}
