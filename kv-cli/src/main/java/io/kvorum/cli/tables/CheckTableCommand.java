// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.tables;

import io.kvorum.api.internal.text.CommandText;
import io.kvorum.cli.data.RunningMember;
import io.kvorum.cli.data.TableOptions;
import io.kvorum.cli.folder.RunFolder;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.transfer.rows.TextsByKey;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.tools.Defect;
import io.kvorum.records.internal.tools.Rows;
import io.kvorum.records.internal.tools.Schemas;
import java.io.IOException;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kv tables check}. */
@Command(
    name = "check",
    mixinStandardHelpOptions = true,
    description = "Compares every index with the rows, while the application runs.",
    footer = {
      "",
      "Exit code: 0 the table is sound, 1 it has defects or the check failed, 2 invalid arguments."
    })
final class CheckTableCommand implements Callable<Integer> {

  @Mixin private TableOptions options = new TableOptions();

  @Option(
      names = "--unique",
      paramLabel = "FIELD",
      split = ",",
      description =
          "also list the rows that a new unique index on these fields would refuse, such as 'lower(email)' or 'tags[]'")
  private List<String> unique = List.of();

  @Override
  public Integer call() {
    return options.run(this::check);
  }

  private int check(RunningMember cluster, Rows table) {
    TableOptions.checkOpen(table);
    Schemas schemas = Schemas.of(cluster.kv());
    DefectReport report = new DefectReport(options, false);
    long rows;
    try (report) {
      if (!unique.isEmpty()) {
        findDuplicates(table, report);
      }
      rows = schemas.check(options.name, report);
    }
    for (Description.Index index : table.description().indexes()) {
      if (!index.isReady()) {
        options
            .terminal()
            .say(
                "index "
                    + Shown.text(index.name())
                    + " is not yet built, so it may lack rows; complete it "
                    + CommandText.about("tables repair", options.name));
      }
    }
    return report.summarize(rows);
  }

  private void findDuplicates(Rows table, DefectReport report) {
    Function<Rows.Row, List<Rows.UniqueValue>> values = table.uniqueValuesOf(unique);
    try (TextsByKey firstRows = new TextsByKey();
        Stream<Rows.Row> all = table.list().stream()) {
      long rows = 0;
      for (Iterator<Rows.Row> each = all.iterator(); each.hasNext(); report.reached(++rows)) {
        Rows.Row row = each.next();
        for (Rows.UniqueValue value : values.apply(row)) {
          firstRows
              .putIfAbsent(value.bytes(), row.keyText())
              .ifPresent(first ->
                  report.found(
                      new Defect(
                          Defect.Kind.DUPLICATE,
                          "on " + String.join(", ", unique),
                          first,
                          row.keyText())));
        }
      }
    } catch (IOException e) {
      throw RunFolder.noTemporaryFile(e);
    }
  }
}
