// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.member;

import io.kvorum.cli.data.GroupOption;
import io.kvorum.raft.internal.tools.AdminClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code kv remove}. */
@Command(
    name = "remove",
    mixinStandardHelpOptions = true,
    description = "Removes a running or stopped replica from its group.",
    footer = {"", "It stops, and cannot start again on its directory."})
public final class RemoveCommand implements Runnable {

  @Parameters(index = "0", paramLabel = "ID", description = "its name in the group")
  private String id = "";

  @Mixin private MemberOptions nodes = new MemberOptions();

  @Mixin private GroupOption group = new GroupOption();

  @Override
  public void run() {
    try (AdminClient running = nodes.connect(group)) {
      running.remove(id);
    }
  }
}
