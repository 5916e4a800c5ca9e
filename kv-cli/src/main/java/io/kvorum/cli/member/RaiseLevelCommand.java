// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.member;

import io.kvorum.raft.internal.tools.AdminClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code kv raise-level}. */
@Command(
    name = "raise-level",
    mixinStandardHelpOptions = true,
    description = "Raises the feature level of the cluster, overriding any hold.",
    footer = {
      "",
      "All nodes must run, with a release that knows the level. Afterwards no node can go back to"
          + " a release of a lower level. kv status prints the level and what it waits for."
    })
public final class RaiseLevelCommand implements Runnable {

  @Parameters(paramLabel = "LEVEL", description = "the new level")
  private int level;

  @Mixin private MemberOptions nodes = new MemberOptions();

  @Override
  public void run() {
    try (AdminClient running = nodes.connect()) {
      running.raiseFeatureLevel(level);
    }
  }
}
