// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.tables;

import io.kvorum.api.KeyRange;
import io.kvorum.cli.data.AuditedRun;
import io.kvorum.cli.data.RunningMember;
import io.kvorum.cli.data.TableOptions;
import io.kvorum.records.internal.tools.Rows;
import io.kvorum.records.internal.tools.Schemas;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kv tables repair}. */
@Command(
    name = "repair",
    mixinStandardHelpOptions = true,
    description =
        "Rebuilds the index entries that differ from the rows, while the application runs. Changes no row.",
    footer = {
      "",
      "Exit code: 0 the table is sound now, 1 duplicate or damaged rows remain or the repair failed, 2 invalid arguments."
    })
final class RepairTableCommand implements Callable<Integer> {

  @Mixin private TableOptions options = new TableOptions();

  @Option(
      names = "--reopen",
      description =
          "if kv undo or kv import has closed the table, stop that command, and open the table with the rows that it has now")
  private boolean reopen;

  @Override
  public Integer call() {
    return options.run(this::repair);
  }

  private int repair(RunningMember cluster, Rows table) {
    if (!reopen) {
      TableOptions.checkOpen(table);
    }
    KeyRange keys = table.description().keys();
    DefectReport report = new DefectReport(options, true);
    long rows;
    try (report;
        AuditedRun audit =
            new AuditedRun(
                cluster,
                TableOptions.event("repair-table", table).with("reopen", reopen),
                cluster.timestamp(keys))) {
      rows = Schemas.of(cluster.kv()).repair(options.name, reopen, report);
      audit.done(report.wrongEntries(), cluster.timestamp(keys));
    }
    return report.summarize(rows);
  }
}
