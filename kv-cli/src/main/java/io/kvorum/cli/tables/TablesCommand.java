// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.tables;

import io.kvorum.cli.data.KeySpaceOptions;
import io.kvorum.cli.data.ListingCommand;
import io.kvorum.cli.data.RunningMember;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.text.Terminal;
import io.kvorum.cli.transfer.rows.ExportRowsCommand;
import io.kvorum.cli.transfer.rows.ImportRowsCommand;
import io.kvorum.raft.internal.tools.PrefixSize;
import io.kvorum.raft.internal.tools.Wording;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.MigrationState;
import io.kvorum.records.internal.tools.Schemas;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;

/** {@code kv tables}: lists the tables, and is the parent of the commands for one table. */
@Command(
    name = "tables",
    mixinStandardHelpOptions = true,
    description = "Lists tables with their fields, indexes and sizes, or works on one table.",
    subcommands = {
      GetRowCommand.class,
      ListRowsCommand.class,
      PutRowCommand.class,
      DeleteRowCommand.class,
      ExportRowsCommand.class,
      ImportRowsCommand.class,
      CheckTableCommand.class,
      RepairTableCommand.class,
      RollBackCommand.class,
      DropTableCommand.class
    },
    footer = {"", "A size includes the indexes. A ~ marks an estimate from samples."})
public final class TablesCommand extends ListingCommand {

  @Override
  protected void printList(KeySpaceOptions keySpace, boolean json, Terminal terminal) {
    List<Description> tables;
    List<byte[]> prefixes = new ArrayList<>();
    List<List<Description.Backfill>> backfills = new ArrayList<>();
    try (RunningMember cluster = keySpace.toRunning("kv tables")) {
      Schemas schemas = Schemas.of(cluster.kv());
      tables = schemas.list().stream().filter(found -> !found.isQueue()).toList();
      for (Description table : tables) {
        prefixes.add(table.rowKeys().start());
        prefixes.add(table.keys().start());
        backfills.add(schemas.backfills(table));
      }
    }
    List<PrefixSize> sizes = keySpace.sizes(prefixes);
    for (int i = 0; i < tables.size(); i++) {
      PrefixSize rows =
          tables.get(i).isReplaced()
              ? new PrefixSize(prefixes.get(2 * i), false, 0, 0, false)
              : sizes.get(2 * i);
      Listed table = new Listed(tables.get(i), backfills.get(i), rows, sizes.get(2 * i + 1));
      (json ? List.of(table.json().toString()) : table.lines())
          .forEach(line -> terminal.print(Shown.sentence(line)));
    }
    if (tables.isEmpty()) {
      terminal.say("there are no tables");
    }
  }

  /** Whether the arguments of a command are keys or rows, which may look like options. */
  public static boolean takesData(Object command) {
    return command instanceof GetRowCommand || command instanceof DeleteRowCommand;
  }

  private record Listed(
      Description table, List<Description.Backfill> backfills, PrefixSize rows, PrefixSize all) {

    List<String> lines() {
      List<String> lines = new ArrayList<>();
      lines.add(
          table.name()
              + ": "
              + (rows.isEstimate() ? "~" : "")
              + Wording.count(rows.keys())
              + (rows.keys() == 1 ? " row, " : " rows, ")
              + (all.isEstimate() ? "~" : "")
              + Wording.bytes(all.bytes())
              + (table.isClosed() ? ", closed by " + table.closedBy() : ""));
      addFields("", table.fields(), lines);
      for (Description.Index index : table.indexes()) {
        lines.add(
            "  index "
                + index.name()
                + " ("
                + String.join(", ", index.fields())
                + ")"
                + (index.isUnique() ? ", unique" : "")
                + (index.isReady() ? "" : ", not yet built"));
      }
      MigrationState migration = table.migration();
      if (migration != null) {
        lines.add("  " + migration.summary());
      }
      for (Description.Backfill backfill : backfills) {
        lines.add(
            "  backfill "
                + backfill.name()
                + ": "
                + Wording.count(backfill.rows())
                + (backfill.rows() == 1 ? " row, " : " rows, ")
                + (backfill.isComplete() ? "complete" : "not yet complete"));
      }
      return lines;
    }

    private void addFields(String prefix, List<Description.Field> fields, List<String> lines) {
      for (Description.Field field : fields) {
        String path = prefix + field.name();
        lines.add(
            "  field "
                + path
                + ": "
                + field.type()
                + (field.constants().isEmpty() ? "" : " " + field.constants())
                + (path.equals(table.keyField()) ? ", primary key" : "")
                + (field.defaultJson() == null ? "" : ", default " + field.defaultJson())
                + (field.formerNames().isEmpty()
                    ? ""
                    : ", formerly " + String.join(", ", field.formerNames())));
        addFields(path + ".", field.fields(), lines);
      }
    }

    JsonObject json() {
      JsonObject json =
          new JsonObject()
              .with("table", table.name())
              .with("rows", rows.keys())
              .with("bytes", all.bytes())
              .with("estimate", rows.isEstimate() || all.isEstimate())
              .with("closed", table.isClosed())
              .with("key", table.keyField())
              .with("fields", table.fields().stream().map(Listed::fieldJson).toList())
              .with("indexes", table.indexes().stream().map(Listed::indexJson).toList());
      withAny(json, "backfills", backfills.stream().map(Listed::backfillJson).toList());
      MigrationState migration = table.migration();
      if (migration != null) {
        json.with(
            "migration",
            new JsonObject()
                .with("from", migration.from())
                .with("to", migration.to())
                .with("phase", migration.phaseInWords()));
      }
      return json;
    }

    private static JsonObject fieldJson(Description.Field field) {
      JsonObject json = new JsonObject().with("name", field.name()).with("type", field.type());
      withAny(json, "former_names", field.formerNames());
      withAny(json, "constants", field.constants());
      withAny(json, "fields", field.fields().stream().map(Listed::fieldJson).toList());
      if (field.defaultJson() != null) {
        json.with("default", Json.parse(field.defaultJson()));
      }
      return json;
    }

    private static JsonObject indexJson(Description.Index index) {
      return new JsonObject()
          .with("fields", index.fields())
          .with("name", index.name())
          .with("ready", index.isReady())
          .with("unique", index.isUnique());
    }

    private static JsonObject backfillJson(Description.Backfill backfill) {
      return new JsonObject()
          .with("name", backfill.name())
          .with("rows", backfill.rows())
          .with("complete", backfill.isComplete());
    }

    private static void withAny(JsonObject json, String name, List<?> values) {
      if (!values.isEmpty()) {
        json.with(name, values);
      }
    }
  }
}
