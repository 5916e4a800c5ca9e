// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static java.util.Objects.requireNonNull;

import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.transfer.format.Column;
import io.kvorum.cli.transfer.format.CsvFile;
import io.kvorum.cli.transfer.format.FileFormat;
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
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.commons.csv.CSVPrinter;
import org.dhatim.fastexcel.Worksheet;
import org.jspecify.annotations.Nullable;

/** Lays the rows of a table out in a file, with one column for each field. One thread. */
interface RowOutput {

  void add(Rows.Row row) throws IOException;

  /** Follows the last row, and returns what a user of the file should know. */
  List<String> finish() throws IOException;

  static RowOutput of(FileFormat format, Description table, OutputStream out) throws IOException {
    List<Column> columns =
        table.fields().stream().map(field -> new Column(List.of(field))).toList();
    List<String> header = columns.stream().map(Column::toString).toList();
    String key = requireNonNull(table.keyField());
    return switch (format) {
      case JSON -> new Lines(Target.text(out));
      case CSV, TSV -> {
        StringBuilder lines = new StringBuilder();
        CSVPrinter printer = CsvFile.printer(lines, format == FileFormat.CSV ? ',' : '\t');
        printer.printRecord(header.stream().map(SpreadsheetCell::guarded).toList());
        yield new Csv(printer, lines, Target.text(out), key, columns, new LinkedHashSet<>());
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

  record Lines(Writer out) implements RowOutput {
    @Override
    public void add(Rows.Row row) throws IOException {
      out.write(Shown.json(Json.text(row.fields())));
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
   * @param fragile the fields with a value that a spreadsheet would change
   */
  record Csv(
      CSVPrinter printer,
      StringBuilder lines,
      Writer out,
      String key,
      List<Column> columns,
      Set<String> fragile)
      implements RowOutput {

    private static final Pattern RETYPED =
        Pattern.compile(
            "0\\d+|-?\\d{12,}|-?\\d+([-.,/:eE]-?\\d+){1,2}|[-\\dT:]+\\.\\d{4,}|(?i:true|false)");

    @Override
    public void add(Rows.Row row) throws IOException {
      Map<String, Object> fields = row.fields();
      for (Column column : columns) {
        Object value = column.get(fields);
        String cell = cell(key, column, value);
        if (mayBeRetyped(cell)
            && !fragile.contains(column.field().name())
            && column.isRetypable()
            && RETYPED.matcher(cell).matches()) {
          fragile.add(column.field().name());
        }
        printer.print(value instanceof Json.Numeral ? cell : SpreadsheetCell.guarded(cell));
      }
      printer.println();
      out.append(lines);
      lines.setLength(0);
    }

    /* Spares most texts the pattern. */
    private static boolean mayBeRetyped(String cell) {
      return !cell.isEmpty() && "0123456789-:tTfF".indexOf(cell.charAt(0)) >= 0;
    }

    @Override
    public List<String> finish() throws IOException {
      out.append(lines).flush();
      return fragile.isEmpty()
          ? List.of()
          : List.of(
              "a spreadsheet may change values of "
                  + String.join(", ", fragile)
                  + " in this file, such as 007 to 7, or 1.085 to 1085; for a spreadsheet, export .xlsx");
    }
  }

  record Sheet(SheetWriter out, String key, List<Column> columns) implements RowOutput {
    @Override
    public void add(Rows.Row row) throws IOException {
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
                  + InputRow.quoted(row.keyText())
                  + " is too long for a cell; export CSV or JSON lines");
        }
        cells.add(cell);
      }
      out.row(cells);
    }

    @Override
    public List<String> finish() throws IOException {
      out.finish();
      return List.of();
    }
  }
}
