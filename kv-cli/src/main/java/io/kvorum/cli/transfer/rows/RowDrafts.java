// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.CodecException;
import io.kvorum.cli.transfer.format.Column;
import io.kvorum.cli.transfer.format.Notices;
import io.kvorum.cli.transfer.format.Reading;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.tools.FieldException;
import io.kvorum.records.internal.tools.Rows;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Checks rows of a file against the table's types, and against the rows that they replace. */
final class RowDrafts implements Closeable {

  /**
   * A row with valid fields.
   *
   * @param stored null for a new row
   * @param bytes about how long its stored and its new value are
   */
  record Draft(
      InputRow input, Rows.Row row, Rows.@Nullable Row stored, boolean isChange, int bytes) {}

  private final Rows table;
  private final int maxValueBytes;
  private final Notices notices;

  private final RetypedKeys retypedKeys;

  RowDrafts(Rows table, int maxValueBytes, Notices notices) throws IOException {
    this.table = table;
    retypedKeys = new RetypedKeys(table);
    this.maxValueBytes = maxValueBytes;
    this.notices = notices;
  }

  /** Takes valid rows. */
  interface Pages {
    void accept(List<Draft> valid) throws IOException;
  }

  /**
   * Passes the valid rows on, and notes the errors of the others in them. A short line may change a
   * long row, so the stored rows decide how long a page is.
   */
  void check(List<InputRow> rows, Pages pages) throws IOException {
    Map<InputRow, byte[]> keys = new LinkedHashMap<>();
    for (InputRow row : rows) {
      try {
        keys.put(row, table.keyOf(row.fields));
      } catch (FieldException e) {
        row.refuse(e);
      }
    }
    Iterator<InputRow> inputs = keys.keySet().iterator();
    for (List<byte[]> rest = List.copyOf(keys.values()); !rest.isEmpty(); ) {
      List<Rows.@Nullable Row> page = table.leading(rest);
      List<Draft> drafts = new ArrayList<>();
      for (Rows.Row stored : page) {
        InputRow row = inputs.next();
        try {
          check(row, stored).ifPresent(drafts::add);
        } catch (CodecException e) {
          row.refuse(
              "", "the stored row is damaged; remove it with kv tables delete: " + e.getMessage());
        }
      }
      checkNewKeys(drafts);
      pages.accept(drafts);
      rest = rest.subList(page.size(), rest.size());
    }
  }

  private Optional<Draft> check(InputRow input, Rows.@Nullable Row stored) {
    Map<String, Object> old = stored == null ? Map.of() : stored.fields();
    for (Column blank : input.blankRecords) {
      if (blank.get(input.fields) instanceof Map<?, ?> given && isBlank(given, blank.get(old))) {
        blank.set(input.fields, null);
      }
    }
    input.retypable.forEach((column, cell) -> checkRetyped(input, column, cell, column.get(old)));
    Rows.Row row = draft(input, stored);
    if (row == null) {
      return Optional.empty();
    }
    Map<String, Object> fields = row.fields();
    if (row.bytes() > maxValueBytes) {
      input.refuse("", "the row has " + row.bytes() + " bytes; " + Reading.limit(maxValueBytes));
    }
    return Optional.of(
        new Draft(
            input,
            row,
            stored,
            !fields.equals(old),
            row.bytes() + (stored == null ? 0 : stored.bytes())));
  }

  /* Empty cells remove a record, unless it has a value in a field that the file leaves out. */
  private static boolean isBlank(Map<?, ?> given, @Nullable Object stored) {
    Map<Object, Object> merged = new HashMap<>(stored == null ? Map.of() : Json.object(stored));
    merged.putAll(given);
    return merged.values().stream().allMatch(Objects::isNull);
  }

  private void checkRetyped(InputRow input, Column column, String cell, @Nullable Object stored) {
    if (!(column.get(input.fields) instanceof String value)
        || (stored != null && value.equals(stored.toString()))) {
      return;
    } else if (Retyping.isError(cell)) {
      input.refuse(
          column,
          cell,
          "is a spreadsheet's error value; if it is meant as text, put it in double quotes");
      return;
    } else if (stored == null
        || !column.isRetypable()
        || !Retyping.isConversion(stored.toString(), value)) {
      return;
    }
    if (column.isLocalTime()) {
      column.set(input.fields, stored);
      notices.add(
          input.place, "kept a stored time that the file has only rounded, as a spreadsheet does");
    } else if (column.isFractional() && Retyping.isRounding(stored.toString(), value)) {
      column.set(input.fields, stored);
      notices.add(
          input.place,
          "kept a stored number that differs only in trailing zeros, or after 15 digits");
    } else {
      refuseRetyped(input, column, cell, stored);
    }
  }

  private static void refuseRetyped(InputRow input, Column column, String cell, Object stored) {
    input.refuse(
        column,
        cell,
        "may be a spreadsheet's conversion of the stored "
            + InputRow.quoted(stored)
            + "; export the table as .xlsx, and edit that file. If the change is intended, put the value in double quotes or in a cell formatted as Text, or use JSON");
  }

  /* A converted key would add a second row. A whole number is saved as it is, or as 1.23E+15. */
  private void checkNewKeys(List<Draft> drafts) throws IOException {
    Description description = table.description();
    Column key = requireNonNull(Column.named(requireNonNull(description.keyField()), description));
    for (Draft draft : drafts) {
      String cell = draft.input().retypable.get(key);
      if (cell != null && draft.stored() == null && key.isText()) {
        retypedKeys
            .originalOf(String.valueOf(key.get(draft.input().fields)))
            .ifPresent(stored -> refuseRetyped(draft.input(), key, cell, stored));
      }
    }
  }

  @Override
  public void close() throws IOException {
    retypedKeys.close();
  }

  /* The table stops at the first wrong field. A valid stand-in lets it go on to the next. */
  private Rows.@Nullable Row draft(InputRow input, Rows.@Nullable Row stored) {
    Set<Column> replaced = new HashSet<>();
    while (true) {
      try {
        Rows.Row row = table.draft(input.fields, stored);
        return input.errors().isEmpty() ? row : null;
      } catch (FieldException e) {
        input.refuse(e);
        Column column = Column.named(e.field().split("\\.", 2)[0], table.description());
        if (column == null || !replaced.add(column)) {
          return null;
        }
        boolean isNumber = column.isWhole() || column.isFractional();
        column.set(
            input.fields,
            isNumber ? "0" : column.field().type().equals("boolean") ? "false" : null);
      }
    }
  }
}
