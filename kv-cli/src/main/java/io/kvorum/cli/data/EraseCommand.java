// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.cli.text.Shown;
import io.kvorum.cli.text.Terminal;
import io.kvorum.raft.internal.tools.AdminClient;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code kv erase}. */
@Command(
    name = "erase",
    mixinStandardHelpOptions = true,
    description = "Removes deleted data from the files of all members, now.",
    footer = {
      "",
      "The erasure goes on if you stop this command. kv status shows how far it is.",
      "Exit code: 0 done, 1 declined, refused or not done yet, 2 the options cannot be used."
    })
public final class EraseCommand implements Callable<Integer> {
  @Mixin private AddressOption at = new AddressOption();
  @Mixin private TlsFiles tls = new TlsFiles();
  @Mixin private TimeoutOption timeout = new TimeoutOption();

  @Option(
      names = "--wait",
      defaultValue = "1d",
      paramLabel = "TIME",
      description = "how long to wait for the end, such as 90min (default: ${DEFAULT-VALUE})")
  private String patience = "";

  @Option(names = "--yes", description = "do not ask")
  private boolean yes;

  @Spec private @Nullable CommandSpec spec;
  private String shown = "";

  @Override
  public Integer call() {
    Terminal terminal = Terminal.of(spec);
    Duration wait = Times.age(patience);
    try (AdminClient cluster = tls.connector().admin(at.addresses(), timeout.value(), null)) {
      if (!yes) {
        terminal.print(
            "This erases all deleted, overwritten and expired data of cluster "
                + Shown.text(cluster.status().getOrDefault("cluster", ""))
                + ", and outdated/ on its nodes. Reads of the past and kv undo can then no longer"
                + " go back before now.");
        if (!terminal.isConfirmed()) {
          terminal.say("nothing was erased");
          return 1;
        }
      }
      Instant erased = cluster.erase(wait, waitsFor -> show(terminal, waitsFor));
      terminal.print(
          "erased all that was deleted before " + erased + "; earlier backups still hold it");
      return 0;
    }
  }

  private void show(Terminal terminal, String waitsFor) {
    if (!waitsFor.equals(shown)) {
      terminal.say("waiting for " + Shown.sentence(waitsFor));
      shown = waitsFor;
    }
  }
}
