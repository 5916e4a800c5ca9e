// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import java.io.IOException;
import java.io.OutputStream;
import java.io.Writer;
import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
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

  /** The arguments of {@link #row}. */
  record Row(List<?> cells, Supplier<String> name) {}

  /** Rows that are ready to be added. */
  interface Part {
    void add() throws IOException;
  }

  /** Does as much of the work for these rows as any thread can do. */
  default Part layOut(Stream<Row> rows) throws IOException {
    List<Row> all = rows.toList();
    return () -> {
      for (Row each : all) {
        row(each.cells(), each.name());
      }
    };
  }

  void finish() throws IOException;

  /**
   * Quotes every cell below the header, so that no spreadsheet trims or splits one. The header has
   * the mark of an export, see {@link CsvHeader.Line}.
   */
  final class Csv implements CellOutput {
    private final Writer out;
    private final CSVFormat format;

    private Csv(Writer out, char separator, List<String> header) throws IOException {
      this.out = out;
      CSVFormat.Builder quoted = CSVFormat.DEFAULT.builder().setQuoteMode(QuoteMode.ALL);
      format = quoted.setDelimiter(separator).setRecordSeparator('\n').get();
      int marked = CsvHeader.marked(header);
      for (int i = 0; i < header.size(); i++) {
        String name = header.get(i);
        boolean isBare = i != marked && CsvHeader.isPlain(name);
        out.append(i == 0 ? "" : String.valueOf(separator))
            .append(
                isBare ? name : '"' + SpreadsheetCell.guarded(name).replace("\"", "\"\"") + '"');
      }
      out.write('\n');
    }

    @Override
    public void row(List<?> cells, Supplier<String> name) throws IOException {
      layOut(Stream.of(new Row(cells, name))).add();
    }

    @Override
    public Part layOut(Stream<Row> rows) throws IOException {
      StringBuilder lines = new StringBuilder();
      CSVPrinter printer = format.print(lines);
      for (Iterator<Row> rest = rows.iterator(); rest.hasNext(); ) {
        for (Object cell : rest.next().cells()) {
          printer.print(cell instanceof String text ? SpreadsheetCell.guarded(text) : cell);
        }
        printer.println();
      }
      return () -> out.append(lines);
    }

    @Override
    public void finish() throws IOException {
      out.flush();
    }
  }
}
