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
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Checks rows of a file against the table's types, and against the rows that they replace. */
final class RowDrafts {

  private static final int MAX_LOST_ZEROS = 10;
  private static final Pattern TAKEN_FOR_DATE = Pattern.compile("\\d{1,4}([-/]\\d{1,4}){1,2}");
  private static final Pattern SAVED_DATE =
      Pattern.compile("\\d{1,4}([-./]\\d{1,4}){2}|\\d\\d?[-. ]+\\p{L}{3}|\\p{L}{3}[- ]\\d\\d");
  private static final Pattern DIGITS = Pattern.compile("0|[1-9]\\d{0,14}");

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

  /** Each search costs ten reads. One hit refuses the file, so its first keys are searched. */
  private int zeroSearchesLeft = 10_000;

  RowDrafts(Rows table, int maxValueBytes, Notices notices) {
    this.table = table;
    this.maxValueBytes = maxValueBytes;
    this.notices = notices;
  }

  /** Returns the valid rows, and notes the errors of the others in them. */
  List<Draft> check(List<InputRow> rows) {
    Map<InputRow, byte[]> keys = new LinkedHashMap<>();
    for (InputRow row : rows) {
      try {
        keys.put(row, table.keyOf(row.fields));
      } catch (FieldException e) {
        row.refuse(e);
      }
    }
    Iterator<Rows.@Nullable Row> stored = table.getAll(List.copyOf(keys.values())).iterator();
    List<Draft> drafts = new ArrayList<>();
    for (InputRow row : keys.keySet()) {
      try {
        check(row, stored.next()).ifPresent(drafts::add);
      } catch (CodecException e) {
        row.refuse(
            "", "the stored row is damaged; remove it with kv tables delete: " + e.getMessage());
      }
    }
    checkLostZeros(drafts);
    return drafts;
  }

  private Optional<Draft> check(InputRow input, Rows.@Nullable Row stored) {
    Map<String, Object> old = stored == null ? Map.of() : stored.fields();
    for (Column blank : input.blankRecords) {
      if (blank.get(input.fields) instanceof Map<?, ?> given && isBlank(given, blank.get(old))) {
        blank.set(input.fields, null);
      }
    }
    input.retypable.forEach(column -> checkRetyped(input, column, column.get(old)));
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

  private void checkRetyped(InputRow input, Column column, @Nullable Object stored) {
    if (stored == null || !(column.get(input.fields) instanceof String cell)) {
      return;
    }
    boolean isRetyped = NumberText.isRetyped(stored.toString(), cell);
    if (isRetyped && column.isFractional()) {
      column.set(input.fields, stored);
      notices.add(
          input.place,
          "kept a stored number that differs only in trailing zeros, or after 15 digits");
    } else if (isRetyped || (column.isText() && isRespelled(stored.toString(), cell))) {
      refuseRetyped(input, column, stored);
    }
  }

  /* A spreadsheet saves the text true as TRUE, and 1-2 as 02-Jan. */
  private static boolean isRespelled(String stored, String cell) {
    if (cell.equals("TRUE") || cell.equals("FALSE")) {
      return cell.equalsIgnoreCase(stored) && !cell.equals(stored);
    }
    return TAKEN_FOR_DATE.matcher(stored).matches()
        && SAVED_DATE.matcher(cell).matches()
        && !stored.replaceAll("\\d", "").equals(cell.replaceAll("\\d", ""));
  }

  private static void refuseRetyped(InputRow input, Column column, Object stored) {
    input.refuse(
        column,
        requireNonNull(column.get(input.fields)),
        "may be a spreadsheet's conversion of the stored "
            + InputRow.quoted(stored)
            + "; if the change is intended, put it in double quotes or in a cell formatted as Text");
  }

  /* The key 007, saved as 7, would add a second row. */
  private void checkLostZeros(List<Draft> drafts) {
    Description description = table.description();
    Column key = requireNonNull(Column.named(requireNonNull(description.keyField()), description));
    List<InputRow> suspects = new ArrayList<>();
    List<byte[]> padded = new ArrayList<>();
    for (Draft draft : drafts) {
      if (zeroSearchesLeft > 0
          && key.isText()
          && draft.stored() == null
          && draft.input().retypable.contains(key)
          && DIGITS.matcher(draft.row().keyText()).matches()) {
        zeroSearchesLeft--;
        for (int zeros = 1; zeros <= MAX_LOST_ZEROS; zeros++) {
          suspects.add(draft.input());
          padded.add(table.key("0".repeat(zeros) + draft.row().keyText()));
        }
      }
    }
    Iterator<InputRow> suspect = suspects.iterator();
    for (Rows.Row twin : table.getAll(padded)) {
      InputRow input = suspect.next();
      if (twin != null) {
        refuseRetyped(input, key, twin.keyText());
      }
    }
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
