// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.CodecException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvSnapshot;
import io.kvorum.api.MvccCursor;
import io.kvorum.cli.data.KeySpaceOptions;
import io.kvorum.cli.data.MomentOptions;
import io.kvorum.cli.data.RunningMember;
import io.kvorum.cli.data.TableOptions;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.cli.text.Progress;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.text.Terminal;
import io.kvorum.cli.transfer.format.ExpiryOptions;
import io.kvorum.cli.transfer.format.FileFormat;
import io.kvorum.cli.transfer.format.Target;
import io.kvorum.cli.transfer.rows.RowExport.Expiries;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.MigrationState;
import io.kvorum.records.internal.tools.Rows;
import io.kvorum.records.internal.tools.Schemas;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code kv tables export}: writes one table to a file, or all tables to a folder. */
@Command(
    name = "export",
    mixinStandardHelpOptions = true,
    description = "Exports a snapshot of a table as a file, or of all tables for PostgreSQL.",
    footer = {
      "",
      "Each field is a column. For a spreadsheet, export .xlsx, whose cells stay text.",
      "Exit code: 0 written, 1 it failed and there is no file, 2 the options cannot be used."
    })
public final class ExportRowsCommand implements Callable<Integer> {

  @Mixin private KeySpaceOptions keySpace = new KeySpaceOptions();
  @Mixin private MomentOptions moment = new MomentOptions();
  @Mixin private ExpiryOptions expiries = new ExpiryOptions();

