// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.tables;

import io.kvorum.cli.data.RunningMember;
import io.kvorum.cli.data.TableOptions;
import io.kvorum.cli.text.Shown;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.tools.Rows;
import io.kvorum.records.internal.tools.Schemas;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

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

  @Override
  public Integer call() {
    return options.run(this::check);
  }

  private int check(RunningMember cluster, Rows table) {
    DefectReport.checkOpen(table.description());
    Schemas schemas = Schemas.of(cluster.kv());
    DefectReport report = new DefectReport(options, false);
    long rows;
    try (report) {
      rows = schemas.check(options.name, report);
    }
    for (Description.Index index : table.description().indexes()) {
      if (!index.isReady()) {
        options
            .terminal()
            .say(
                "index "
                    + Shown.text(index.name())
                    + " is not yet built, so it may lack rows; kv tables repair completes it");
      }
    }
    return report.summarize(rows);
  }
}
