// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.cli.replica.ForwardingHandler;
import io.kvorum.records.Table;
import io.kvorum.testkit.ThrowawayGroup;
import java.time.Instant;
import java.util.List;
import java.util.stream.LongStream;

/**
 * The run from which the script {@code kv} makes its AOT cache: usual commands, on a new node. It
 * leaves files in the current and the temporary folder.
 */
final class TrainingRun {

  private static final List<String> COMMANDS =
      List.of(
          "status",
          "put key value",
          "get key",
          "scan",
          "members",
          "tables",
          "queues",
          "tables export old rows.csv --without-base",
          "tables import new rows.csv",
          "tables export new copy.csv");

  private static final int ROWS = 1_000;

  record Row(long id, String name, Instant time) {}

  private TrainingRun() {}

  static void main() {
    ForwardingHandler.install();
    try (ThrowawayGroup group = ThrowawayGroup.start(1, _ -> {})) {
      table("old", group.kv())
          .insertAll(
              LongStream.range(0, ROWS)
                  .mapToObj(id -> new Row(id, "row " + id, Instant.ofEpochSecond(id)))
                  .toList());
      var _ = table("new", group.kv());
      String at = " --at " + group.cluster().address(group.node().id());
      for (String command : COMMANDS) {
        String[] arguments = (command + at).split(" ", -1);
        if (Kv.commandLine(arguments).execute(arguments) != 0) {
          throw new IllegalStateException("kv " + command + " has failed");
        }
      }
    }
  }

  private static Table<Long, Row> table(String name, ReplicatedKv kv) {
    return Table.builder(name, Row.class, "id", Long.class)
        .uniqueIndex("by-name", "name")
        .index("by-time", "time")
        .open(kv);
  }
}
