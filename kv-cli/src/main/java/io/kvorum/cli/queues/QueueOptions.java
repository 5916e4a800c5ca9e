// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.queues;

import io.kvorum.api.Codec;
import io.kvorum.cli.data.KeySpaceOptions;
import io.kvorum.cli.data.RunningMember;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.text.Terminal;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.tools.Jobs;
import io.kvorum.records.internal.tools.Schemas;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The arguments that all commands for one queue share. */
final class QueueOptions {

  @Mixin private KeySpaceOptions keySpace = new KeySpaceOptions();

  @Parameters(index = "0", paramLabel = "QUEUE", description = "the name of the queue")
  String name = "";

  @Option(names = "--json", description = "print lines of JSON")
  boolean json;

  @Spec(Spec.Target.MIXEE)
  private @Nullable CommandSpec command;

  /** The work of a command; returns the exit code. */
  interface Action {
    int run(RunningMember cluster, Description queue, Jobs jobs);
  }

  int run(Action action) {
    try (RunningMember cluster = keySpace.toRunning("kv queues")) {
      Schemas schemas = Schemas.of(cluster.kv());
      Description queue =
          schemas
              .describe(name)
              .orElseThrow(() ->
                  new InvalidInputException(
                      "there is no queue "
                          + Shown.text(name)
                          + "; list the queues (kv queues list)"));
      if (!queue.isQueue()) {
        throw new InvalidInputException(name + " is a table, not a queue; use kv tables");
      }
      return action.run(cluster, queue, schemas.queue(name));
    }
  }

  Terminal terminal() {
    return Terminal.of(command);
  }

  /** The id of a job, from the form in which it is printed. */
  static String id(String shown) {
    try {
      return Codec.utf8().decode(Shown.read(shown));
    } catch (IllegalArgumentException e) {
      throw new InvalidInputException(
          "the id " + Shown.sentence(shown) + " is invalid: " + e.getMessage());
    }
  }
}
