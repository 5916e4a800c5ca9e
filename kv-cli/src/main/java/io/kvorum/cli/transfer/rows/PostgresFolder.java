// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KvException;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.transfer.format.Column;
import io.kvorum.cli.transfer.format.Target;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.tools.Rows;
import java.io.IOException;
import java.io.OutputStream;
import java.io.Writer;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Lays tables out as scripts for psql. {@link #SCRIPT} creates the tables, includes a file with the
 * rows of each, and adds the primary keys, all in one transaction. One thread.
 */
final class PostgresFolder {
  /*
   * The rows stand in scripts and not in CSV files, because only \ir finds a file beside the
   * script: \copy looks in the working directory. After a failed COPY, psql would run the rows as
   * commands, so each file first tells it to stop at an error.
   *
   * Names are qualified, because PostgreSQL looks for a bare name in its catalog first. The keys
   * come last, so that the name of an index never takes that of a table.
   */

  static final String SCRIPT = "load.sql";

  private static final String PREAMBLE = "\\set ON_ERROR_STOP on\n\\encoding UTF8\n";
  private static final String EXPIRY_COLUMN = "expire_at";
  private static final int MAX_NAME_BYTES = 63;

  private final List<Table> tables = new ArrayList<>();

  /** Writes nothing yet, and refuses tables or fields that PostgreSQL could not tell apart. */
  PostgresFolder(List<Rows> all) {
    List<String> own = all.stream().map(rows -> rows.description().name()).toList();
    List<String> names = identifiers("tables", own, PostgresNames.of(own));
    for (int i = 0; i < all.size(); i++) {
      // The number keeps names apart on a file system that ignores letter case.
      tables.add(new Table(all.get(i), names.get(i), (i + 1) + "-" + own.get(i) + ".sql"));
    }
  }

  List<Table> tables() {
    return tables;
  }

  /** The text of {@link #SCRIPT}, once the rows of all tables are written. */
  String script(long timestamp) {
    return ("-- Tables of Kvorum at commit timestamp " + timestamp + ". Run with psql -f.\n")
        + (PREAMBLE + "BEGIN;\nSELECT current_schema() AS schema \\gset\n\n")
        + tables.stream()
            .map(table -> table.definition() + "\\ir " + table.file + "\n\n")
            .collect(Collectors.joining())
        + tables.stream().map(Table::constraint).collect(Collectors.joining())
        + "COMMIT;\n";
  }

  /** Cuts names as PostgreSQL does, and refuses two that are then the same. */
  private static List<String> identifiers(String kind, List<?> owners, List<String> names) {
    Map<String, Object> taken = new HashMap<>();
    List<String> all = new ArrayList<>();
    for (int i = 0; i < names.size(); i++) {
      CharBuffer chars = CharBuffer.wrap(names.get(i));
      var _ = UTF_8.newEncoder().encode(chars, ByteBuffer.allocate(MAX_NAME_BYTES), true);
      String name = chars.flip().toString();
      if (name.indexOf('\0') >= 0) { // psql would end the line there, and miss the closing quote
        throw new KvException(
            Shown.sentence("the " + kind + " have the invalid name " + name), null);
      }
      Object other = taken.put(name, owners.get(i));
      if (other != null) {
        throw new KvException(
            Shown.sentence(
                ("two " + kind + ", " + other + " and " + owners.get(i) + ", would be " + name)
                    + (" in PostgreSQL, whose names end after " + MAX_NAME_BYTES + " bytes;")
                    + " rename one, or export each table by its name"),
            null);
      }
      all.add(name);
    }
    return all;
  }

  private static String quoted(String name) {
    return '"' + name.replace("\"", "\"\"") + '"';
  }

  private static String list(List<String> names) {
    return names.stream().map(PostgresFolder::quoted).collect(Collectors.joining(", ", "(", ")"));
  }

  /** One table. Its rows show whether it needs a column of expiries, and can have a primary key. */
  static final class Table {
    final Rows rows;
    final String file;

    private final String name;
    private final List<Column> columns;
    private final List<Column> key;
    private final List<String> names;
    private final String expiryName;

    private boolean hasExpiries;
    private boolean hasNullInKey;

    private Table(Rows rows, String name, String file) {
      this.rows = rows;
      this.name = ":\"schema\"." + quoted(name);
      this.file = file;
      Description table = rows.description();
      KeyColumns keys = new KeyColumns(table);
      columns = keys.flatRow();
      key = columns.stream().filter(keys::contains).toList();
      names = identifiers("fields of " + table, columns, keys.postgresNames());
      expiryName = names.contains(EXPIRY_COLUMN) ? Baseline.EXPIRY_COLUMN : EXPIRY_COLUMN;
    }

    /** Begins its file. The first row that expires begins a second COPY, with one more column. */
    RowOutput output(OutputStream file) throws IOException {
      Writer out = Target.text(file);
      PostgresOutput csv = new PostgresOutput(rows.description(), out);
      out.write(PREAMBLE);
      beginCopy(csv, out);
      return new RowOutput() {
        @Override
        public void add(Rows.Row row, List<String> expiry) throws IOException {
          if (!hasExpiries && !expiry.isEmpty() && !expiry.get(0).isEmpty()) {
            hasExpiries = true;
            out.write("\\.\n");
            beginCopy(csv, out);
          }
          hasNullInKey |= key.stream().anyMatch(part -> part.get(row.fields()) == null);
          csv.add(row, hasExpiries ? expiry : List.of());
        }

        @Override
        public List<String> finish() throws IOException {
          out.write("\\.\n");
          List<String> notices = new ArrayList<>(csv.finish());
          if (hasNullInKey) {
            notices.add("a key has a null part, so the key becomes a unique constraint");
          }
          return notices.stream().map(notice -> rows.description() + ": " + notice).toList();
        }
      };
    }

    private void beginCopy(PostgresOutput csv, Writer out) throws IOException {
      List<String> all = new ArrayList<>(names);
      if (hasExpiries) {
        all.add(expiryName);
      }
      out.write("COPY " + name + " " + list(all) + " FROM STDIN (FORMAT csv, HEADER match);\n");
      csv.header(all);
    }

    private String definition() {
      return IntStream.range(0, columns.size())
              .mapToObj(
                  i -> quoted(names.get(i)) + " " + new PostgresValues(columns.get(i)).sqlType())
              .collect(Collectors.joining(",\n  ", "CREATE TABLE " + name + " (\n  ", ""))
          + (hasExpiries ? ",\n  " + quoted(expiryName) + " timestamptz" : "")
          + "\n);\n";
    }

    private String constraint() {
      return ("ALTER TABLE " + name + " ADD ")
          + (hasNullInKey ? "UNIQUE NULLS NOT DISTINCT " : "PRIMARY KEY ")
          + list(key.stream().map(part -> names.get(columns.indexOf(part))).toList())
          + ";\n";
    }
  }
}
