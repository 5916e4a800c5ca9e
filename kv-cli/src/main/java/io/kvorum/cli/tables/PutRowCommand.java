// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.tables;

import io.kvorum.api.Commit;
import io.kvorum.cli.data.AuditedWrites;
import io.kvorum.cli.data.RunningMember;
import io.kvorum.cli.data.TableOptions;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.text.Terminal;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.tools.Rows;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code kv tables put}. */
@Command(
    name = "put",
    mixinStandardHelpOptions = true,
    description = "Adds or changes a row, and maintains its indexes.",
    footer = {
      "",
      "An existing row keeps its expiry, and the fields that are left out. In a new row, those fields get their defaults, or null. The command says whether it has added or changed the row."
    })
final class PutRowCommand implements Callable<Integer> {

  @Mixin private TableOptions options = new TableOptions();

  @Parameters(
      index = "1",
      paramLabel = "ROW",
      description = "a JSON object with the primary key and other fields")
  private String row = "";

  @Override
  public Integer call() {
    if (row.indexOf('\uFFFD') >= 0) { // the JVM's replacement for bytes that it cannot decode
      throw new InvalidInputException(
          "the row has characters that this terminal's locale cannot decode; set LC_ALL=C.UTF-8, or write them as JSON escapes");
    }
    Map<String, Object> fields;
    try {
      fields = Json.object(Json.parse(row));
    } catch (IllegalArgumentException e) {
      throw new InvalidInputException(
          "the row must be a JSON object, such as '{\"id\": 7, \"city\": \"Oslo\"}': "
              + e.getMessage());
    }
    return options.run((cluster, table) -> put(cluster, table, fields));
  }

  private int put(RunningMember cluster, Rows table, Map<String, Object> fields) {
    byte[] key = table.keyOf(fields);
    Rows.Row draft = table.draft(fields, table.getAll(List.of(key)).get(0));
    boolean othersExpire = TableOptions.hasExpiringRows(cluster, table);
    boolean[] isNew = {false};
    Optional<Commit> commit =
        AuditedWrites.audited(
            cluster,
            TableOptions.event("put-row", table).with("row", draft.keyText()),
            tx -> {
              isNew[0] = !table.exists(tx, key);
              table.putAll(tx, List.of(fields));
            });
    Terminal terminal = options.terminal();
    if (commit.isEmpty()) {
      terminal.print(
          options.json
              ? new JsonObject().with("unchanged", true).toString()
              : "the row already has these values");
      return 0;
    }
    terminal.print(
        options.json
            ? new JsonObject()
                .with("timestamp", commit.get().timestamp())
                .with("added", isNew[0])
                .toString()
            : AuditedWrites.line(commit.get(), false));
    terminal.say(
        Shown.sentence(
            (isNew[0] ? "added the row " : "changed the row ")
                + draft.keyText()
                + (isNew[0] ? lacking(table, fields) : "")));
    if (isNew[0] && othersExpire) {
      terminal.say("rows of this table expire, but the new row will never expire");
    }
    return 0;
  }

  private static String lacking(Rows table, Map<String, Object> given) {
    String names =
        table.description().fields().stream()
            .filter(field ->
                !given.containsKey(field.name())
                    && field.formerNames().stream().noneMatch(given::containsKey))
            .map(Description.Field::name)
            .collect(Collectors.joining(", "));
    return names.isEmpty() ? "" : ", with the default or null for " + names;
  }
}
