// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static java.util.Objects.requireNonNull;

import io.kvorum.cli.text.Shown;
import io.kvorum.cli.transfer.format.CellOutput;
import io.kvorum.cli.transfer.format.Column;
import io.kvorum.cli.transfer.format.FileFormat;
import io.kvorum.cli.transfer.format.Place;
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
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Lays the rows of a table out in a file, with one column for each field. One thread. */
interface RowOutput {

  /** A row, and the cells that follow its fields; an empty one is null. */
  record Line(Rows.Row row, List<String> extra) {}

  /** Does as much of the work for these rows as any thread can do. */
  CellOutput.Part layOut(Stream<Line> lines) throws IOException;

  /** Follows the last row, and returns what a user of the file should know. */
  List<String> finish() throws IOException;

  static RowOutput of(FileFormat format, Description table, List<String> extra, OutputStream out)
      throws IOException {
    if (format == FileFormat.JSON) {
      return new Lines(Target.text(out), extra);
    }
    List<Column> columns =
        table.fields().stream().map(field -> new Column(List.of(field))).toList();
    List<String> header =
        Stream.concat(columns.stream().map(Column::toString), extra.stream()).toList();
    return new Cells(
        CellOutput.of(format, out, "rows", header), requireNonNull(table.keyField()), columns);
  }

  record Lines(Writer out, List<String> extraNames) implements RowOutput {
    @Override
    public CellOutput.Part layOut(Stream<Line> lines) {
      String text = lines.map(this::textOf).collect(Collectors.joining());
      return () -> out.write(text);
    }

    private String textOf(Line line) {
      Map<String, @Nullable Object> fields = new LinkedHashMap<>(line.row().fields());
      List<String> extra = line.extra();
      for (int i = 0; i < extra.size(); i++) {
        fields.put(extraNames.get(i), extra.get(i).isEmpty() ? null : extra.get(i));
      }
      return Shown.json(Json.text(fields)) + '\n';
    }

    @Override
    public List<String> finish() throws IOException {
      out.flush();
      return List.of();
    }
  }

  record Cells(CellOutput out, String key, List<Column> columns) implements RowOutput {
    @Override
    public CellOutput.Part layOut(Stream<Line> lines) throws IOException {
      return out.layOut(lines.map(line -> cellsOf(line.row(), line.extra())));
    }

    private CellOutput.Row cellsOf(Rows.Row row, List<String> extra) {
      List<Object> cells = new ArrayList<>();
      for (Column column : columns) {
        Object value = column.get(row.fields());
        if (value instanceof Map || value instanceof List) {
          cells.add(TextCell.literal(value));
        } else if (value instanceof String text && column.isVerbatim()) {
          cells.add(TextCell.write(text, key));
        } else {
          cells.add(value == null ? "" : value);
        }
      }
      cells.addAll(extra);
      return new CellOutput.Row(cells, () -> "row " + Place.quoted(row.keyText()));
    }

    @Override
    public List<String> finish() throws IOException {
      out.finish();
      return List.of();
    }
  }
}
