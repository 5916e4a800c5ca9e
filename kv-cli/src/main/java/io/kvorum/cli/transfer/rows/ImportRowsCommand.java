// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.cli.data.AuditedRun;
import io.kvorum.cli.data.Expiries;
import io.kvorum.cli.data.ImportJournal;
import io.kvorum.cli.data.RowText;
import io.kvorum.cli.data.RunningMember;
import io.kvorum.cli.data.TableOptions;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.folder.RunFolder;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.cli.text.Progress;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.transfer.format.Notices;
import io.kvorum.cli.transfer.format.Origin;
import io.kvorum.cli.transfer.format.Source;
import io.kvorum.cli.transfer.format.SourceOptions;
import io.kvorum.cli.transfer.rows.RowDrafts.Fate;
import io.kvorum.raft.internal.tools.CommandEvent;
import io.kvorum.records.internal.tools.Rows;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kv tables import}: adds and updates rows from a file. */
@Command(
    name = "import",
    mixinStandardHelpOptions = true,
    description = "Adds and updates rows from CSV, JSON lines or a workbook.",
    footer = {
      "",
      "Each column is a field. An empty cell is null, and a field without a column keeps its"
          + " value. No row is deleted. For the file of a database or a program, add --from.",
      "Of an export of this table, only the edited rows are written.",
      "All types and unique values are checked before the first write. After an interruption,"
          + " run the command again.",
      "Exit code: 0 done, 1 it failed, 2 the file has errors and nothing was written."
    })
public final class ImportRowsCommand implements Callable<Integer> {

  private static final int MAX_ERRORS_SHOWN = 100;
  private static final int MAX_NEW_ROWS_SHOWN = 10;

  /** The options that the error of a row may ask for. */
  private static final Pattern OPTION =
      Pattern.compile("--(from|null|format|charset|decimal|date-order|zone|overwrite)\\b");

  @Mixin private TableOptions common = new TableOptions();
  @Mixin private SourceOptions input = new SourceOptions();
  @Mixin private RowOptions options = new RowOptions();

  @Option(
      names = "--dry-run",
      description = "list all errors, and the old and new values, but write nothing")
  private boolean isDryRun;

  @Parameters(index = "1", paramLabel = "FILE", description = "the file; - for standard input")
  private String file = "";

  private final Set<String> namedOptions = new HashSet<>();
  private long errors;
  private long newRows;

  @Override
  public Integer call() {
    namedOptions.clear();
    errors = 0;
    newRows = 0;
    return common.run(this::load);
  }

  private int load(RunningMember to, Rows table) {
    TableOptions.checkOpen(table);
    try (Source source = input.open(file)) {
      if (source.database() != null
          && source.from() != Origin.OTHER
          && options.decimal == NumberText.Mark.COMMA) {
        throw new InvalidInputException(
            "--decimal comma cannot be used with --from "
                + source.from()
                + ", which writes a decimal point");
      }
      Notices notices = new Notices();
      Notices leftOut = new Notices(); // the check has a thread of its own
      try (RowDrafts drafts = new RowDrafts(to, table, source, options, leftOut);
          ImportPlan plan =
              new ImportPlan(to.kv(), table, source.name(), drafts, this::report, this::preview)) {
        RowReader reader =
            new RowReader(
                table.description(), source, options, to.maxValueBytes(), notices, plan::add);
        try {
          source.read("checking", reader);
          reader.finish();
        } catch (InvalidInputException e) {
          plan.check(); // the rows above the error may need options too
          throw e;
        }
        plan.finish();
        for (Notices each : List.of(notices, leftOut)) {
          each.sentences(source.name(), "the table's fields").forEach(this::say);
        }
        if (drafts.newWithoutExpiry() > 0 && TableOptions.hasExpiringRows(to, table)) {
          say(
              "rows of this table expire, but the file has no column "
                  + Baseline.EXPIRY_COLUMN
                  + ": "
                  + Shown.count(drafts.newWithoutExpiry(), "new row")
                  + " will never expire");
        }
        if (errors == 0 && !isDryRun && plan.count(Fate.ADDED) + plan.count(Fate.CHANGED) > 0) {
          write(to, table, source.name(), plan);
        }
        summarize(plan);
      }
    } catch (IOException e) {
      throw RunFolder.noTemporaryFile(e);
    }
    return 0;
  }

