// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Which group of the nodes a command is about. */
public final class GroupOption {

  @Option(
      names = "--group",
      paramLabel = "NAME",
      description = "a further group that the nodes host; without it their first one")
  private @Nullable String name;

  /** The name of the group; null for the first group. */
  public @Nullable String name() {
    return name;
  }
}
