// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.console;

import io.kvorum.cli.data.AddressOption;
import io.kvorum.cli.data.TimeoutOption;
import io.kvorum.cli.data.TlsFiles;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Terminal;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code kv console}: serves a web page about a running cluster. */
@Command(
    name = "console",
    mixinStandardHelpOptions = true,
    description = "Shows a cluster, its data and its jobs in a browser.",
    footer = {"", "It listens on 127.0.0.1 until Ctrl-C. The address contains a secret token."})
public final class ConsoleCommand implements Callable<Integer> {
  @Mixin private AddressOption at = new AddressOption();

  @Mixin private TlsFiles tls = new TlsFiles();

  @Mixin private TimeoutOption timeout = new TimeoutOption();

  @Option(names = "--port", paramLabel = "N", description = "of the page; default: a free one")
  private int port;

  @Option(names = "--allow-changes", description = "let the page retry, cancel and discard jobs")
  private boolean allowsChanges;

  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() throws InterruptedException {
    if (port < 0 || port > 65_535) {
      throw new InvalidInputException("--port is " + port + "; it must be between 0 and 65535");
    }
    Terminal terminal = Terminal.of(spec);
    try (WebConsole console =
        new WebConsole(
            at.addresses(),
            tls.connector(),
            timeout.value(),
            terminal.advice(),
            port,
            allowsChanges)) {
      terminal.print(console.address());
      terminal.out().flush();
      terminal.say("open this address in a browser; Ctrl-C ends the console");
      new CountDownLatch(1).await();
    }
    return 0;
  }
}
