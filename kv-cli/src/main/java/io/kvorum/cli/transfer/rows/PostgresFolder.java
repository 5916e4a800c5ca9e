// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static io.kvorum.cli.transfer.rows.PostgresNames.quoted;
import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import io.kvorum.cli.transfer.format.CellOutput;
import io.kvorum.cli.transfer.format.Column;
import io.kvorum.cli.transfer.format.Target;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.tools.Rows;
import java.io.IOException;
import java.io.OutputStream;
import java.io.Writer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Lays tables out as scripts for psql. {@link #SCRIPT} creates the tables, includes a file with the
 * rows of each, and adds the primary keys, all in one transaction. A refreshing script instead
 * empties the tables that a load has created before. One thread.
 */
final class PostgresFolder {
  /*
   * The rows stand in scripts and not in CSV files, because only \ir finds a file beside the
   * script: \copy looks in the working directory. After a failed COPY, psql would run the rows as
   * commands, so each file first tells it to stop at an error.
   *
   * Names are qualified, because PostgreSQL looks for a bare name in its catalog first. The keys
   * come last, so that the name of an index never takes that of a table.
   *
   * A refresh knows its tables by their comments. It truncates them, because a DELETE would follow
   * foreign keys into other tables. A transaction with an older snapshot would then find them
   * empty, unless COPY freezes the rows. FREEZE does not work behind psql's own savepoints.
   * Without ONLY, a change of columns would reach the tables that inherit them.
   */

  static final String SCRIPT = "load.sql";

  private static final String PREAMBLE = "\\set ON_ERROR_STOP on\n\\encoding UTF8\n";
  private static final String EXPIRY_COLUMN = "expire_at";

  private static final String REFRESH_SETTINGS =
      """
      \\set ON_ERROR_ROLLBACK off
      SET LOCAL client_min_messages = warning;
      SET CONSTRAINTS ALL DEFERRED;
      """;

  private static final String REFRESH =
      """
      SELECT to_regclass({id}) IS NULL AS {isNew} \\gset
      \\if :{isNew}
      {create}\\else
      DO $$ BEGIN
        IF obj_description({id}::regclass, 'pg_class') IS DISTINCT FROM {comment} THEN
          RAISE 'no earlier load has created %, so its rows are not replaced', {id}
            USING HINT = format('If it is a copy, run: COMMENT ON TABLE %s IS %L', {id}, {comment});
        END IF;
      END $$;
      {alter}\\endif
      """;

  private static final Pattern PLACEHOLDER = Pattern.compile("\\{(\\w+)}");

  private final List<Table> tables = new ArrayList<>();
  private final boolean withExpiries;
  private final boolean refreshes;

  /** Writes nothing yet, and refuses tables or fields that PostgreSQL could not tell apart. */
  PostgresFolder(List<Rows> all, boolean withExpiries, boolean refreshes) {
    this.withExpiries = withExpiries;
    this.refreshes = refreshes;
    List<String> own = all.stream().map(rows -> rows.description().name()).toList();
    List<String> names = PostgresNames.cut("tables", own, PostgresNames.of(own));
    for (int i = 0; i < all.size(); i++) {
      tables.add(new Table(all.get(i), names.get(i), i + 1));
    }
  }

  List<Table> tables() {
    return tables;
  }

  /** The text of {@link #SCRIPT}, once the rows of all tables are written. */
  String script(long timestamp) {
    String preparation =
        refreshes
            ? REFRESH_SETTINGS
                + each(Table::createOrAdapt)
                + tables.stream()
                    .map(table -> "ONLY " + table.name)
                    .collect(joining(", ", "TRUNCATE ", ";\n"))
            : each(Table::create);
    return ("-- Tables of Kvorum at commit timestamp " + timestamp + ". Run with psql -f.\n")
        + (PREAMBLE + "BEGIN;\nSELECT current_schema() AS schema \\gset\n\n")
        + preparation
        + each(table -> "\\ir " + table.file + "\n")
        + each(table ->
            refreshes
                ? "\\if :" + table.isNew + "\n" + table.addKey() + "\\endif\n"
                : table.addKey())
        + "COMMIT;\n";
  }

  private String each(Function<Table, String> statements) {
    return tables.stream().map(statements).collect(joining("", "", "\n"));
  }

  private static String literal(String text) {
    return "'" + text.replace("'", "''") + "'";
  }

  private static String list(Collection<String> names) {
    return names.stream().map(PostgresNames::quoted).collect(joining(", ", "(", ")"));
  }

  /** One table. Its rows show whether it can have a primary key. */
  final class Table {
    final Rows rows;
    final String file;

    private final String name;

    /** An expression for the name as a text. */
    private final String id;

    /** The variable of psql that tells whether this load creates the table. */
    private final String isNew;

    private final String comment;
    private final Map<Column, String> names;
    private final Map<Column, String> key = new LinkedHashMap<>();
    private final List<String> extra;

    /** Of all columns, by their names. */
    private final Map<String, String> types = new LinkedHashMap<>();

    private boolean hasNullInKey;

    private Table(Rows rows, String name, int number) {
      Description table = rows.description();
      this.rows = rows;
      this.name = ":\"schema\"." + quoted(name);
      // The number keeps names apart on a file system that ignores letter case.
      file = number + "-" + table.name() + ".sql";
      id = "format('%I.%I', current_schema(), " + literal(name) + ")";
      isNew = "is_new_" + number;
      comment = literal("A copy of the Kvorum table " + table.name());
      KeyColumns keys = new KeyColumns(table);
      names = keys.inPostgres();
      names.forEach((column, own) -> {
        types.put(own, new PostgresValues(column).sqlType());
        if (keys.contains(column)) {
          key.put(column, own);
        }
      });
      String expiry = types.containsKey(EXPIRY_COLUMN) ? Baseline.EXPIRY_COLUMN : EXPIRY_COLUMN;
      extra = withExpiries ? List.of(expiry) : List.of();
      extra.forEach(own -> types.put(own, "timestamptz"));
    }

    /** Begins its file. */
    RowOutput output(OutputStream file) throws IOException {
      Writer out = Target.text(file);
      out.write(PREAMBLE + "COPY " + name + " " + list(types.keySet()));
      out.write(" FROM STDIN (FORMAT csv, HEADER match" + (refreshes ? ", FREEZE" : "") + ");\n");
      PostgresOutput csv = new PostgresOutput(rows.description(), extra, out);
      return new RowOutput() {
        @Override
        public CellOutput.Part layOut(Stream<Line> lines) {
          List<Line> all = lines.toList();
          return () -> {
            hasNullInKey |= all.stream().anyMatch(line -> hasNullInKey(line.row()));
            csv.layOut(all.stream()).add();
          };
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

    private boolean hasNullInKey(Rows.Row row) {
      return key.keySet().stream().anyMatch(part -> part.get(row.fields()) == null);
    }

    private String create() {
      return ("CREATE TABLE " + name + " (\n" + columns("") + "\n);\n")
          + ("COMMENT ON TABLE " + name + " IS " + comment + ";\n");
    }

    private String columns(String action) {
      return types.entrySet().stream()
          .map(column -> "  " + action + quoted(column.getKey()) + " " + column.getValue())
          .collect(joining(",\n"));
    }

    private String addKey() {
      return ("ALTER TABLE " + name + " ADD ")
          + (hasNullInKey ? "UNIQUE NULLS NOT DISTINCT " : "PRIMARY KEY ")
          + (list(key.values()) + ";\n");
    }

    private String createOrAdapt() {
      String alter =
          renameColumns()
              + ("ALTER TABLE ONLY " + name + "\n" + columns("ADD IF NOT EXISTS ") + ";\n")
              + refuseOtherTypes()
              + (hasNullInKey ? admitNullInKey() : "");
      Map<String, String> parts =
          Map.of("id", id, "isNew", isNew, "comment", comment, "create", create(), "alter", alter);
      return PLACEHOLDER
          .matcher(REFRESH)
          .replaceAll(found -> Matcher.quoteReplacement(requireNonNull(parts.get(found.group(1)))));
    }

    /* Views and indexes follow a renamed column. */
    private String renameColumns() {
      StringBuilder statements = new StringBuilder();
      names.forEach((column, own) -> {
        for (String former : column.field().formerNames()) {
          String old = PostgresNames.cut(PostgresNames.of(former));
          if (!types.containsKey(old)) {
            statements
                .append("SELECT bool_or(attname = " + literal(old) + ")")
                .append(" AND NOT bool_or(attname = " + literal(own) + ") AS is_renamed\n")
                .append("  FROM pg_attribute WHERE attrelid = " + id + "::regclass \\gset\n")
                .append("\\if :is_renamed\nALTER TABLE ONLY " + name)
                .append(" RENAME " + quoted(old) + " TO " + quoted(own) + ";\n\\endif\n");
          }
        }
      });
      return statements.toString();
    }

    /* A table may have been made anew under its name, and COPY would round into the old types. */
    private String refuseOtherTypes() {
      String wanted =
          types.entrySet().stream()
              .map(column ->
                  "(" + literal(column.getKey()) + ", " + literal(column.getValue()) + ")")
              .collect(joining(", "));
      return "SELECT format('DO %L', format('BEGIN RAISE USING MESSAGE = %L; END', format(\n"
          + "    'the column %I of %s needs the type %s; alter it, or drop the table',\n"
          + ("    attname, " + id + ", type)))\n")
          + ("  FROM pg_attribute JOIN (VALUES " + wanted + ") wanted (name, type)\n")
          + "    ON attname = name AND atttypid <> type::regtype\n"
          + ("  WHERE attrelid = " + id + "::regclass \\gexec\n");
    }

    /* The rows of an earlier load may have allowed a primary key. */
    private String admitNullInKey() {
      return "SELECT count(*) > 0 AS has_key, min(conname) AS key FROM pg_constraint\n"
          + ("  WHERE contype = 'p' AND conrelid = " + id + "::regclass \\gset\n")
          + ("\\if :has_key\nALTER TABLE ONLY " + name + " DROP CONSTRAINT :\"key\"")
          + key.values().stream()
              .map(part -> ", ALTER " + quoted(part) + " DROP NOT NULL")
              .collect(joining())
          + (";\n" + addKey() + "\\endif\n");
    }
  }
}
