// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.api.KeyValue;
import io.kvorum.api.KvException;
import io.kvorum.cli.text.JsonEntry;
import io.kvorum.cli.text.OutputFailedException;
import io.kvorum.cli.text.StandardOutput;
import io.kvorum.cli.text.Terminal;
import java.io.IOException;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code kv get}: one value. */
@Command(
    name = "get",
    mixinStandardHelpOptions = true,
    description = "Prints the value of a key.",
    footer = {"", "Exit code: 0 printed, 1 there is no such key, 2 it cannot be read."})
public final class GetCommand implements Callable<Integer> {

  private static final int ABSENT = 1;
  private static final int UNREADABLE = 2;

  @Mixin private KeySpaceOptions keySpace = new KeySpaceOptions();
  @Mixin private Forms forms = new Forms();

  @Option(names = "--json", description = "print key and value as JSON")
  private boolean json;

  @Option(names = "--raw", description = "print the bytes of the value and nothing else")
  private boolean raw;

  @Parameters(paramLabel = "KEY", description = "the key")
  private String key = "";

  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() throws IOException {
    Terminal terminal = Terminal.of(spec);
    byte[] wanted = forms.key(key);
    try (KeySpace keys = keySpace.toRead()) {
      byte[] value = keys.get(wanted);
      if (value == null) {
        terminal.say("there is no key " + Forms.shown(forms.keys(), wanted));
        return ABSENT;
      }
      if (raw) {
        printRaw(value);
      } else if (json) {
        terminal.print(JsonEntry.line(new KeyValue(wanted, value), forms.keys(), forms.values()));
      } else {
        terminal.print(Forms.shown(forms.values(), value));
      }
      return 0;
    } catch (KvException e) {
      terminal.say(String.valueOf(e.getMessage()));
      return UNREADABLE;
    }
  }

  private static void printRaw(byte[] value) {
    try {
      new StandardOutput().write(value);
    } catch (IOException e) {
      throw new OutputFailedException(e);
    }
  }
}
