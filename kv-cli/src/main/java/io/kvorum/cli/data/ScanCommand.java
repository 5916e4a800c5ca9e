// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.JsonEntry;
import io.kvorum.cli.text.Terminal;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code kv scan}: the first entries of a range. */
@Command(
    name = "scan",
    mixinStandardHelpOptions = true,
    description = "Prints entries in the order of their keys.",
    footer = {"", "kv export writes all of them to a file."})
public final class ScanCommand implements Callable<Integer> {

  @Mixin private KeySpaceOptions keySpace = new KeySpaceOptions();
  @Mixin private RangeOptions range = new RangeOptions();
  @Mixin private Forms forms = new Forms();

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "print at most this many (default: ${DEFAULT-VALUE})")
  private int limit = 100;

  @Option(names = "--reverse", description = "begin with the last key")
  private boolean reverse;

  @Option(names = "--json", description = "print each entry as JSON, on a line of its own")
  private boolean json;

  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() {
    if (limit < 1) {
      throw new InvalidInputException("--limit is " + limit + "; it must be positive");
    }
    Terminal terminal = Terminal.of(spec);
    KeyRange keys = range.range(forms);
    int[] seen = {0};
    try (KeySpace from = keySpace.toRead()) {
      from.forEach(
          keys,
          reverse,
          (entry, expireAt) -> {
            if (seen[0]++ == limit) {
              terminal.say("there are more; see --limit");
              return false;
            }
            terminal.print(line(entry));
            return terminal.isTaken();
          });
    }
    return 0;
  }

  private String line(KeyValue entry) {
    if (json) {
      return JsonEntry.line(entry, forms.keys(), forms.values());
    }
    String value =
        entry.isLarge()
            ? "(a large value of " + entry.valueLength() + " bytes)"
            : Forms.shown(forms.values(), entry.value());
    return Forms.shown(forms.keys(), entry.key()) + '\t' + value;
  }
}
