// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer;

import io.kvorum.api.KeyValue;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.ByteForm;
import io.kvorum.cli.text.Field;
import io.kvorum.cli.text.JsonEntry;
import io.kvorum.cli.text.Shown;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.zip.Deflater;
import org.dhatim.fastexcel.RichText;
import org.dhatim.fastexcel.Workbook;
import org.dhatim.fastexcel.Worksheet;
import org.jspecify.annotations.Nullable;

/**
 * Writes entries as a workbook of one sheet. Its cells and columns have the format Text, so a
 * spreadsheet retypes neither a value nor what a user types later. One thread.
 */
final class XlsxOutput implements EntryOutput {

  private static final int MAX_CELL_CHARS = 32_767;
  private static final int FLUSH_CHARS = 1 << 16;
  private static final int COLUMN_WIDTH = 40;
  private static final String TEXT_FORMAT = "@";

  private final OutputStream out;
  private final Workbook workbook;
  private final Worksheet sheet;
  private final Field key;
  private final Field value;
  private final int columns;
  private final int mostRows;
  private int rows;
  private int unflushedChars;
  private int fragile;
  private String firstFragile = "";

  XlsxOutput(OutputStream out, ByteForm keys, ByteForm values, boolean withExpiries)
      throws IOException {
    this(out, keys, values, withExpiries, Worksheet.MAX_ROWS);
  }

  XlsxOutput(OutputStream out, ByteForm keys, ByteForm values, boolean withExpiries, int mostRows)
      throws IOException {
    this.out = new BufferedOutputStream(out, 1 << 16);
    this.workbook = new Workbook(this.out, "Kvorum", null);
    // At a higher level, repetitive values would shrink more than an import allows.
    workbook.setCompressionLevel(Deflater.BEST_SPEED);
    this.sheet = workbook.newWorksheet("entries");
    this.key = new Field(true, keys);
    this.value = new Field(false, values);
    this.columns = withExpiries ? 3 : 2;
    this.mostRows = mostRows;
    for (int column = 0; column < columns; column++) {
      sheet.width(column, COLUMN_WIDTH);
      sheet.style(column).format(TEXT_FORMAT).set();
    }
    sheet.freezePane(0, 1);
    row(List.of(key.name(), value.name(), JsonEntry.EXPIRY));
  }

  @Override
  public void add(KeyValue entry, @Nullable Instant expiry) throws IOException {
    if (rows == mostRows) {
      throw new InvalidInputException(
          "a sheet holds "
              + (mostRows - 1)
              + " entries, and there are more; export them in parts with --prefix, or as JSON"
              + " lines");
    }
    List<String> texts =
        List.of(cell(key, entry), cell(value, entry), Objects.toString(expiry, ""));
    if (texts.stream().anyMatch(XlsxText::isFragile) && fragile++ == 0) {
      firstFragile = Shown.bytes(entry.key());
    }
    row(texts);
  }

  private static String cell(Field field, KeyValue entry) {
    String text = CsvFile.Output.text(field, entry, control -> false);
    if (text.length() > MAX_CELL_CHARS) {
      throw new InvalidInputException(
          "the "
              + field.name()
              + " of "
              + Shown.bytes(entry.key())
              + " has "
              + text.length()
              + " characters, and a cell holds "
              + MAX_CELL_CHARS
              + "; export JSON lines");
    }
    return text;
  }

  private void row(List<String> texts) throws IOException {
    for (int column = 0; column < columns; column++) {
      String text = XlsxText.escaped(texts.get(column));
      if (!text.isEmpty()) {
        // A plain inline string would lose its outer spaces, and a shared one stays in memory.
        sheet.inlineString(rows, column, RichText.builder().run(text).end().build());
      }
      sheet.style(rows, column).format(TEXT_FORMAT).set();
      unflushedChars += text.length();
    }
    rows++;
    if (unflushedChars >= FLUSH_CHARS) {
      sheet.flush();
      unflushedChars = 0;
    }
  }

  @Override
  public void finish() throws IOException {
    workbook.finish();
    out.flush();
  }

  @Override
  public List<String> warnings() {
    return fragile == 0
        ? List.of()
        : List.of(
            fragile
                + " entries, first "
                + firstFragile
                + ", have a carriage return or text like _x0041_, which a spreadsheet may change"
                + " when it saves; --values base64 and --keys base64 keep them");
  }
}