  /* One run names all options that the file needs, however many errors come before. */
  private void report(String error) {
    boolean namesNewOption =
        namedOptions.addAll(OPTION.matcher(error).results().map(MatchResult::group).toList());
    if (++errors <= MAX_ERRORS_SHOWN || isDryRun || namesNewOption) {
      say(error);
    }
  }

  private void preview(RowDrafts.Draft draft) {
    Rows.Row stored = draft.stored();
    if (!isDryRun || common.json || (stored == null && ++newRows > MAX_NEW_ROWS_SHOWN)) {
      return;
    }
    Map<String, Object> fields = draft.row().fields();
    Long expireAt = draft.input().expireAt;
    String expiry =
        expireAt == null || (expireAt == 0 && stored == null)
            ? ""
            : " (" + Expiries.describe(expireAt).orElse("never expires") + ")";
    String row = " row " + draft.row().keyText() + expiry + ": ";
    common
        .terminal()
        .print(
            Shown.sentence(
                stored == null
                    ? "add   " + row + RowText.brief(fields)
                    : "change" + row + RowText.difference(stored.fields(), fields)));
  }

  private void say(String sentence) {
    common.terminal().say(Shown.sentence(sentence));
  }

  private void write(RunningMember to, Rows table, String source, ImportPlan plan) {
    KeyRange keys = table.description().keys();
    long before = to.timestamp(keys);
    CommandEvent event = TableOptions.event("import-rows", table).with("file", source);
    try (ImportJournal journal =
            new ImportJournal(to.kv(), common.terminal(), requireNonNull(keys.start()), before);
        AuditedRun audit = new AuditedRun(to, event, before);
        Progress progress =
            new Progress("importing", "rows", plan.count(Fate.ADDED) + plan.count(Fate.CHANGED))) {
      RowLoading loading = new RowLoading(to, table, source, journal, progress);
      try (loading) {
        plan.forEach(loading::add);
        loading.finish();
      } catch (KvException e) {
        throw new KvException(
            e.getMessage()
                + " ("
                + Shown.count(loading.written(), "row")
                + " written; run the command again for the rest)",
            e);
      }
      audit.done(loading.written(), to.timestamp(keys));
      journal.conclude("the import can be reverted");
    }
  }

  private void summarize(ImportPlan plan) {
    long leftOut = plan.count(Fate.LEFT_OUT);
    if (common.json) {
      common
          .terminal()
          .print(
              new JsonObject()
                  .with("added", plan.count(Fate.ADDED))
                  .with("changed", plan.count(Fate.CHANGED))
                  .with("unchanged", plan.count(Fate.UNCHANGED))
                  .with("left_out", leftOut)
                  .with("errors", errors)
                  .with("written", errors == 0 && !isDryRun)
                  .toString());
    }
    if (errors > 0) {
      throw new InvalidInputException(
          "nothing was written, because the file has "
              + (errors == 1 ? "an error" : errors + " errors")
              + (errors > MAX_ERRORS_SHOWN && !isDryRun ? "; --dry-run lists them all" : ""));
    } else if (!common.json) {
      say(
          (isDryRun ? "dry run, nothing was written: " : "imported: ")
              + plan.count(Fate.ADDED)
              + " new, "
              + plan.count(Fate.CHANGED)
              + " changed and "
              + plan.count(Fate.UNCHANGED)
              + " unchanged rows"
              + (leftOut == 0 ? "" : "; " + leftOut + " left out"));
    }
  }
}
