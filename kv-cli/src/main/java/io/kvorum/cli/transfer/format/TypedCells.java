// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Cells as people, spreadsheets and our exports write them. Unless the origin of the file is known,
 * it refuses each cell that {@link DatabaseCells} would read in another way.
 *
 * @param isExport see {@link CsvCells#of}
 * @param isNamed whether the user has named the origin
 */
record TypedCells(
    CsvHeader.Line header, boolean isExport, boolean isNamed, CsvRows rows, Notices notices)
    implements CsvCells {

  @Override
  public CsvRows.@Nullable Row next() throws IOException {
    CsvRows.Row row = rows.next();
    if (row != null && mayLackQuotes() && row.cells().stream().anyMatch(this::spansRows)) {
      try {
        checkOrigin("one cell or several rows");
      } catch (IllegalArgumentException e) {
        throw row.place().refused("a quoted text " + e.getMessage());
      }
    }
    return row;
  }

  private boolean spansRows(CsvRows.Cell cell) {
    return cell.text().indexOf('\n') >= 0 && cell.text().indexOf(header.separator()) >= 0;
  }

  /* With these separators, databases enclose no cell. */
  private boolean mayLackQuotes() {
    return header.separator() == '\t' || header.separator() == '|';
  }

  @Override
  public String text(Place place, boolean isText, CsvRows.Cell cell) {
    String text = cell.text();
    // MySQL may quote its header as an export does, but an export quotes every cell too.
    if (!cell.isQuoted() && (text.equals("NULL") || text.equals("\\N")) && !isExport && !isNamed) {
      throw CsvCells.twoReadings("null or a text");
    }
    // As in '--verbose': a pair of apostrophes that a person has typed.
    boolean isPair = text.endsWith("'") && !isExport && !(header.isQuoted() && cell.isQuoted());
    String meant = isPair ? text : SpreadsheetCell.unguarded(text);
    if (!isText) {
      return meant;
    } else if (meant.length() < text.length()) {
      checkOrigin("a text with an apostrophe, or one that is guarded against formulas");
    } else if (cell.isTrimmed()) {
      checkOrigin("a text with or without the spaces around it");
    } else if (mayLackQuotes() && cell.isQuoted()) {
      checkOrigin("a text with or without the double quotes around it");
    } else if (mayLackQuotes() && hasEscapes(text, "\\0tnrbfv")) {
      checkOrigin("a text with backslashes, or one with escapes");
    } else if (header.isQuoted() && !isExport && !isNamed && hasEscapes(text, "\\0\n")) {
      // Nothing tells this file from an export of 0.10 or earlier, which needs no option.
      notices.add(place, "kept the backslashes; if INTO OUTFILE wrote the file, add --from mysql");
    }
    return meant;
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

  /* An export quotes its header, and no database puts spaces around the names. */
  @Override
  public void checkOrigin(String readings) {
    if (!isExport && !isNamed && !header.isQuoted() && !header.isPadded()) {
      throw CsvCells.twoReadings(readings);
    }
  }
}
