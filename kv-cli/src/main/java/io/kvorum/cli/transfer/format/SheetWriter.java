// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.zip.Deflater;
import org.dhatim.fastexcel.RichText;
import org.dhatim.fastexcel.Workbook;
import org.dhatim.fastexcel.Worksheet;

/**
 * Writes a workbook of one sheet. Its cells and columns have the format Text, so a spreadsheet
 * retypes neither a value nor what a user types later. One thread.
 */
public final class SheetWriter {

  public static final int MAX_CELL_CHARS = 32_767;

  private static final int FLUSH_CHARS = 1 << 16;
  private static final int COLUMN_WIDTH = 40;
  private static final String TEXT_FORMAT = "@";

  private final OutputStream out;
  private final Workbook workbook;
  private final Worksheet sheet;
  private final int columns;
  private int rows;
  private int unflushedChars;

  public SheetWriter(OutputStream out, String name, List<String> header) throws IOException {
    this.out = new BufferedOutputStream(out, 1 << 16);
    this.workbook = new Workbook(this.out, "Kvorum", null);
    // At a higher level, repetitive values would shrink more than an import allows.
    workbook.setCompressionLevel(Deflater.BEST_SPEED);
    this.sheet = workbook.newWorksheet(name);
    this.columns = header.size();
    for (int column = 0; column < columns; column++) {
      sheet.width(column, COLUMN_WIDTH);
      sheet.style(column).format(TEXT_FORMAT).set();
    }
    sheet.freezePane(0, 1);
    row(header);
  }

  /** The number of rows so far, with the header. */
  public int rows() {
    return rows;
  }

  public void row(List<String> texts) throws IOException {
    for (int column = 0; column < columns; column++) {
      String text = XlsxText.escaped(texts.get(column));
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

  public void finish() throws IOException {
    workbook.finish();
    out.flush();
  }
}
