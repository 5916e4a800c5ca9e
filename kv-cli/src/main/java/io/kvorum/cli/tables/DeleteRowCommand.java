// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.tables;

import io.kvorum.api.Commit;
import io.kvorum.cli.data.AuditedWrites;
import io.kvorum.cli.data.RunningMember;
import io.kvorum.cli.data.TableOptions;
import io.kvorum.records.internal.tools.Rows;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code kv tables delete}. */
@Command(
    name = "delete",
    mixinStandardHelpOptions = true,
    description = "Deletes a row and its index entries.",
    footer = {"", "Exit code: 0 done, 1 there is no such row or it failed, 2 invalid arguments."})
final class DeleteRowCommand implements Callable<Integer> {

  @Mixin private TableOptions options = new TableOptions();

  @Parameters(index = "1", paramLabel = "KEY", description = "the primary key; a record as JSON")
  private String key = "";

  @Override
  public Integer call() {
    return options.run(this::delete);
  }

  private int delete(RunningMember cluster, Rows table) {
    byte[] encoded = table.key(key);
    Optional<Commit> commit =
        AuditedWrites.audited(
            cluster,
            TableOptions.event("delete-row", table).with("row", key),
            tx -> table.delete(tx, encoded));
    commit.ifPresent(done -> options.terminal().print(AuditedWrites.line(done, options.json)));
    return commit.isPresent() ? 0 : options.absent(key);
  }
}
