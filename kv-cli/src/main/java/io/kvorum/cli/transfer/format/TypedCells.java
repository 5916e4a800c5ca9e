// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import io.kvorum.cli.entries.InvalidInputException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Cells as people, spreadsheets and our exports write them. Unless the origin of the file is known,
 * it refuses each cell that {@link DatabaseCells} would read in another way. One thread.
 */
final class TypedCells implements CsvCells {

  private final CsvHeader.Line header;
  private final CsvRows rows;
  private final @Nullable String nullWord;
  private final boolean isExport;
  private final boolean isNamed;

  private CsvRows.@Nullable Row first;
  private boolean hasSeveralRows;

  TypedCells(Source source, CsvHeader.Line header, boolean hasBases, CsvRows rows) {
    this.header = header;
    this.rows = rows;
    nullWord = source.nullWord();
    isExport = hasBases || header.isMarked() || source.from() == Origin.KVORUM;
    isNamed = source.from() != null;
  }

  @Override
  public CsvRows.@Nullable Row next() throws IOException {
    CsvRows.Row row = rows.next();
    if (row == null) {
      if (first != null && !hasSeveralRows) {
        checkNotLonger(first, 0);
      }
      return null;
    }
    if (mayLackQuotes() && row.cells().stream().anyMatch(this::spansRows)) {
      try {
        checkOrigin("one cell or several rows");
      } catch (IllegalArgumentException e) {
        throw row.place().refused("a quoted text " + e.getMessage());
      }
    }
    compareLengths(row);
    return row;
  }

  /* Some programs end each line with a separator. If only some lines do, a cell was split. */
  private void compareLengths(CsvRows.Row row) {
    if (row.cells().stream().allMatch(cell -> cell.text().isBlank()) || isHeader(row)) {
      return;
    } else if (row.cells().stream().skip(header.names().size()).anyMatch(TypedCells::isFilled)) {
      throw tooManyCells(row);
    } else if (first == null) {
      first = row;
      return;
    }
    hasSeveralRows = true;
    checkNotLonger(first, row.cells().size());
    checkNotLonger(row, first.cells().size());
  }

  private boolean isHeader(CsvRows.Row row) {
    return CsvFile.names(row).containsAll(header.names());
  }

  private static boolean isFilled(CsvRows.Cell cell) {
    return !cell.text().isEmpty();
  }

  private void checkNotLonger(CsvRows.Row row, int otherCells) {
    if (row.cells().size() > Math.max(header.names().size(), otherCells)) {
      throw tooManyCells(row);
    }
  }

  private InvalidInputException tooManyCells(CsvRows.Row row) {
    return row.place()
        .refused(
            ("there are more cells than columns: the line has " + row.cells().size() + " cells,")
                + (" but the header has " + header.names().size() + "; put a cell with the")
                + (" separator '" + header.separator() + "' in it between double quotes"));
  }

  private boolean spansRows(CsvRows.Cell cell) {
    return cell.text().indexOf('\n') >= 0 && cell.text().indexOf(header.separator()) >= 0;
  }

  /* With these separators, databases enclose no cell, unless they enclose the names too. */
  private boolean mayLackQuotes() {
    return (header.separator() == '\t' || header.separator() == '|') && !header.isQuoted();
  }

  @Override
  public @Nullable String text(Place place, boolean isText, CsvRows.Cell cell) {
    String text = cell.text();
    if (!cell.isQuoted() && !text.isEmpty() && text.equals(nullWord)) {
      return null;
    } else if (nullWord == null
        && !isExport
        && !isNamed
        && NullWords.isInDoubt(header, isText, cell)) {
      throw CsvCells.twoReadings(NullWords.readings(text));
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
    } else if ((mayLackQuotes() && hasEscapes(text, "\\0tnrbfv"))
        || (header.isQuoted() && hasEscapes(text, "\\0\n"))) {
      checkOrigin("a text with backslashes, or one with escapes");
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

  /* No program puts spaces around the names. */
  @Override
  public void checkOrigin(String readings) {
    if (!isExport && !isNamed && !header.isPadded()) {
      throw CsvCells.twoReadings(readings);
    }
  }
}
