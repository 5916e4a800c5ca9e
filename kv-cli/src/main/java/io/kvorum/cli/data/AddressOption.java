// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import java.util.List;
import picocli.CommandLine.Option;

/** The option {@code --at} of a command that always needs a running cluster. */
public final class AddressOption {

  @Option(
      names = "--at",
      paramLabel = "HOST:PORT",
      split = ",",
      required = true,
      description = "addresses of running nodes; one that answers is enough")
  private List<String> addresses = List.of();

  public List<String> addresses() {
    return addresses;
  }
}
