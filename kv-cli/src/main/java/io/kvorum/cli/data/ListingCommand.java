// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.cli.text.Terminal;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** A command that prints a list, either with the subcommand {@code list} or without any. */
@Command
public abstract class ListingCommand implements Callable<Integer> {

  static final class Options {
    @Mixin KeySpaceOptions keySpace = new KeySpaceOptions();

    @Option(names = "--json", description = "print each one as a line of JSON")
    boolean json;
  }

  @Mixin private Options own = new Options();
  @Spec private @Nullable CommandSpec spec;

  @Override
  public final Integer call() {
    return list(own);
  }

  @Command(
      name = "list",
      mixinStandardHelpOptions = true,
      description = "Lists the ${PARENT-COMMAND-NAME}; the default command.")
  final int list(@Mixin Options options) {
    printList(options.keySpace, options.json, Terminal.of(spec));
    return 0;
  }

  protected abstract void printList(KeySpaceOptions keySpace, boolean json, Terminal terminal);
}
