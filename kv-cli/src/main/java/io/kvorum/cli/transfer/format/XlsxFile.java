// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.ByteForm;
import io.kvorum.cli.text.Progress;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the entries of a workbook: it finds the sheet with the header, and hands its rows to {@link
 * CsvFile} as text. A cell whose text is in doubt is refused. One thread.
 */
final class XlsxFile implements CsvCells {

  static final int MAX_COLUMNS = 16_384;

  private final SheetBody rows;
  private final CsvHeader header;
  private final Reading reading;
  private final Progress progress;

  private XlsxFile(SheetBody rows, CsvHeader header, Reading reading, Progress progress) {
    this.rows = rows;
    this.header = header;
    this.reading = reading;
    this.progress = progress;
  }

  /**
   * Reads all entries.
   *
   * @throws InvalidInputException naming the line that is wrong
   */
  static void read(XlsxArchive archive, Reading reading, Progress progress) throws IOException {
    SheetBody.Visitor entries =
        body -> {
          CsvHeader header = CsvHeader.ofSheet(body.header(), body.names());
          CsvFile.read(header, new XlsxFile(body, header, reading, progress), reading);
        };
    if (!SheetBody.find(
        archive, reading.notices(), CsvHeader::isOne, "the columns key and value", entries)) {
      throw CsvHeader.missing(reading);
    }
  }

  @Override
  public CsvRows.@Nullable Row next() throws IOException {
    SheetRows.Row row = rows.next(header::reads);
    if (row == null) {
      return null;
    }
    progress.reached(row.number());
    Place place = new Place(reading.file(), row.number());
    for (SheetRows.Cell cell : row.cells()) {
      if (header.reads(cell.column()) && cell.kind() != SheetRows.Kind.TEXT) {
        checkTyped(cell, place);
      }
    }
    rows.noteIfHidden(row);
    return new CsvRows.Row(
        place,
        row.texts(header.names().size()).stream()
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
              + ", not text; format the cell as Text, and type its value again");
    }
    reading
        .notices()
        .add(place, "took the digits of a number; only a cell of the format Text keeps 007 or +1");
  }
}
