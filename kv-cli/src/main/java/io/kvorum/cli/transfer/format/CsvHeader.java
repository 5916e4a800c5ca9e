// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Field;
import io.kvorum.cli.text.InputText;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.StringReader;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.commons.io.IOUtils;

/**
 * The row of a CSV file that names its columns. People put titles and empty lines above it, and
 * spreadsheets separate cells as their country does, so the names tell where it is and what the
 * separator is.
 *
 * @param separator {@link #NO_SEPARATOR} in a sheet of a workbook
 * @param names of all columns
 * @param isQuoted see {@link Line}
 * @param expiry the column of expiries; -1 if there is none
 */
public record CsvHeader(
    char separator, List<String> names, boolean isQuoted, Column key, Column value, int expiry) {

  /** How far down it is looked for. */
  static final int MAX_LINES = 50;

  /** The notice for a line above it. */
  static final String TITLE = "skipped, because the header comes later";

  private static final List<Character> SEPARATORS = List.of(',', ';', '\t', '|');
  private static final char NO_SEPARATOR = 0;
  private static final int LOOK_CHARS = 1 << 20;

  /** The column of the keys, or that of the values. */
  record Column(int index, Field field) {}

  /**
   * A line that names columns, whatever they mean.
   *
   * @param isQuoted whether it shows that the file quotes all its texts
   * @param isMarked whether it has the mark of an export: quotes around one name alone, which needs
   *     none. Other programs quote all names, or those that need it. A reader of CSV does not see
   *     the mark, so the file has no column that its user has not asked for
   * @param isPadded whether each name after the first has spaces around it
   */
  public record Line(
      Place place,
      char separator,
      List<String> names,
      boolean isQuoted,
      boolean isMarked,
      boolean isPadded) {
    Place below() {
      return new Place(place.file(), place.line() + 1);
    }
  }

  /** Reads up to the end of the first line whose cells pass a test. */
  public static Optional<Line> locate(
      BufferedReader in, String file, Notices notices, Predicate<List<String>> isHeader)
      throws IOException {
    List<String> lines = firstLines(in);
    String begun = ""; // lines above, if they end within a cell
    for (int number = 1; number <= lines.size(); number++) {
      String line = lines.get(number - 1);
      if (InputText.isUndecoded(line) || line.indexOf(0) >= 0) {
        throw new Place(file, number).refused("the line " + Place.UNDECODED);
      }
      String text = begun + line;
      Optional<Line> header = find(new Place(file, number), text, isHeader);
      if (header.isEmpty() && !begun.isEmpty()) {
        text = line; // a title may have a single quotation mark
        header = find(new Place(file, number), text, isHeader);
      }
      if (header.isPresent()) {
        long titles = number - text.lines().count();
        for (int i = 1; i <= number; i++) {
          if (in.readLine().chars().anyMatch(Character::isLetterOrDigit) && i <= titles) {
            notices.add(new Place(file, i), TITLE);
          }
        }
        return header;
      }
      begun = endsWithinCell(begun + line) ? begun + line + '\n' : "";
    }
    return Optional.empty();
  }

  /** That of a sheet, whose cells are as exact as quoted ones. */
  public static CsvHeader ofSheet(Place place, List<String> names) {
    return of(place, NO_SEPARATOR, names, true);
  }

  static CsvHeader of(Place place, char separator, List<String> names, boolean isQuoted) {
    return new CsvHeader(
        separator,
        names,
        isQuoted,
        column(place, names, true),
        column(place, names, false),
        only(place, names, Field::isExpiry, "expiry"));
  }

  static InvalidInputException missing(Reading reading) {
    return new InvalidInputException(
        reading.file()
            + ": the header is missing (no line names the columns). Add the line key,value"
            + " above the entries; for binary data, use key_hex, key_base64, value_hex or"
            + " value_base64");
  }

  /* Whole ones, which stay to be read. */
  private static List<String> firstLines(BufferedReader in) throws IOException {
    char[] start = new char[LOOK_CHARS];
    in.mark(LOOK_CHARS);
    int filled = IOUtils.read(in, start);
    in.reset();
    String text = new String(start, 0, filled);
    if (filled == start.length) {
      text = text.substring(0, Math.max(text.lastIndexOf('\n'), text.lastIndexOf('\r')) + 1);
    }
    return text.lines().limit(MAX_LINES).toList();
  }

  private static boolean endsWithinCell(String text) {
    return text.chars().filter(each -> each == '"').count() % 2 == 1;
  }

  private static Optional<Line> find(Place place, String text, Predicate<List<String>> isHeader)
      throws IOException {
    for (char separator : SEPARATORS) {
      List<CsvRows.Cell> cells = cells(place, text, separator);
      List<String> names = cells.stream().map(CsvRows.Cell::text).toList();
      if (isHeader.test(names)) {
        boolean isMarked = isMarked(cells, names);
        boolean isQuoted = isMarked || cells.stream().allMatch(CsvRows.Cell::isQuoted);
        boolean isPadded =
            cells.size() > 1
                && cells.stream()
                    .skip(1)
                    .allMatch(
                        cell -> cell.isTrimmed() || text.contains(separator + " \"" + cell.text()));
        return Optional.of(new Line(place, separator, names, isQuoted, isMarked, isPadded));
      }
    }
    return Optional.empty();
  }

  private static boolean isMarked(List<CsvRows.Cell> cells, List<String> names) {
    int marked = marked(names);
    return cells.size() > 1
        && names.stream().allMatch(CsvHeader::isPlain)
        && IntStream.range(0, cells.size()).allMatch(i -> cells.get(i).isQuoted() == (i == marked));
  }

  /** Which name an export quotes: the first in ASCII, because sqlite3 quotes all others. */
  static int marked(List<String> names) {
    return IntStream.range(0, names.size())
        .filter(i -> names.get(i).matches("\\w+"))
        .findFirst()
        .orElse(0);
  }

  /** Whether a name needs no quotes. */
  static boolean isPlain(String name) {
    return name.matches("[\\p{L}\\p{M}\\p{N}\\p{Sc}_:]+");
  }

  /* None if the text is not one row. */
  private static List<CsvRows.Cell> cells(Place place, String text, char separator)
      throws IOException {
    CsvRows rows =
        new CsvRows(new StringReader(text), separator, place, new CsvRows.Limit(LOOK_CHARS, ""));
    try {
      CsvRows.Row row = rows.next();
      return row != null && rows.next() == null ? row.cells() : List.of();
    } catch (InvalidInputException e) {
      return List.of(); // a title, with quotation marks as people set them
    }
  }

  /** Whether these cells name a column of keys and one of values. */
  static boolean isOne(List<String> names) {
    return names.stream().anyMatch(name -> holds(name, true))
        && names.stream().anyMatch(name -> holds(name, false));
  }

  private static boolean holds(String name, boolean key) {
    return Field.named(name).filter(field -> field.isKey() == key).isPresent();
  }

  private static Column column(Place place, List<String> names, boolean key) {
    int index = only(place, names, name -> holds(name, key), key ? "key" : "value");
    return new Column(index, Field.named(names.get(index)).orElseThrow());
  }

  private static int only(Place place, List<String> names, Predicate<String> fits, String what) {
    int[] found = IntStream.range(0, names.size()).filter(i -> fits.test(names.get(i))).toArray();
    if (found.length > 1) {
      throw place.refused("two columns hold the " + what + "; remove one");
    }
    return found.length == 0 ? -1 : found[0];
  }

  /** Whether another header has keys, values and expiries where this one has them. */
  boolean isLike(List<String> other) {
    return IntStream.range(0, Math.max(names.size(), other.size()))
        .allMatch(i -> {
          String own = i < names.size() ? names.get(i) : "";
          String its = i < other.size() ? other.get(i) : "";
          return Field.named(own).equals(Field.named(its))
              && Field.isExpiry(own) == Field.isExpiry(its);
        });
  }

  boolean isOfSheet() {
    return separator == NO_SEPARATOR;
  }

  /** Whether the column has a meaning here. */
  boolean reads(int column) {
    return column == key.index() || column == value.index() || column == expiry;
  }
}
