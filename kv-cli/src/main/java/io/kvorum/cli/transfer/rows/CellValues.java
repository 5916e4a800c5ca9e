// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import io.kvorum.cli.transfer.format.Column;
import io.kvorum.cli.transfer.format.SheetRows;
import io.kvorum.records.internal.Json;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.LocalDate;
import java.time.LocalTime;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Spells the cells of one file as the table's fields expect them. The table then checks the types.
 * A value in doubt causes an {@link IllegalArgumentException} with the reason. One thread.
 */
record CellValues(String key, NumberText numbers, TimeText times) {

  // Spreadsheets translate TRUE and FALSE.
  static final String TRUE_WORDS = "true|wahr|vrai|verdadero|verdadeiro|vero|waar";
  static final String FALSE_WORDS = "false|falsch|faux|falso|onwaar";

  private static final Pattern TRUE = Pattern.compile("(?i)1|t|y|yes|" + TRUE_WORDS);
  private static final Pattern FALSE = Pattern.compile("(?i)0|f|n|no|" + FALSE_WORDS);
  private static final Pattern NUMBER =
      Pattern.compile("-?\\d{1,99}(\\.\\d{1,99})?([eE][-+]?\\d{1,3})?");
  private static final Pattern EDGES = Pattern.compile("^\\h++|(?<!\\h)\\h++$");

  @Nullable String ofText(Column column, String cell) {
    if (cell.isEmpty()) {
      return null;
    } else if (column.isWhole() && NumberText.isScientific(cell)) {
      throw new IllegalArgumentException(
          "may have been shortened by a spreadsheet; write all digits, or export the table as .xlsx and edit that file");
    }
    String type = column.field().type();
    if (column.isVerbatim()) {
      return TextCell.read(cell, key);
    }
    String text = EDGES.matcher(cell.strip()).replaceAll("");
    if (text.isEmpty()) {
      return null;
    } else if (column.isWhole()) {
      return numbers.readWhole(text);
    } else if (column.isFractional()) {
      return numbers.read(text);
    } else if (TimeText.TYPES.contains(type)) {
      return times.read(text, type);
    } else if (type.equals("Duration")) {
      return IntervalText.asDuration(text);
    } else if (type.equalsIgnoreCase("boolean")) {
      return TRUE.matcher(text).matches() ? "true" : FALSE.matcher(text).matches() ? "false" : text;
    }
    return constant(column.field().constants(), text);
  }

  /** The constant of an enum that differs from the text at most in letter case; else the text. */
  static String constant(List<String> constants, String text) {
    if (constants.contains(text)) {
      return text;
    }
    List<String> alike = constants.stream().filter(text::equalsIgnoreCase).toList();
    return alike.size() == 1 ? alike.get(0) : text;
  }

  /**
   * @param epoch the day from which the workbook counts
   */
  @Nullable String ofSheet(Column column, SheetRows.Cell cell, LocalDate epoch) {
    String type = column.field().type();
    SheetRows.Kind kind = cell.kind();
    if (kind == SheetRows.Kind.TEXT
        || kind == SheetRows.Kind.WHOLE_NUMBER
        || (kind == SheetRows.Kind.BOOLEAN && type.equalsIgnoreCase("boolean"))) {
      return ofText(column, cell.text());
    } else if (type.equals("Duration")
        && (kind == SheetRows.Kind.DURATION
            || (kind == SheetRows.Kind.DATE && cell.text().matches("0(\\..*)?|.*E-.*")))) {
      return TimeText.length(cell.text()).toString();
    } else if (kind == SheetRows.Kind.DURATION && type.equals("LocalTime")) {
      Duration time = TimeText.length(cell.text());
      if (time.isNegative() || time.toDays() > 0) {
        throw new IllegalArgumentException("is a duration of " + time + ", and no time of day");
      }
      return LocalTime.MIDNIGHT.plus(time).toString();
    } else if (kind == SheetRows.Kind.DATE && TimeText.TYPES.contains(type)) {
      return times.read(TimeText.ofSerial(cell.text(), epoch), type);
    } else if (kind == SheetRows.Kind.NUMBER && (column.isWhole() || column.isFractional())) {
      return ofNumber(column, cell.text());
    }
    throw new IllegalArgumentException(
        "is stored in the workbook as "
            + kind.words
            + "; format the cell as Text, and type its value again");
  }

  @Nullable Object ofJson(Column column, @Nullable Object value) {
    if (value instanceof Json.Numeral number && column.isWhole()) {
      return NumberText.whole(number.text());
    } else if (value instanceof Json.Numeral number
        && (column.field().type().equalsIgnoreCase("boolean")
            || TimeText.TYPES.contains(column.field().type()))) {
      return ofText(column, number.text());
    }
    return value instanceof String text && !text.isEmpty() && !column.isText()
        ? ofText(column, text)
        : value;
  }

  /* A workbook stores 1.1 as 1.1000000000000001. */
  private static String ofNumber(Column column, String text) {
    if (column.field().type().equalsIgnoreCase("double")
        || column.field().type().equalsIgnoreCase("float")
        || !NUMBER.matcher(text).matches()) {
      return text;
    }
    BigDecimal number = new BigDecimal(text, NumberText.SPREADSHEET);
    if (number.precision() - number.scale() > NumberText.SPREADSHEET.getPrecision()) {
      throw new IllegalArgumentException(
          "has more digits than a spreadsheet keeps; format the cell as Text, and type its"
              + " value again");
    }
    return number.stripTrailingZeros().toPlainString();
  }
}
