// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Shown;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.function.Supplier;
import java.util.zip.Deflater;
import org.dhatim.fastexcel.RichText;
import org.dhatim.fastexcel.Workbook;
import org.dhatim.fastexcel.Worksheet;

/**
 * Writes a workbook of one sheet. Its cells and columns have the format Text, so a spreadsheet
 * retypes neither a value nor what a user types later. One thread.
 */
final class SheetWriter implements CellOutput {

  private static final int MAX_CELL_CHARS = 32_767;
  private static final int FLUSH_CHARS = 1 << 16;
  private static final int COLUMN_WIDTH = 40;
  private static final String TEXT_FORMAT = "@";

  private final OutputStream out;
  private final Workbook workbook;
  private final Worksheet sheet;
  private final List<String> header;
  private int rows;
  private int unflushedChars;

  SheetWriter(OutputStream out, String name, List<String> header) {
    this.out = new BufferedOutputStream(out, 1 << 16);
    this.workbook = new Workbook(this.out, "Kvorum", null);
    // At a higher level, repetitive values would shrink more than an import allows.
    workbook.setCompressionLevel(Deflater.BEST_SPEED);
    this.sheet = workbook.newWorksheet(name);
    this.header = header;
    for (int column = 0; column < header.size(); column++) {
      sheet.width(column, COLUMN_WIDTH);
      sheet.style(column).format(TEXT_FORMAT).set();
    }
    sheet.freezePane(0, 1);
  }

  @Override
  public void row(List<?> cells, Supplier<String> name) throws IOException {
    if (rows == Worksheet.MAX_ROWS) {
      throw new InvalidInputException(
          "too much to export: a sheet holds only " + (rows - 1) + " rows; export JSON lines");
    }
    for (int column = 0; column < header.size(); column++) {
      String cell = cells.get(column).toString();
      if (cell.length() > MAX_CELL_CHARS) {
        throw new InvalidInputException(
            ("the " + Shown.text(header.get(column)) + " of " + name.get())
                + (" has " + cell.length() + " characters, but a cell holds at most ")
                + (MAX_CELL_CHARS + "; export JSON lines"));
      }
      String text = XlsxText.escaped(cell);
      if (!text.isEmpty()) {
        // A plain inline string would lose its outer spaces, and a shared one stays in memory.
        sheet.inlineString(rows, column, RichText.builder().run(text).end().build());
      }
      sheet.style(rows, column).format(TEXT_FORMAT).set();
      unflushedChars += text.length() + 1;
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
}
