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

/** {@code kv delete}: deletes keys. */
@Command(
    name = "delete",
    mixinStandardHelpOptions = true,
    description = "Deletes keys in one commit, and ignores those that do not exist.")
public final class DeleteCommand implements Callable<Integer> {

  @Mixin private KeySpaceOptions keySpace = new KeySpaceOptions();
  @Mixin private Forms forms = new Forms();

  @Option(names = "--json", description = "print the commit as JSON")
  private boolean json;

  @Parameters(arity = "1..*", paramLabel = "KEY", description = "the keys")
  private List<String> keys = List.of();

  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() {
    keys.forEach(forms::checkKey);
    try (KeySpace from = keySpace.toWrite()) {
      List<Mutation> deletes =
          keys.stream().map(key -> Mutation.delete(forms.key(key, from))).toList();
      Terminal.of(spec).print(AuditedWrites.of(from, "delete", deletes, json));
    }
    return 0;
  }
}
