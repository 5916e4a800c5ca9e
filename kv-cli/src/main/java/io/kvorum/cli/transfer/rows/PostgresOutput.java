// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import io.kvorum.api.KvException;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.transfer.format.CellOutput;
import io.kvorum.cli.transfer.format.Column;
import io.kvorum.cli.transfer.format.Place;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.tools.Rows;
import java.io.IOException;
import java.io.Writer;
import java.util.ArrayList;
import java.util.List;
import java.util.SequencedMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes rows for PostgreSQL's {@code COPY (format csv, header)}. Null is an empty cell, and every
 * other value is quoted. One thread.
 */
final class PostgresOutput implements RowOutput {

  /** Before version 18, psql ends the data at such a line even within a quoted cell. */
  private static final Pattern END_MARKER = Pattern.compile("(?<=\n)\\\\\\.(?=\r?\n)");

  private final Description table;
  private final List<Column> columns;
  private final List<PostgresValues> values;
  private final Writer out;

  /**
   * Writes the header.
   *
   * @param extra the names of the columns that follow the fields
   */
  PostgresOutput(Description table, List<String> extra, Writer out) throws IOException {
    SequencedMap<Column, String> names = new KeyColumns(table).inPostgres();
    this.table = table;
    this.columns = List.copyOf(names.keySet());
    this.values = columns.stream().map(PostgresValues::new).toList();
    this.out = out;
    out.write(
        Stream.concat(names.values().stream(), extra.stream())
            .map(name -> name.matches("[\\w:]+") ? name : quoted(name))
            .collect(Collectors.joining(",", "", "\n")));
  }

  @Override
  public CellOutput.Part layOut(Stream<Line> lines) {
    List<Line> all = lines.toList();
    return () -> {
      for (Line line : all) {
        add(line.row(), line.extra());
      }
    };
  }

  private void add(Rows.Row row, List<String> extra) throws IOException {
    List<@Nullable String> cells = cells(row);
    extra.forEach(cell -> cells.add(cell.isEmpty() ? null : cell));
    out.write(
        cells.stream()
            .map(cell -> cell == null ? "" : quoted(cell))
            .collect(Collectors.joining(",", "", "\n")));
  }

  private List<@Nullable String> cells(Rows.Row row) {
    List<@Nullable String> cells = new ArrayList<>(columns.size());
    for (int i = 0; i < columns.size(); i++) {
      Object value = columns.get(i).get(row.fields());
      try {
        cells.add(value == null ? null : values.get(i).write(value));
      } catch (IllegalArgumentException e) {
        throw new KvException(
            Shown.sentence(
                "PostgreSQL would refuse field "
                    + columns.get(i)
                    + " of row "
                    + Place.quoted(row.keyText())
                    + " in "
                    + table
                    + ", which "
                    + e.getMessage()
                    + "; correct the row, or export JSON lines"),
            e);
      }
    }
    return cells;
  }

  /* COPY lets the quotes close before the marker, and open again after it. */
  private static String quoted(String cell) {
    String text = cell.replace("\"", "\"\"");
    return '"'
        + (text.contains("\n\\.") ? END_MARKER.matcher(text).replaceAll("\"$0\"") : text)
        + '"';
  }

  @Override
  public List<String> finish() throws IOException {
    out.flush();
    return values.stream().flatMap(column -> column.notice().stream()).toList();
  }
}
