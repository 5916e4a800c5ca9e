// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.tables;

import io.kvorum.cli.data.AuditedRun;
import io.kvorum.cli.data.RunningMember;
import io.kvorum.cli.data.TableOptions;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.cli.text.Shown;
import io.kvorum.raft.internal.tools.CommandEvent;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.MigrationState;
import io.kvorum.records.internal.tools.TableRemoval;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kv tables rollback}. */
@Command(
    name = "rollback",
    mixinStandardHelpOptions = true,
    description =
        "Rolls back the migration from or to a table: empties the new table, and lets every release write the old one again.",
    footer = {
      "",
      "After an interruption, run it again. Exit code: 0 done or no migration is running, 1 declined, refused or failed, 2 invalid arguments."
    })
final class RollBackCommand implements Callable<Integer> {

  @Mixin private TableOptions options = new TableOptions();

  @Option(names = "--yes", description = "do not ask")
  private boolean yes;

  @Override
  public Integer call() {
    return options.runOnAny(this::rollBack);
  }

  private int rollBack(RunningMember cluster, Description table) {
    TableRemoval removal = new TableRemoval(cluster.kv(), table.name());
    MigrationState state = removal.checkRollback().orElse(null);
    if (state == null) {
      return report(false, table + " is in no running migration");
    } else if (!yes && !options.isConfirmed(consequence(state))) {
      return 1;
    }
    try (AuditedRun audit =
        new AuditedRun(
            cluster,
            CommandEvent.of("roll-back-migration")
                .with("old_table", state.from())
                .with("new_table", state.to()),
            cluster.timestamp(table.keys()))) {
      long deleted = removal.rollBack(state);
      audit.done(deleted, cluster.timestamp(table.keys()));
    }
    return report(true, "rolled back the migration from " + state.from() + " to " + state.to());
  }

  private static String consequence(MigrationState state) {
    return "Now "
        + state
        + ". This deletes the rows of table "
        + state.to()
        + ", with the values that only they hold. Instances that use that table get errors from then on. Table "
        + state.from()
        + " keeps all rows.";
  }

  private int report(boolean isRolledBack, String text) {
    JsonObject json =
        new JsonObject().with("table", options.name).with("rolled_back", isRolledBack);
    options.terminal().print(options.json ? json.toString() : Shown.sentence(text));
    return 0;
  }
}
