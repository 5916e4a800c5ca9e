// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer;

import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.ByteForm;
import io.kvorum.cli.text.Progress;
import io.kvorum.cli.text.Shown;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the entries of a workbook: it finds the sheet with the header, and hands its rows to {@link
 * CsvFile} as text. A cell whose text is in doubt is refused. One thread.
 */
final class XlsxFile implements CsvFile.Rows {

  static final int MAX_COLUMNS = 16_384;

  private static final String ZIP = "504b0304";

  /** The container of an encrypted workbook, and of the format before .xlsx. */
  private static final String COMPOUND_FILE = "d0cf11e0";

  private final SheetRows rows;
  private final CsvHeader header;
  private final Reading reading;
  private final Progress progress;

  private XlsxFile(SheetRows rows, CsvHeader header, Reading reading, Progress progress) {
    this.rows = rows;
    this.header = header;
    this.reading = reading;
    this.progress = progress;
  }

  /** Whether a file begins as a workbook does, which no text does. */
  static boolean isOne(InputStream file) throws IOException {
    return List.of(ZIP, COMPOUND_FILE).contains(start(file));
  }

  /** Refuses a workbook of a kind that cannot be read. */
  static void checkKind(String name, InputStream file) throws IOException {
    if (start(file).equals(COMPOUND_FILE)) {
      throw new InvalidInputException(
          name
              + " is protected by a password, or of the older format .xls; save it as .xlsx"
              + " without a password");
    }
  }

  private static String start(InputStream file) throws IOException {
    return HexFormat.of().formatHex(file.readNBytes(4));
  }

  /**
   * Reads all entries.
   *
   * @throws InvalidInputException naming the line that is wrong
   */
  static void read(XlsxArchive archive, Reading reading, Progress progress) throws IOException {
    String found = null;
    for (XlsxArchive.Sheet sheet : archive.sheets()) {
      try (SheetRows rows = archive.rows(sheet)) {
        List<Place> titles = new ArrayList<>();
        CsvHeader header = header(rows, reading, titles);
        if (header == null) {
          if (!titles.isEmpty()) {
            reading.notices().drop("the sheet " + sheet.name());
          }
        } else if (found != null) {
          throw new InvalidInputException(
              reading.file()
                  + ": the sheets "
                  + Shown.text(found)
                  + " and "
                  + Shown.text(sheet.name())
                  + " both have the columns key and value; leave one");
        } else {
          found = sheet.name();
          titles.forEach(title -> reading.notices().add(title, CsvHeader.TITLE));
          CsvFile.read(header, new XlsxFile(rows, header, reading, progress), reading);
        }
      }
    }
    if (found == null) {
      throw CsvHeader.missing(reading);
    }
  }

  /* Null if the sheet has none. */
  private static @Nullable CsvHeader header(SheetRows rows, Reading reading, List<Place> titles)
      throws IOException {
    while (titles.size() < CsvHeader.MAX_LINES) {
      SheetRows.Row row = rows.next();
      if (row == null) {
        break;
      }
      List<String> names = texts(row, 0);
      if (CsvHeader.isOne(names)) {
        return CsvHeader.ofSheet(reading.at(row.number()), names);
      }
      titles.add(reading.at(row.number()));
    }
    return null;
  }

  /* A sheet knows no difference between an empty cell and none. */
  private static List<String> texts(SheetRows.Row row, int columns) {
    int last = row.cells().get(row.cells().size() - 1).column();
    String[] texts = new String[Math.max(columns, last + 1)];
    Arrays.fill(texts, "");
    row.cells().forEach(cell -> texts[cell.column()] = cell.text());
    return List.of(texts);
  }

  @Override
  public CsvRows.@Nullable Row next() throws IOException {
    SheetRows.Row row = rows.next();
    if (row == null) {
      checkMerged();
      return null;
    }
    progress.reached(row.number());
    Place place = reading.at(row.number());
    for (SheetRows.Cell cell : row.cells()) {
      if (header.reads(cell.column()) && cell.kind() != SheetRows.Kind.TEXT) {
        checkTyped(cell, place);
      }
    }
    if (row.isHidden()) {
      reading.notices().add(place, "hidden in the sheet, and imported all the same");
    }
    return new CsvRows.Row(
        place,
        texts(row, header.names().size()).stream()
            .map(text -> new CsvRows.Cell(text, true, false))
            .toList());
  }

  /* The file does not tell whether 4.5 was typed as 4.50 or 4,5, nor how a date was spelled. */
  private void checkTyped(SheetRows.Cell cell, Place place) {
    boolean takesText =
        List.of(header.key(), header.value()).stream()
            .anyMatch(own -> own.index() == cell.column() && own.field().form() == ByteForm.TEXT);
    if (cell.kind() != SheetRows.Kind.WHOLE_NUMBER || !takesText) {
      throw place.refused(
          "the cell "
              + SheetRows.letters(cell.column())
              + place.line()
              + " holds "
              + cell.kind().words
              + ", not text; give it the format Text and type it again");
    }
    reading
        .notices()
        .add(place, "took the digits of a number; only a cell of the format Text keeps 007 or +1");
  }

  private void checkMerged() throws IOException {
    for (SheetRows.Merged merged = rows.nextMerged(); merged != null; merged = rows.nextMerged()) {
      int first = merged.firstColumn() + (merged.firstRow() == merged.lastRow() ? 1 : 0);
      for (int column : List.of(header.key().index(), header.value().index(), header.expiry())) {
        if (merged.lastRow() > header.line() && first <= column && column <= merged.lastColumn()) {
          throw reading
              .at(merged.firstRow())
              .refused(
                  "cells of the column "
                      + SheetRows.letters(column)
                      + " are merged with others; unmerge them, and fill each");
        }
      }
    }
  }
}
