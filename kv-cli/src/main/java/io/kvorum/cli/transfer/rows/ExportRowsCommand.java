// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.cli.data.MomentOptions;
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
import io.kvorum.records.internal.tools.Rows;
import io.kvorum.records.internal.tools.Schemas;
import java.io.IOException;
import java.io.OutputStream;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kv tables export}: writes the rows of a table to a file. */
@Command(
    name = "export",
    mixinStandardHelpOptions = true,
    description = "Exports a snapshot of the rows as CSV, JSON lines or a workbook.",
    footer = {
      "",
      "Each field is a column. For a spreadsheet, export .xlsx, whose cells stay text.",
      "Exit code: 0 written, 1 it failed and there is no file, 2 the options cannot be used."
    })
public final class ExportRowsCommand implements Callable<Integer> {

  @Mixin private TableOptions common = new TableOptions();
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

  @Parameters(index = "1", paramLabel = "FILE", description = "the new file; - for standard output")
  private String file = "";

  private enum Destination {
    POSTGRES
  }

  @Override
  public Integer call() {
    if (to != null && (format == null ? !FileFormat.admitsCsv(file) : format != FileFormat.CSV)) {
      throw new InvalidInputException(
          "--to postgres writes only CSV; "
              + (format == null ? "end the file's name with .csv" : "leave out --format"));
    }
    FileFormat layout = to == null ? FileFormat.of(file, format) : FileFormat.CSV;
    Target target = new Target(file, common.json);
    OptionalLong past = moment.timestamp();
    return common.run(
        past,
        (from, table) -> {
          KeyRange keys = table.description().keys();
          ReadOptions snapshot =
              ReadOptions.at(
                  past.isPresent()
                      ? from.timestampOf(keys, past.getAsLong())
                      : from.timestamp(keys));
          Rows rows = Schemas.of(from.kv()).with(snapshot).rows(common.name);
          TableOptions.checkOpen(rows);
          try (MvccCursor cursor = from.kv().openCursor(rows.range(), snapshot)) {
            summarize(target.write(layout, out -> write(rows, cursor, layout, out)));
          }
          return 0;
        });
  }

  private void summarize(long rows) {
    Terminal terminal = common.terminal();
    if (common.json) {
      terminal.print(new JsonObject().with("rows", rows).toString());
    } else {
      terminal.say("exported " + Shown.count(rows, "row"));
    }
  }

  private long write(Rows table, MvccCursor cursor, FileFormat layout, OutputStream out)
      throws IOException {
    Expiries times = expiries.areWritten() ? Expiries.WRITTEN : Expiries.DROPPED;
    RowExport export =
        to == null
            ? new RowExport(table, times, !withoutBase)
            : new RowExport(table, expiries.isGiven() ? times : Expiries.REFUSED, false);
    RowOutput output =
        to == null
            ? RowOutput.of(layout, table.description(), export.extraColumns(), out)
            : new PostgresOutput(table.description(), export.extraColumns(), out);
    try (Progress progress = new Progress("exporting", "rows", -1)) {
      long rows = export.write(cursor, output, progress);
      output.finish().forEach(warning -> common.terminal().say(Shown.sentence(warning)));
      return rows;
    }
  }
}
