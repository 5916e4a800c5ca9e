// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import io.kvorum.cli.transfer.format.Column;
import io.kvorum.cli.transfer.format.Notices;
import io.kvorum.cli.transfer.format.Place;
import io.kvorum.cli.transfer.rows.InputRow.Cell;
import io.kvorum.records.internal.Json;
import java.io.Closeable;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Tells an edited cell from one that a spreadsheet has damaged. A cell is damaged if it is exactly
 * a {@linkplain Retyping conversion} of the stored value. One that only resembles a conversion is
 * imported with a notice.
 *
 * <p>Only a spreadsheet with a decimal comma makes 1250 of 1.250, and it treats a whole column
 * alike. So such a cell is judged at the end, by the other cells of its column. One thread.
 */
final class RetypedCells implements Closeable {

  private static final Pattern ERROR =
      Pattern.compile(
          "#(N/A|NV|NAME\\?|(DIV/0|REF|BEZUG|VALUE|WERT|NUM|ZAHL|NULL)!)|(Err|Fehler):\\d{3}");
  private static final Pattern SHORTENED =
      Pattern.compile("-?\\d([.,]\\d{1,14})?E\\+0?[1-9]\\d{1,2}");
  private static final Pattern LIKE_THOUSANDS = Pattern.compile("(?=.*[1-9])-?\\d+\\.\\d{3}");
  private static final Pattern DECIMAL = Pattern.compile("(?=.*[1-9])-?\\d+\\.\\d+");
  private static final Pattern LIKE_DATE =
      Pattern.compile("\\d{1,4}([-/]\\d{1,4}|([-./]\\d{1,4}){2}([T ].+)?)");

  private final Notices notices;

  /** The refusal of each cell that has lost its point, by its column. */
  private final RowSpool withoutPoint = new RowSpool();

  /** By column: the cells whose point was read as a decimal point, less those that have lost it. */
  private final Map<String, Long> pointsKept = new HashMap<>();

  RetypedCells(Notices notices) throws IOException {
    this.notices = notices;
  }

  /** Notes errors in the row, and puts back the stored values that it has only rounded. */
  void check(InputRow row, Map<String, Object> stored) throws IOException {
    for (Map.Entry<Column, Cell> each : row.cells.entrySet()) {
      Column column = each.getKey();
      Cell cell = each.getValue();
      if (column.get(row.fields) instanceof String value) {
        Object old = column.get(stored);
        String before = Objects.toString(old, "");
        if (!cell.isGuarded() && showsDecimalPoint(before, cell.text())) {
          pointsKept.merge(column.toString(), 1L, Long::sum);
        }
        if (!cell.isRetypable() || value.equals(before)) {
          continue;
        }
        if (isRounding(column, before, value, cell)) {
          column.set(row.fields, old);
          notices.add(
              row.place, kept(column) + "; to store the file's value, " + cell.confirmation());
        } else {
          checkChange(row, column, before, value, cell);
        }
      }
    }
  }

  /* With a decimal comma, 1.085 would have changed, and 12.50 would have stayed text. */
  private static boolean showsDecimalPoint(String before, String cell) {
    return cell.equals(before)
        ? LIKE_THOUSANDS.matcher(before).matches()
        : DECIMAL.matcher(before).matches() && Retyping.isRounding(before, cell);
  }

  private static boolean isRounding(Column column, String before, String value, Cell cell) {
    return column.isLocalTime()
        ? Retyping.isRounding(before, value, TimeText.decimals(cell.text()))
        : column.isFractional()
            && Retyping.isRounding(before, value)
            && Retyping.isConversion(before, value);
  }

  private static String kept(Column column) {
    return column.isLocalTime()
        ? "kept a stored time that the file has only rounded, as a spreadsheet does"
        : "kept a stored number that differs only in trailing zeros, or after 15 digits";
  }

  private void checkChange(InputRow row, Column column, String before, String value, Cell cell)
      throws IOException {
    String asText = "; if it is meant as text, " + cell.confirmation();
    if (ERROR.matcher(cell.text()).matches()) {
      row.refuse(column, cell.text(), "is a spreadsheet's error value" + asText);
    } else if (column.isVerbatim() && !cell.isQuoted() && SHORTENED.matcher(value).matches()) {
      row.refuse(column, cell.text(), "may have been shortened by a spreadsheet" + asText);
    } else if (column.isRetypable() && Retyping.isShortening(before, value)) {
      row.refuse(column.toString(), refusal(column, cell.text(), cell.confirmation(), before));
    } else if (!column.isRetypable()
        || column.isLocalTime()
        || !Retyping.isConversion(before, value)) {
      if (isSuspicious(column, before, value)) {
        notice(row.place, column.toString());
      }
    } else if (hasLostPoint(before, value)) {
      pointsKept.merge(column.toString(), -1L, Long::sum);
      withoutPoint.add(
          new RowSpool.Change(
              row.place.line(),
              0,
              Map.of(
                  column.toString(), refusal(column, cell.text(), cell.confirmation(), before))));
    } else {
      row.refuse(column.toString(), refusal(column, cell.text(), cell.confirmation(), before));
    }
  }

  private static boolean hasLostPoint(String before, String value) {
    return LIKE_THOUSANDS.matcher(before).matches()
        && Retyping.isRounding(before.replace(".", ""), value);
  }

  /* Scientific notation, a time that is cut short, or a date in another form. */
  private static boolean isSuspicious(Column column, String before, String value) {
    return NumberText.isScientific(value)
        || (column.isLocalTime() && before.startsWith(value))
        || (column.isText()
            && LIKE_DATE.matcher(before).matches()
            && LIKE_DATE.matcher(value).matches()
            && !before.replaceAll("\\d", "").equals(value.replaceAll("\\d", "")));
  }

  /** Follows the last row. */
  void finish(String file, Consumer<String> errors) throws IOException {
    for (long offset = 0; offset < withoutPoint.end(); offset = withoutPoint.next(offset)) {
      RowSpool.Change cell = withoutPoint.get(offset);
      Place place = new Place(file, cell.line());
      cell.fields()
          .forEach(
              (column, refusal) -> {
                if (pointsKept.getOrDefault(column, 0L) < 0) {
                  errors.accept(place.describe(Json.string(refusal)));
                } else {
                  notice(place, column);
                }
              });
    }
  }

  private void notice(Place place, String column) {
    notices.add(
        place, "took field " + column + " as written; check that no spreadsheet has converted it");
  }

  static String refusal(Column column, String cell, @Nullable String confirmation, String stored) {
    return InputRow.refusal(
        column,
        cell,
        "may be a spreadsheet's conversion of the stored "
            + InputRow.quoted(stored)
            + "; if it is intended, "
            + confirmation
            + ". Otherwise export the table as .xlsx, and edit that file");
  }

  @Override
  public void close() throws IOException {
    withoutPoint.close();
  }
}
