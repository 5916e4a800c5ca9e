// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import io.kvorum.api.KvException;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.transfer.format.Column;
import io.kvorum.cli.transfer.format.Target;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.tools.Rows;
import java.io.IOException;
import java.io.OutputStream;
import java.io.Writer;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Writes rows for PostgreSQL's {@code COPY (format csv, header)}. Null is an empty cell, and every
 * other value is quoted. One thread.
 *
 * <p>Until the end, text is passed on only up to an opening quote. So {@code COPY} refuses the
 * output of a failed export even in a pipe, where it would otherwise commit the first rows.
 */
final class PostgresOutput implements RowOutput {

  private static final int BUFFER_CHARS = 1 << 16;

  /** Before version 18, psql ends the data at such a line even within a quoted cell. */
  private static final Pattern END_MARKER = Pattern.compile("(?<=\n)\\\\\\.(?=\r?\n)");

  private final List<Column> columns;
  private final List<PostgresValues> values;
  private final Writer out;
  private final StringBuilder pending = new StringBuilder();

  PostgresOutput(Description table, OutputStream out) {
    KeyColumns key = new KeyColumns(table);
    columns = key.flatRow();
    values = columns.stream().map(PostgresValues::new).toList();
    this.out = Target.text(out);
    pending.append(columns.stream().map(key::nameOf).collect(Collectors.joining(",", "", "\n")));
  }

  @Override
  public void add(Rows.Row row) throws IOException {
    List<@Nullable String> cells = cells(row);
    for (int i = 0; i < cells.size(); i++) {
      pending.append(i == 0 ? "" : ",");
      String cell = cells.get(i);
      if (cell != null) {
        pending.append('"');
        if (pending.length() > BUFFER_CHARS) {
          flush();
        }
        pending.append(escaped(cell)).append('"');
      }
    }
    pending.append('\n');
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
                    + InputRow.quoted(row.keyText())
                    + ", which "
                    + e.getMessage()
                    + "; correct the row, or export JSON lines"),
            e);
      }
    }
    return cells;
  }

  /* COPY lets the quotes close before the marker, and open again after it. */
  private static String escaped(String cell) {
    String text = cell.replace("\"", "\"\"");
    return text.contains("\n\\.") ? END_MARKER.matcher(text).replaceAll("\"$0\"") : text;
  }

  private void flush() throws IOException {
    out.append(pending).flush();
    pending.setLength(0);
  }

  @Override
  public List<String> finish() throws IOException {
    flush();
    return values.stream().flatMap(column -> column.notice().stream()).toList();
  }
}
