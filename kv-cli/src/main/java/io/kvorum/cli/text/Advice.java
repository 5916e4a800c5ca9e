// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.text;

import io.kvorum.api.internal.text.CommandText;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * Completes the commands in messages with the options by which the running command has reached its
 * store, so that they can be pasted.
 *
 * @param cluster the addresses and the TLS files
 * @param store the options that select a group, or the sharded store
 * @param directory the option for a stopped node
 */
public record Advice(List<String> cluster, List<String> store, List<String> directory) {

  /** Takes the options from a command that has been parsed. */
  public static Advice of(CommandSpec command) {
    return new Advice(
        given(command, "--at", "--tls-cert", "--tls-key", "--tls-ca"),
        given(command, "--group", "--sharded"),
        given(command, "--dir"));
  }

  /** For a cluster without TLS. */
  public static Advice at(List<String> addresses) {
    return new Advice(List.of("--at", String.join(",", addresses)), List.of(), List.of());
  }

  /** Those of these options that a command was given, with their values. */
  public static List<String> given(CommandSpec command, String... names) {
    List<String> words = new ArrayList<>();
    ParseResult parsed = command.commandLine().getParseResult();
    for (String name : names) {
      OptionSpec option = parsed == null ? null : parsed.matchedOption(name);
      if (option == null || Objects.equals(option.getValue(), false)) {
        continue;
      }
      words.add(name);
      if (option.getValue() instanceof Path path) {
        words.add(path.toAbsolutePath().toString());
      } else if (!option.typeInfo().isBoolean()) {
        words.add(String.join(",", option.originalStringValues()));
      }
    }
    return words;
  }

  /** The same through another node. The address is the first of the options. */
  public Advice through(String address) {
    return new Advice(
        Stream.concat(Stream.of("--at", address), cluster.stream().skip(2)).toList(),
        store,
        directory);
  }

  public String completed(String message) {
    return CommandText.completed(message, this::options);
  }

  private List<String> options(String command) {
    if (cluster.isEmpty()) {
      // The other commands that messages name need a running cluster.
      return command.startsWith("import ") ? directory : List.of("--at", "HOST:PORT");
    }
    // Nodes examine all groups, and name the group of a lock or a prefix themselves.
    return command.startsWith("locks ") || command.startsWith("sizes")
        ? cluster
        : Stream.concat(cluster.stream(), store.stream()).toList();
  }
}
