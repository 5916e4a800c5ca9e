// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import io.kvorum.api.CodecException;
import io.kvorum.api.internal.PageLimit;
import io.kvorum.cli.transfer.format.Column;
import io.kvorum.cli.transfer.format.Notices;
import io.kvorum.cli.transfer.format.Reading;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.tools.FieldException;
import io.kvorum.records.internal.tools.Rows;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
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
  private final boolean isFirstLoad;
  private final int maxValueBytes;
  private final RetypedCells retypedCells;
  private final RetypedKeys retypedKeys;

  RowDrafts(Rows table, int maxValueBytes, Notices notices) throws IOException {
    this.table = table;
    isFirstLoad = table.list().pageWithin(null, PageLimit.of(1)).items().isEmpty();
    this.maxValueBytes = maxValueBytes;
    retypedCells = new RetypedCells(notices);
    retypedKeys = new RetypedKeys(table, notices);
  }

  /**
   * Whether the table was empty when the check began. Nothing is looked up then; the writes check
   * each row again in any case.
   */
  boolean isFirstLoad() {
    return isFirstLoad;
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
      List<Rows.@Nullable Row> page =
          isFirstLoad ? Collections.nCopies(rest.size(), null) : table.leading(rest);
      List<Draft> drafts = new ArrayList<>();
      for (Rows.Row stored : page) {
        InputRow row = inputs.next();
        try {
          check(row, stored).ifPresent(drafts::add);
        } catch (CodecException e) {
          row.refuse(
              "", "the stored row is damaged; remove it with kv tables delete: " + e.getMessage());
        }
        retypedKeys.add(row, stored);
      }
      pages.accept(drafts);
      rest = rest.subList(page.size(), rest.size());
    }
  }

  private Optional<Draft> check(InputRow input, Rows.@Nullable Row stored) throws IOException {
    Map<String, Object> old = stored == null ? Map.of() : stored.fields();
    for (Column blank : input.blankRecords) {
      if (blank.get(input.fields) instanceof Map<?, ?> given && isBlank(given, blank.get(old))) {
        blank.set(input.fields, null);
      }
    }
    retypedCells.check(input, old);
    Rows.Row row = draft(input, stored);
    if (row == null) {
      return Optional.empty();
    }
    if (row.bytes() > maxValueBytes) {
      input.refuse("", "the row has " + row.bytes() + " bytes; " + Reading.limit(maxValueBytes));
    }
    return Optional.of(
        new Draft(
            input,
            row,
            stored,
            stored == null || !row.fields().equals(old),
            row.bytes() + (stored == null ? 0 : stored.bytes())));
  }

  /* Empty cells remove a record, unless it has a value in a field that the file leaves out. */
  private static boolean isBlank(Map<?, ?> given, @Nullable Object stored) {
    Map<Object, Object> merged = new HashMap<>(stored == null ? Map.of() : Json.object(stored));
    merged.putAll(given);
    return merged.values().stream().allMatch(Objects::isNull);
  }

  /** Follows the last row, and reports the errors that only the whole file shows. */
  void finish(String file, Consumer<String> errors) throws IOException {
    retypedCells.finish(file, errors);
    retypedKeys.finish(file, errors);
  }

  @Override
  public void close() throws IOException {
    try (retypedCells) {
      retypedKeys.close();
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
