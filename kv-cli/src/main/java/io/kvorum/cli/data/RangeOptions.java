// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.api.KeyRange;
import io.kvorum.cli.entries.InvalidInputException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that select a range of keys. */
public final class RangeOptions {

  @Option(names = "--from", paramLabel = "KEY", description = "the first key")
  private @Nullable String from;

  @Option(names = "--to", paramLabel = "KEY", description = "the key to stop before")
  private @Nullable String to;

  @Option(
      names = "--prefix",
      paramLabel = "KEY",
      description = "only keys with this prefix; not with --from and --to")
  private @Nullable String prefix;

  /** The range, whose bounds are written as the keys are. */
  public KeyRange range(Forms forms) {
    if (prefix != null) {
      if (from != null || to != null) {
        throw new InvalidInputException("--prefix cannot be combined with --from or --to");
      }
      return KeyRange.prefix(forms.key(prefix));
    }
    return KeyRange.of(from == null ? null : forms.key(from), to == null ? null : forms.key(to));
  }
}
