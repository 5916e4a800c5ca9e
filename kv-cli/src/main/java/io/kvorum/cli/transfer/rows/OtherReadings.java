// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import io.kvorum.cli.transfer.format.Column;
import io.kvorum.cli.transfer.format.CsvHeader;
import io.kvorum.cli.transfer.format.CsvRows;
import io.kvorum.cli.transfer.format.Notices;
import io.kvorum.cli.transfer.format.Place;
import io.kvorum.cli.transfer.format.SpreadsheetCell;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Notes each kind of cell that {@code --from} would read in another way. It changes no value: only
 * the user knows which program has written the file. One thread.
 */
record OtherReadings(CsvHeader.Line header, Notices notices) {

  private static final String ADVICE = "; if a database wrote the file, add --from ";

  /** Takes each cell, also those of ignored columns. */
  void check(Place place, @Nullable Column column, CsvRows.Cell cell) {
    // These forms of databases enclose no cell. An export of ours encloses all, and its header too.
    boolean mayBePlain =
        !header.isQuoted() && (header.separator() == '\t' || header.separator() == '|');
    String text = cell.text();
    if (mayBePlain
        && cell.isQuoted()
        && text.indexOf('\n') >= 0
        && text.indexOf(header.separator()) >= 0) {
      note(place, "took lines that look like rows for one quoted cell", "mysql or sqlite");
    }
    if (column == null) {
      return;
    } else if (!cell.isQuoted() && (text.equals("NULL") || text.equals("\\N"))) {
      note(place, "did not take NULL or \\N for null", "postgres or mysql");
    } else if (column.isBytes()) {
      checkBytes(place, text, notices);
    } else if (text.startsWith("{") && column.isCollection()) {
      note(place, "took a cell in braces for JSON, not for an array", "postgres");
    } else if (mayBePlain
        ? hasEscapes(text, "\\0tnrbfv")
        : column.isText()
            && header.isQuoted()
            && !text.startsWith("\"")
            && hasEscapes(text, "\\0\n")) {
      note(place, "kept backslashes that look like escapes", "postgres or mysql");
    }
    if (column.isText() && !header.isQuoted()) {
      checkText(place, cell, mayBePlain);
    }
  }

  private void checkText(Place place, CsvRows.Cell cell, boolean mayBePlain) {
    String text = cell.text();
    if (text.isEmpty()) {
      if (cell.isQuoted() || header.separator() == '\t') {
        note(place, "took a cell for null that may be the empty text", "postgres, mysql or sqlite");
      }
    } else if (mayBePlain && cell.isQuoted()) {
      note(place, "removed the double quotes around a cell", "postgres, mysql or sqlite");
    }
    if (SpreadsheetCell.unguarded(text).length() < text.length()) {
      note(
          place,
          "removed the apostrophe that an export puts before = + - @",
          "postgres, mysql or sqlite");
    }
  }

  /** Takes a text that was read as a string of JSON. */
  void unquoted(Place place) {
    if (!header.isQuoted()) {
      note(place, "took a text in quotes for a string of JSON", "postgres, mysql or sqlite");
    }
  }

  /** Takes the text of a field with bytes, in any format. */
  static void checkBytes(Place place, String text, Notices notices) {
    int start = text.startsWith("0x") || text.startsWith("\\x") ? 2 : 0;
    if (!text.isEmpty()
        && text.length() % 2 == 0
        && text.chars().skip(start).allMatch(HexFormat::isHexDigit)) {
      notices.add(
          place,
          "took bytes for Base64, although they look like hex"
              + ADVICE
              + "postgres, mysql or sqlite");
    }
  }

  /* Whether it has backslashes, and each begins an escape. */
  private static boolean hasEscapes(String text, String letters) {
    int at = text.indexOf('\\');
    boolean hasAny = at >= 0;
    while (at >= 0 && at + 1 < text.length() && letters.indexOf(text.charAt(at + 1)) >= 0) {
      at = text.indexOf('\\', at + 2);
    }
    return hasAny && at < 0;
  }

  private void note(Place place, String reading, String databases) {
    notices.add(place, reading + ADVICE + databases);
  }
}
