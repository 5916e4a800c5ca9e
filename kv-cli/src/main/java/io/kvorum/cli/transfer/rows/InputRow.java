// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.internal.text.KeyText;
import io.kvorum.cli.transfer.format.Column;
import io.kvorum.cli.transfer.format.Place;
import io.kvorum.records.internal.tools.FieldException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A row of a file, and what is wrong with it. One thread. */
final class InputRow {

  /**
   * A cell as the file spells it.
   *
   * @param isGuarded whether it had the apostrophe of an export, which no spreadsheet converts
   * @param confirmation the step that marks it as text; null if the file has marked it, so that no
   *     spreadsheet has retyped it
   */
  record Cell(String text, boolean isQuoted, boolean isGuarded, @Nullable String confirmation) {
    boolean isRetypable() {
      return confirmation != null;
    }
  }

  final Place place;
  final Map<String, Object> fields = new LinkedHashMap<>();

  /** The columns of the file; none in JSON. */
  final Collection<Column> columns;

  /** The cells of a CSV file or a workbook. */
  final Map<Column, Cell> cells = new LinkedHashMap<>();

  /** The records that are given field by field, in cells that are all empty; inner ones first. */
  final List<Column> blankRecords = new ArrayList<>();

  /** The first error of each subject, which is usually a field. */
  private final Map<String, String> errors = new LinkedHashMap<>();

  InputRow(Place place, Collection<Column> columns) {
    this.columns = columns;
    this.place = place;
  }

  void refuse(String subject, String message) {
    errors.putIfAbsent(subject, place.describe(message));
  }

  void refuse(FieldException error) {
    refuse(error.field(), String.valueOf(error.getMessage()));
  }

  /**
   * @param reason follows the word "which"
   */
  void refuse(Column column, Object value, @Nullable String reason) {
    refuse(column.toString(), refusal(column, value, reason));
  }

  static String refusal(Column column, Object value, @Nullable String reason) {
    return String.valueOf(
        new FieldException(column.toString(), "is " + quoted(value) + ", which " + reason)
            .getMessage());
  }

  Collection<String> errors() {
    return errors.values();
  }

  /** A value for a message: short, and without control characters. */
  static String quoted(@Nullable Object value) {
    return KeyText.of(String.valueOf(value).getBytes(UTF_8));
  }
}
