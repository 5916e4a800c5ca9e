// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import java.io.IOException;
import java.io.OutputStream;
import java.io.Writer;
import java.util.List;
import java.util.function.Supplier;
import org.apache.commons.csv.CSVFormat;
import org.apache.commons.csv.CSVPrinter;
import org.apache.commons.csv.QuoteMode;

/** Writes rows of cells for a spreadsheet, in which no text becomes a formula. One thread. */
public interface CellOutput {

  /**
   * Begins a file of CSV or TSV, or a workbook.
   *
   * @param name that of the sheet
   */
  static CellOutput of(FileFormat format, OutputStream out, String name, List<String> header)
      throws IOException {
    CellOutput cells =
        format == FileFormat.XLSX
            ? new SheetWriter(out, name, header)
            : new Csv(Target.text(out), format == FileFormat.TSV ? '\t' : ',');
    cells.row(header, () -> "the header");
    return cells;
  }

  /**
   * Adds a row of strings and numbers.
   *
   * @param name names the row if it is refused
   */
  void row(List<?> cells, Supplier<String> name) throws IOException;

  void finish() throws IOException;

  /** Quotes every cell, so that no spreadsheet trims or splits one. */
  final class Csv implements CellOutput {
    private final Writer out;
    private final StringBuilder line = new StringBuilder(); // collects many short writes
    private final CSVPrinter printer;

    private Csv(Writer out, char separator) throws IOException {
      this.out = out;
      CSVFormat.Builder format = CSVFormat.DEFAULT.builder().setQuoteMode(QuoteMode.ALL);
      printer = format.setDelimiter(separator).setRecordSeparator('\n').get().print(line);
    }

    @Override
    public void row(List<?> cells, Supplier<String> name) throws IOException {
      for (Object cell : cells) {
        printer.print(cell instanceof String text ? SpreadsheetCell.guarded(text) : cell);
      }
      printer.println();
      out.append(line);
      line.setLength(0);
    }

    @Override
    public void finish() throws IOException {
      out.flush();
    }
  }
}
