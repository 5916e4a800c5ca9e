// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static java.util.Objects.requireNonNull;

import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.transfer.format.Column;
import io.kvorum.cli.transfer.format.CsvFile;
import io.kvorum.cli.transfer.format.FileFormat;
import io.kvorum.cli.transfer.format.Place;
import io.kvorum.cli.transfer.format.SheetWriter;
import io.kvorum.cli.transfer.format.SpreadsheetCell;
import io.kvorum.cli.transfer.format.Target;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.tools.Rows;
import java.io.IOException;
import java.io.OutputStream;
import java.io.Writer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.commons.csv.CSVPrinter;
import org.dhatim.fastexcel.Worksheet;
import org.jspecify.annotations.Nullable;

/** Lays the rows of a table out in a file, with one column for each field. One thread. */
interface RowOutput {

  /**
   * Adds a row.
   *
   * @param extra the cells that follow the fields; an empty one is null
   */
  void add(Rows.Row row, List<String> extra) throws IOException;

  /** Follows the last row, and returns what a user of the file should know. */
  List<String> finish() throws IOException;

  static RowOutput of(FileFormat format, Description table, List<String> extra, OutputStream out)
      throws IOException {
    List<Column> columns =
        table.fields().stream().map(field -> new Column(List.of(field))).toList();
    List<String> header =
        Stream.concat(columns.stream().map(Column::toString), extra.stream()).toList();
    String key = requireNonNull(table.keyField());
    return switch (format) {
      case JSON -> new Lines(Target.text(out), extra);
      case CSV, TSV -> {
        StringBuilder lines = new StringBuilder();
        CSVPrinter printer = CsvFile.printer(lines, format == FileFormat.CSV ? ',' : '\t');
        printer.printRecord(header.stream().map(SpreadsheetCell::guarded).toList());
        yield new Csv(printer, lines, Target.text(out), key, columns);
      }
      case XLSX -> new Sheet(new SheetWriter(out, "rows", header), key, columns);
    };
  }

  private static String cell(String key, Column column, @Nullable Object value) {
    if (value instanceof Map || value instanceof List) {
      return TextCell.literal(value);
    }
    return value instanceof String text && column.isVerbatim()
        ? TextCell.write(text, key)
        : Objects.toString(value, "");
  }

  record Lines(Writer out, List<String> extraNames) implements RowOutput {
    @Override
    public void add(Rows.Row row, List<String> extra) throws IOException {
      Map<String, @Nullable Object> fields = new LinkedHashMap<>(row.fields());
      for (int i = 0; i < extra.size(); i++) {
        fields.put(extraNames.get(i), extra.get(i).isEmpty() ? null : extra.get(i));
      }
      out.write(Shown.json(Json.text(fields)));
      out.write('\n');
    }

    @Override
    public List<String> finish() throws IOException {
      out.flush();
      return List.of();
    }
  }

  /**
   * Separated values.
   *
   * @param lines collects the printer's many short writes
   */
  record Csv(CSVPrinter printer, StringBuilder lines, Writer out, String key, List<Column> columns)
      implements RowOutput {

    @Override
    public void add(Rows.Row row, List<String> extra) throws IOException {
      Map<String, Object> fields = row.fields();
      for (Column column : columns) {
        Object value = column.get(fields);
        String cell = cell(key, column, value);

        printer.print(value instanceof Json.Numeral ? cell : SpreadsheetCell.guarded(cell));
      }
      printer.printRecord(extra);
      out.append(lines);
      lines.setLength(0);
    }

    @Override
    public List<String> finish() throws IOException {
      out.append(lines).flush();
      return List.of();
    }
  }

  record Sheet(SheetWriter out, String key, List<Column> columns) implements RowOutput {
    @Override
    public void add(Rows.Row row, List<String> extra) throws IOException {
      if (out.rows() == Worksheet.MAX_ROWS) {
        throw new InvalidInputException(
            "too many rows to export: a sheet holds only "
                + (Worksheet.MAX_ROWS - 1)
                + " rows; export CSV or JSON lines");
      }
      Map<String, Object> fields = row.fields();
      List<String> cells = new ArrayList<>();
      for (Column column : columns) {
        String cell = cell(key, column, column.get(fields));
        if (cell.length() > SheetWriter.MAX_CELL_CHARS) {
          throw new InvalidInputException(
              "field "
                  + Shown.text(column.toString())
                  + " of row "
                  + Place.quoted(row.keyText())
                  + " is too long for a cell; export CSV or JSON lines");
        }
        cells.add(cell);
      }
      cells.addAll(extra);
      out.row(cells);
    }

    @Override
    public List<String> finish() throws IOException {
      out.finish();
      return List.of();
    }
  }
}
