// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.member;

import io.kvorum.raft.internal.tools.AdminClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code kv add}. */
@Command(
    name = "add",
    mixinStandardHelpOptions = true,
    description = "Adds a replica to a running group, and waits until it votes.",
    footer = {
      "",
      "The replica must run already, started with the group's members. One that was started to join"
          + " needs no command."
    })
public final class AddCommand implements Runnable {

  @Parameters(index = "0", paramLabel = "ID", description = "its name in the group")
  private String id = "";

  @Parameters(index = "1", paramLabel = "HOST:PORT", description = "where the others reach it")
  private String address = "";

  @Mixin private MemberOptions group = new MemberOptions();

  @Override
  public void run() {
    try (AdminClient running = group.connect()) {
      running.add(id, address);
    }
  }
}
