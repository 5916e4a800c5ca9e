// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Which group of the nodes a command is about. */
public final class GroupOption {

  @Option(
      names = "--group",
      paramLabel = "NAME",
      description = "an additional group to use (default: the first group)")
  private @Nullable String name;

  /** The name of the group; null for the first group. */
  public @Nullable String name() {
    return name;
  }
}
