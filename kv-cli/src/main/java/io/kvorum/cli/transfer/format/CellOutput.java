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
    if (format != FileFormat.XLSX) {
      return new Csv(Target.text(out), format == FileFormat.TSV ? '\t' : ',', header);
    }
    CellOutput cells = new SheetWriter(out, name, header);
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

  /**
   * Quotes every cell below the header, so that no spreadsheet trims or splits one. The header has
   * the mark of an export, see {@link CsvHeader.Line}.
   */
  final class Csv implements CellOutput {
    private final Writer out;
    private final StringBuilder line = new StringBuilder(); // collects many short writes
    private final CSVPrinter printer;

    private Csv(Writer out, char separator, List<String> header) throws IOException {
      this.out = out;
      CSVFormat.Builder format = CSVFormat.DEFAULT.builder().setQuoteMode(QuoteMode.ALL);
      printer = format.setDelimiter(separator).setRecordSeparator('\n').get().print(line);
      int marked = CsvHeader.marked(header);
      for (int i = 0; i < header.size(); i++) {
        String name = header.get(i);
        boolean isBare = i != marked && CsvHeader.isPlain(name);
        line.append(i == 0 ? "" : String.valueOf(separator))
            .append(
                isBare ? name : '"' + SpreadsheetCell.guarded(name).replace("\"", "\"\"") + '"');
      }
      endLine();
    }

    @Override
    public void row(List<?> cells, Supplier<String> name) throws IOException {
      for (Object cell : cells) {
        printer.print(cell instanceof String text ? SpreadsheetCell.guarded(text) : cell);
      }
      endLine();
    }

    private void endLine() throws IOException {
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
