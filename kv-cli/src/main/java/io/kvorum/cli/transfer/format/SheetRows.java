// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Splits a sheet of a workbook into rows and cells. One thread. */
public final class SheetRows implements Closeable {

  private static final Pattern ADDRESS = Pattern.compile("([A-Z]{1,3})([0-9]{1,9})");

  /** A spreadsheet keeps 15 digits of a number. */
  private static final Pattern WHOLE = Pattern.compile("(0|-?[1-9][0-9]{0,14})(?:[.]0)?");

  /** What a cell holds. */
  public enum Kind {
    TEXT("text"),
    /** In a format that shows its digits and nothing else. */
    WHOLE_NUMBER("a number"),
    NUMBER("a number or a date"),
    /** A number of days in the format of a date or time, or ISO 8601. */
    DATE("a number or a date"),
    /** A number of days in a format such as {@code [h]:mm}. */
    DURATION("a duration"),
    BOOLEAN("a truth value"),
    FORMULA("a formula without a stored result"),
    ERROR("an error");

    public final String words;

    Kind(String words) {
      this.words = words;
    }
  }

  /**
   * One cell.
   *
   * @param column from 0
   */
  public record Cell(int column, Kind kind, String text) {}

  /**
   * One row.
   *
   * @param number from 1
   * @param cells those that are not empty, from left to right; at least one
   */
  public record Row(int number, boolean isHidden, List<Cell> cells) {
    /** At least so many texts. A sheet knows no difference between an empty cell and none. */
    public List<String> texts(int columns) {
      String[] texts = new String[Math.max(columns, cells.get(cells.size() - 1).column() + 1)];
      Arrays.fill(texts, "");
      cells.forEach(cell -> texts[cell.column()] = cell.text());
      return List.of(texts);
    }
  }

  /** Cells that are shown as one. Only the first of them has a value. */
  record Merged(int firstColumn, int firstRow, int lastColumn, int lastRow) {}

  private final XmlPart xml;
  private final SharedStrings strings;
  private final List<Kind> styles;
  private final boolean isCalculated;
  private int lastRow;
  private boolean isBehindRows;

  /**
   * @param styles for each style, what it makes of a number
   * @param isCalculated false if a program may have stored 0 in place of a formula's result
   */
  SheetRows(XmlPart xml, SharedStrings strings, List<Kind> styles, boolean isCalculated) {
    this.xml = xml;
    this.strings = strings;
    this.styles = styles;
    this.isCalculated = isCalculated;
  }

  /** The next row that is not empty; null at the end. */
  @Nullable Row next() throws IOException {
    while (!isBehindRows && xml.next()) {
      isBehindRows = xml.is("mergeCells");
      if (xml.is("row")) {
        Row row = row();
        if (!row.cells().isEmpty()) {
          return row;
        }
      }
    }
    return null;
  }

  /** Follows the last row; null at the end of the sheet. */
  @Nullable Merged nextMerged() throws IOException {
    while (xml.next()) {
      if (xml.is("row")) {
        throw xml.damaged("has rows out of order");
      } else if (xml.is("mergeCell")) {
        String[] corners = xml.attribute("ref").split(":", 2);
        Matcher first = address(corners[0]);
        Matcher last = address(corners[corners.length - 1]);
        return new Merged(
            column(first), xml.number(first.group(2)), column(last), xml.number(last.group(2)));
      }
    }
    return null;
  }

  private Row row() throws IOException {
    int number = xml.attribute("r").isEmpty() ? lastRow + 1 : xml.number(xml.attribute("r"));
    if (number <= lastRow) {
      throw xml.damaged("has rows out of order");
    }
    lastRow = number;
    boolean isHidden = List.of("1", "true").contains(xml.attribute("hidden"));
    List<Cell> cells = new ArrayList<>();
    int last = -1;
    long characters = 0;
    for (int own = xml.depth(); xml.nextChild(own); ) {
      if (!xml.is("c")) {
        continue;
      }
      int column = xml.attribute("r").isEmpty() ? last + 1 : column(address(xml.attribute("r")));
      if (column <= last || column >= XlsxFile.MAX_COLUMNS) {
        throw xml.damaged("has cells out of order in row " + number);
      }
      last = column;
      Cell cell = cell(column);
      characters += cell.text().length();
      if (characters > XmlPart.MAX_CHARS) {
        throw xml.damaged("has more than " + XmlPart.MAX_CHARS + " characters in row " + number);
      }
      if (!cell.text().isEmpty() || cell.kind() == Kind.FORMULA) {
        cells.add(cell);
      }
    }
    return new Row(number, isHidden, cells);
  }

  private Cell cell(int column) throws IOException {
    String type = xml.attribute("t");
    int style = xml.attribute("s").isEmpty() ? 0 : xml.number(xml.attribute("s"));
    String text = "";
    boolean isFormula = false;
    for (int own = xml.depth(); xml.nextChild(own); ) {
      if (xml.is("f")) {
        isFormula = true;
      } else if (xml.is("v")) {
        text = xml.text();
      } else if (xml.is("is")) {
        text = xml.string();
      }
    }
    if (isFormula && (text.isEmpty() ? !type.equals("str") : text.equals("0") && !isCalculated)) {
      return new Cell(column, Kind.FORMULA, text);
    }
    return switch (type) {
      case "s" -> new Cell(column, Kind.TEXT, text.isEmpty() ? "" : shared(xml.number(text)));
      case "inlineStr", "str" -> new Cell(column, Kind.TEXT, text);
      case "b" -> new Cell(column, Kind.BOOLEAN, text);
      case "e" -> new Cell(column, Kind.ERROR, text);
      case "d" -> new Cell(column, Kind.DATE, text);
      case "n", "" -> {
        Matcher whole = WHOLE.matcher(text);
        Kind kind = style < styles.size() ? styles.get(style) : Kind.NUMBER;
        if (kind != Kind.WHOLE_NUMBER) {
          yield new Cell(column, kind, text);
        }
        yield whole.matches()
            ? new Cell(column, kind, whole.group(1))
            : new Cell(column, Kind.NUMBER, text);
      }
      default -> throw xml.damaged("has a cell of an unknown type in row " + lastRow);
    };
  }

  private String shared(int index) throws IOException {
    if (index >= strings.count()) {
      throw xml.damaged("refers to a missing shared string in row " + lastRow);
    }
    return strings.get(index);
  }

  private Matcher address(String text) {
    Matcher address = ADDRESS.matcher(text);
    if (!address.matches()) {
      throw xml.damaged("has an invalid cell address");
    }
    return address;
  }

  private static int column(Matcher address) {
    return address.group(1).chars().reduce(0, (sum, letter) -> 26 * sum + letter - 'A' + 1) - 1;
  }

  /** As a spreadsheet names a column: A for 0. */
  static String letters(int column) {
    return (column < 26 ? "" : letters(column / 26 - 1)) + (char) ('A' + column % 26);
  }

  @Override
  public void close() throws IOException {
    xml.close();
  }
}
