// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.api.Mutation;
import io.kvorum.cli.text.Terminal;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code kv put}: writes one entry. */
@Command(name = "put", mixinStandardHelpOptions = true, description = "Writes a key and its value.")
public final class PutCommand implements Callable<Integer> {

  @Mixin private KeySpaceOptions keySpace = new KeySpaceOptions();
  @Mixin private Forms forms = new Forms();

  @Option(names = "--json", description = "print the commit as JSON")
  private boolean json;

  @Parameters(index = "0", paramLabel = "KEY", description = "the key")
  private String key = "";

  @Parameters(index = "1", paramLabel = "VALUE", description = "its new value")
  private String value = "";

  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() {
    forms.checkKey(key);
    byte[] bytes = forms.value(value);
    try (KeySpace keys = keySpace.toWrite()) {
      Mutation put = Mutation.put(forms.key(key, keys), bytes);
      Terminal.of(spec).print(AuditedWrites.of(keys, "put", List.of(put), json));
    }
    return 0;
  }
}
