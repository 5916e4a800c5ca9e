// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.member;

import io.kvorum.raft.internal.tools.AdminClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code kv replace}. */
@Command(
    name = "replace",
    mixinStandardHelpOptions = true,
    description = "Replaces a lost replica with a new one.",
    footer = {"", "The new one must run already. The old one is removed when the new one votes."})
public final class ReplaceCommand implements Runnable {

  @Parameters(index = "0", paramLabel = "OLD", description = "name of the old replica")
  private String old = "";

  @Parameters(index = "1", paramLabel = "ID", description = "name of the new replica")
  private String id = "";

  @Parameters(index = "2", paramLabel = "HOST:PORT", description = "where the others reach it")
  private String address = "";

  @Mixin private MemberOptions group = new MemberOptions();

  @Override
  public void run() {
    try (AdminClient running = group.connect()) {
      running.replace(old, id, address);
    }
  }
}
