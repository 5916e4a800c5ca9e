// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.tables;

import io.kvorum.cli.data.Expiries;
import io.kvorum.cli.data.MomentOptions;
import io.kvorum.cli.data.TableOptions;
import io.kvorum.cli.text.Shown;
import io.kvorum.records.internal.tools.Rows;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code kv tables get}. */
@Command(
    name = "get",
    mixinStandardHelpOptions = true,
    description = "Prints the row with a primary key.",
    footer = {"", "Exit code: 0 done, 1 there is no such row or it failed, 2 invalid arguments."})
final class GetRowCommand implements Callable<Integer> {

  @Mixin private TableOptions options = new TableOptions();
  @Mixin private MomentOptions moment = new MomentOptions();

  @Parameters(index = "1", paramLabel = "KEY", description = "the primary key; a record as JSON")
  private String key = "";

  @Override
  public Integer call() {
    return options.run(moment.timestamp(), (cluster, table) -> print(table));
  }

  private int print(Rows table) {
    Rows.Row row = table.getAll(List.of(table.key(key))).get(0);
    if (row == null) {
      return options.absent(key);
    } else if (options.json) {
      options.terminal().print(TableOptions.shown(row.fields()));
    } else {
      row.fields()
          .forEach((field, value) ->
              options.terminal().print(Shown.text(field) + ": " + TableOptions.shown(value)));
    }
    Expiries.describe(table.expireAt(row.key()))
        .ifPresent(when -> options.terminal().say("the row " + when));
    return 0;
  }
}
