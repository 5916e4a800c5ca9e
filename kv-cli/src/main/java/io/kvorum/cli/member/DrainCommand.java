// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.member;

import io.kvorum.raft.internal.tools.AdminClient;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kv drain}. */
@Command(
    name = "drain",
    mixinStandardHelpOptions = true,
    description = "Moves all replicas off the given nodes, so that they can be removed.",
    footer = {
      "",
      "Requires automatic placement. After a timeout the drain continues: repeat the"
          + " command to wait for it."
    })
public final class DrainCommand implements Runnable {

  @Parameters(arity = "1..*", paramLabel = "ID", description = "the nodes, running or not")
  private List<String> ids = List.of();

  @Option(names = "--undo", description = "let the nodes have replicas again")
  private boolean undo;

  @Option(
      names = "--allow-unknown",
      description = "count a node that the cluster does not know as drained, such as a pending pod")
  private boolean allowsUnknown;

  @Mixin private MemberOptions nodes = new MemberOptions();

  @Override
  public void run() {
    try (AdminClient running = nodes.connect()) {
      running.drain(ids, undo, allowsUnknown);
    }
  }
}
