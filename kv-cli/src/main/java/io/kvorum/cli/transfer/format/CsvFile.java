// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.ByteForm;
import io.kvorum.cli.text.Field;
import io.kvorum.cli.text.JsonEntry;
import java.io.BufferedReader;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads entries from the rows of a spreadsheet. One thread. */
public final class CsvFile {

  /** Characters of a row beside its value: the key and other columns. */
  private static final int ROOM_BESIDE = 1 << 20;

  private static final String MARK = "\uFEFF";

  private final CsvHeader header;
  private final CsvCells rows;
  private final Reading reading;
  private byte[] lastKey = {};

  private CsvFile(CsvHeader header, CsvCells rows, Reading reading) {
    this.rows = rows;
    this.header = header;
    this.reading = reading;
  }

  /**
   * Reads all entries.
   *
   * @throws InvalidInputException naming the line that is wrong
   */
  static void read(Source source, BufferedReader in, Reading reading) throws IOException {
    CsvHeader.Line line =
        CsvHeader.locate(in, reading.file(), reading.notices(), CsvHeader::isOne)
            .orElseThrow(() -> CsvHeader.missing(reading));
    CsvHeader header = CsvHeader.of(line.place(), line.separator(), line.names(), line.isQuoted());
    boolean isText = header.value().field().form() == ByteForm.TEXT;
    int longest = reading.maxValueBytes() * (isText ? 1 : 2) + ROOM_BESIDE;
    CsvRows.Limit limit = new CsvRows.Limit(longest, reading.limit());
    read(header, CsvCells.of(source, line, false, in, limit, reading.notices()), reading);
  }

  /** The same for the rows below a header that was read, of a text or of a workbook. */
  static void read(CsvHeader header, CsvCells rows, Reading reading) throws IOException {
    for (int i = 0; i < header.names().size(); i++) {
      String name = header.names().get(i);
      if (!header.reads(i) && !name.isBlank()) {
        reading.notices().drop(name.strip().replace('\n', ' '));
      }
    }
    new CsvFile(header, rows, reading).read();
  }

  private void read() throws IOException {
    CsvRows.Row row = filled();
    while (row != null) {
      List<String> names = names(row);
      if (CsvHeader.isOne(names)) {
        CsvRows.Row next = filled();
        headerAgain(row, names, next);
        row = next;
      } else {
        entry(row);
        row = filled();
      }
    }
  }

  private CsvRows.@Nullable Row filled() throws IOException {
    CsvRows.Row row = rows.next();
    while (row != null && row.cells().stream().allMatch(CsvFile::isBlank)) {
      row = rows.next();
    }
    return row;
  }

  private static boolean isBlank(CsvRows.Cell cell) {
    return cell.isQuoted() ? cell.text().isEmpty() : cell.text().isBlank();
  }

  /* The row as a header. That of a file that was appended may follow a byte-order mark. */
  public static List<String> names(CsvRows.Row row) {
    return row.cells().stream()
        .map(CsvRows.Cell::text)
        .map(text -> text.startsWith(MARK) ? text.substring(1).replace("\"", "") : text)
        .toList();
  }

  /* Files were joined, or this is an entry that looks so. An export shows which: it is sorted. */
  private void headerAgain(CsvRows.Row row, List<String> names, CsvRows.@Nullable Row next)
      throws IOException {
    if (isOfExport(row, next)) {
      reading.notices().add(row.place(), "looks like a header, and is taken as an entry");
      entry(row);
    } else if (header.isLike(names)) {
      reading.notices().add(row.place(), "skipped, because it repeats the header");
    } else {
      throw row.place()
          .refused("a second header names different columns; import the files one by one");
    }
  }

  private boolean isOfExport(CsvRows.Row row, CsvRows.@Nullable Row next) {
    String key = text(row, header.key().index());
    boolean mayBeEntry =
        header.isQuoted()
            && header.key().field().form() == ByteForm.TEXT
            && header.value().field().form() == ByteForm.TEXT
            && !Field.isExpiry(text(row, header.expiry()))
            && row.cells().size() == header.names().size()
            && row.cells().stream().allMatch(CsvRows.Cell::isQuoted);
    return mayBeEntry
        && Arrays.compareUnsigned(lastKey, key.getBytes(UTF_8)) < 0
        && (next == null || key.compareTo(unguarded(text(next, header.key().index()))) < 0);
  }

  /* A workbook tells text from formulas, so an apostrophe in it is a part of the text. */
  private String unguarded(String cell) {
    return header.isOfSheet() ? cell : SpreadsheetCell.unguarded(cell);
  }

  private static String text(CsvRows.Row row, int column) {
    return column < 0 || column >= row.cells().size() ? "" : row.cells().get(column).text();
  }

  private void entry(CsvRows.Row row) throws IOException {
    for (int i = 0; i < row.cells().size(); i++) {
      boolean isUnnamed = i >= header.names().size() || header.names().get(i).isBlank();
      if (isUnnamed && !text(row, i).isEmpty()) {
        reading.notices().drop("column " + (i + 1));
      }
    }
    byte[] key = bytes(row, header.key());
    byte[] value = bytes(row, header.value());
    String expiry = meant(row, header.expiry(), JsonEntry.EXPIRY, false);
    reading.entry(row.place(), key, value, expiry == null ? 0 : row.place().expiry(expiry));
    lastKey = key == null ? lastKey : key;
  }

  private byte @Nullable [] bytes(CsvRows.Row row, CsvHeader.Column column) throws IOException {
    Field field = column.field();
    String text = meant(row, column.index(), field.name(), field.form() == ByteForm.TEXT);
    return text == null ? null : row.place().bytes(field, text);
  }

  private @Nullable String meant(CsvRows.Row row, int column, String name, boolean isText)
      throws IOException {
    if (column < 0 || column >= row.cells().size()) {
      return null;
    }
    CsvRows.Cell cell = row.cells().get(column);
    try {
      return rows.text(row.place(), isText, cell);
    } catch (IllegalArgumentException e) {
      throw row.place()
          .refused(
              "the " + name + " is " + Place.quoted(cell.text()) + ", which " + e.getMessage());
    }
  }
}