  @Option(
      names = "--without-base",
      description = "leave out the column by which an import tells edited rows from the others")
  private boolean withoutBase;

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description = "json, csv, tsv or xlsx (default: by the file's extension)")
  private @Nullable FileFormat format;

  @Option(
      names = "--to",
      paramLabel = "DATABASE",
      description = "postgres: write CSV for its COPY (format csv, header), not for a spreadsheet")
  private @Nullable Destination to;

  @Option(
      names = "--all",
      paramLabel = "FOLDER",
      description =
          "with --to postgres: write all tables to a new folder, for psql -f FOLDER/load.sql")
  private @Nullable String folder;

  @Option(
      names = "--refresh",
      description =
          "with --all: the load replaces the rows of tables that an earlier load has created")
  private boolean refreshes;

  @Option(names = "--json", description = "print the result as JSON")
  private boolean json;

  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "TABLE",
      description = "the name of the table")
  private @Nullable String name;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "FILE",
      description = "the new file; - for standard output")
  private @Nullable String file;

  @Spec private @Nullable CommandSpec spec;

  private enum Destination {
    POSTGRES
  }

  @Override
  public Integer call() {
    if (to != null && format != null && format != FileFormat.CSV) {
      throw new InvalidInputException("--to postgres writes only CSV; leave out --format");
    } else if (refreshes && folder == null) {
      throw new InvalidInputException("--refresh needs --to postgres --all FOLDER");
    } else if (folder == null && name != null && file != null) {
      exportOne(name, file);
    } else if (folder != null && name == null && to != null) {
      exportAll(folder);
    } else {
      throw new InvalidInputException("give either TABLE and FILE, or --to postgres --all FOLDER");
    }
    return 0;
  }

  private void exportOne(String name, String file) {
    if (to != null && format == null && !FileFormat.admitsCsv(file)) {
      throw new InvalidInputException(
          "--to postgres writes only CSV; end the file's name with .csv");
    }
    FileFormat layout = to == null ? FileFormat.of(file, format) : FileFormat.CSV;
    Target target = new Target(file, json);
    Expiries times = to != null && !expiries.isGiven() ? Expiries.REFUSED : wantedExpiries();
    OptionalLong past = moment.timestamp();
    try (RunningMember from = keySpace.toRunning("kv tables");
        KvSnapshot snapshot = snapshot(from, KeyRange.prefix((name + "/").getBytes(UTF_8)), past)) {
      Rows table = TableOptions.find(Schemas.of(from.kv()).with(snapshot.options()), name);
      TableOptions.checkOpen(table);
      RowExport export = new RowExport(table, times, to == null && !withoutBase);
      long rows =
          target.write(
              layout,
              out ->
                  write(
                      from,
                      snapshot,
                      export,
                      to == null
                          ? RowOutput.of(layout, table.description(), export.extraColumns(), out)
                          : new PostgresOutput(
                              table.description(), export.extraColumns(), Target.text(out))));
      summarize(new JsonObject().with("rows", rows), Shown.count(rows, "row"));
    }
  }

  private void exportAll(String path) {
    Target target = new Target(path, json);
    Expiries times = wantedExpiries();
    OptionalLong past = moment.timestamp();
    // Only as an Instant is a time refused by a sharded store, whose groups have a clock each.
    try (RunningMember from = keySpace.toRunning("kv tables");
        KvSnapshot snapshot =
            moment
                .time()
                .map(from.kv()::snapshot)
                .orElseGet(() -> snapshot(from, KeyRange.all(), past))) {
      from.omissions(KeyRange.all()).forEach(Terminal.of(spec)::say);
      Schemas schemas = Schemas.of(from.kv()).with(snapshot.options());
      List<Description> owners = schemas.list();
      PostgresFolder scripts =
          new PostgresFolder(tables(schemas, owners), times == Expiries.WRITTEN, refreshes);
      LeftOut.sentences(schemas, owners, keySpace).forEach(Terminal.of(spec)::say);
      long rows =
          target.writeFolder(files -> {
            long sum = 0;
            for (PostgresFolder.Table table : scripts.tables()) {
              RowExport export = new RowExport(table.rows, times, false);
              sum +=
                  files.write(table.file, out -> write(from, snapshot, export, table.output(out)));
            }
            byte[] script = scripts.script(snapshot.timestamp()).getBytes(UTF_8);
            Object _ =
                files.write(PostgresFolder.SCRIPT, new ByteArrayInputStream(script)::transferTo);
            return sum;
          });
      int tables = scripts.tables().size();
      summarize(
          new JsonObject()
              .with("tables", tables)
              .with("rows", rows)
              .with("timestamp", snapshot.timestamp()),
          Shown.count(rows, "row")
              + " of "
              + Shown.count(tables, "table")
              + "; load them with psql -f "
              + Shown.text(Path.of(path, PostgresFolder.SCRIPT).toString()));
    }
  }

  private Expiries wantedExpiries() {
    return expiries.areWritten() ? Expiries.WRITTEN : Expiries.DROPPED;
  }

  private static KvSnapshot snapshot(RunningMember from, KeyRange keys, OptionalLong past) {
    return past.isEmpty()
        ? from.kv().snapshot()
        : from.kv().snapshot(from.timestampOf(keys, past.getAsLong()));
  }

  /** All tables, except those whose rows a migration has yet to bring, or has taken away. */
  private List<Rows> tables(Schemas schemas, List<Description> owners) {
    List<Rows> tables = new ArrayList<>();
    for (Description found : owners) {
      MigrationState migration = found.migration();
      if (migration != null && !migration.allowsUseOf(found.name())) {
        Terminal.of(spec).say(Shown.sentence(found + " is left out, because " + migration));
      } else if (!found.isQueue()) {
        Rows table = schemas.rows(found.name());
        TableOptions.checkOpen(table);
        tables.add(table);
        if (migration != null
            && migration.allowsUseOf(migration.to())
            && migration.from().equals(found.name())) {
          String both = "tables " + migration.from() + " and " + migration.to();
          Terminal.of(spec).say(Shown.sentence(both + " hold the same rows, because " + migration));
        }
      }
    }
    if (tables.isEmpty()) {
      throw new InvalidInputException("there are no tables");
    }
    return tables;
  }

  private long write(RunningMember from, KvSnapshot snapshot, RowExport export, RowOutput output)
      throws IOException {
    String table = export.table().description().name();
    try (MvccCursor cursor = from.kv().openCursor(export.table().range(), snapshot.options());
        Progress progress = new Progress("exporting " + table, "rows", -1)) {
      long rows = export.write(from.kv(), cursor, output, progress);
      output.finish().forEach(warning -> Terminal.of(spec).say(Shown.sentence(warning)));
      return rows;
    } catch (CodecException e) {
      throw TableOptions.damaged(table, e);
    }
  }

  private void summarize(JsonObject result, String text) {
    if (json) {
      Terminal.of(spec).print(result.toString());
    } else {
      Terminal.of(spec).say("exported " + text);
    }
  }
}
