// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import io.kvorum.cli.replica.ForwardingHandler;
import io.kvorum.testkit.ThrowawayGroup;
import java.util.List;

/** The run from which the script {@code kv} makes its AOT cache: usual commands, on a new node. */
final class TrainingRun {

  private static final List<String> COMMANDS =
      List.of("status", "put key value", "get key", "scan", "members", "tables", "queues");

  private TrainingRun() {}

  static void main() {
    ForwardingHandler.install();
    try (ThrowawayGroup group = ThrowawayGroup.start(1, _ -> {})) {
      String at = " --at " + group.cluster().address(group.node().id());
      for (String command : COMMANDS) {
        if (Kv.commandLine().execute((command + at).split(" ", -1)) != 0) {
          throw new IllegalStateException("kv " + command + " has failed");
        }
      }
    }
  }
}
