// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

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
   * @param confirmation the step that marks it as text; null if the file has marked it, so that no
   *     spreadsheet has retyped it
   */
  record Cell(String text, boolean isQuoted, @Nullable String confirmation) {}

  final Place place;
  final Map<String, Object> fields = new LinkedHashMap<>();

  /** What the export saw; null if the file does not tell. */
  @Nullable Baseline base;

  /** The expiry timestamp, or 0 for never; null keeps that of the stored row. */
  @Nullable Long expireAt;

  /** The cells of a CSV file or a workbook. */
  final Map<Column, Cell> cells = new LinkedHashMap<>();

  /** The records that are given field by field, in cells that are all empty; inner ones first. */
  final List<Column> blankRecords = new ArrayList<>();

  /** The first error of each subject, which is usually a field. */
  private final Map<String, String> errors = new LinkedHashMap<>();

  InputRow(Place place) {
    this.place = place;
  }

  /** False if each cell is marked as text, as in an export. */
  boolean isTyped() {
    return cells.values().stream().anyMatch(cell -> !cell.isQuoted && cell.confirmation != null);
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
  void refuse(Object column, Object value, @Nullable String reason) {
    refuse(column.toString(), refusal(column, value, reason));
  }

  static String refusal(Object column, Object value, @Nullable String reason) {
    return String.valueOf(
        new FieldException(column.toString(), "is " + Place.quoted(value) + ", which " + reason)
            .getMessage());
  }

  Collection<String> errors() {
    return errors.values();
  }
}
