// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.tables;

import io.kvorum.cli.data.RunningMember;
import io.kvorum.cli.data.TableOptions;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.raft.internal.tools.Wording;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.tools.TableRemoval;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kv tables drop}. */
@Command(
    name = "drop",
    mixinStandardHelpOptions = true,
    description = "Deletes a table with its rows, indexes and schema.",
    footer = {
      "",
      "A table in a running migration is refused. Exit code: 0 done, 1 declined, refused or failed, 2 invalid arguments."
    })
final class DropTableCommand implements Callable<Integer> {

  @Mixin private TableOptions options = new TableOptions();

  @Option(names = "--yes", description = "do not ask")
  private boolean yes;

  @Override
  public Integer call() {
    return options.runOnAny(this::drop);
  }

  private int drop(RunningMember cluster, Description table) {
    TableRemoval removal = new TableRemoval(cluster.kv(), table.name());
    removal.checkDrop();
    if (!yes && !options.isConfirmed(consequence(cluster, table))) {
      return 1;
    }
    removal.drop(); // the node audits the deletion of the prefix
    JsonObject json = new JsonObject().with("table", table.name()).with("dropped", true);
    options.terminal().print(options.json ? json.toString() : "dropped " + table);
    return 0;
  }

  private static String consequence(RunningMember cluster, Description table) {
    if (table.isReplaced()) {
      return "A migration has replaced "
          + table
          + ". This deletes its schema, which keeps a release from before the migration from creating it again.";
    }
    long rows = cluster.kv().entries(table.rowKeys()).count();
    return "This deletes "
        + table
        + " with "
        + Wording.count(rows)
        + (rows == 1 ? " row" : " rows")
        + ". Instances that use it get errors until they restart, and then create it again, empty.";
  }
}
