// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.text;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A {@code kv} command in a message. It stands in parentheses, quoted for a POSIX shell. A message
 * does not know how its reader connects to the cluster, so {@code kv} adds those options.
 */
public final class CommandText {

  private static final Pattern PLAIN = Pattern.compile("[\\w@%+=:,./-]+");
  private static final Pattern COMMAND =
      Pattern.compile("\\(kv ((?:[^'()\\\\]++|'[^']*+'|\\\\')++)\\)");
  private static final Pattern LAST_NAME = Pattern.compile(" -- [\\w.-]+$");

  private CommandText() {}

  /** The command with these words after {@code kv}. */
  public static String of(List<String> words) {
    return "(kv " + quoted(words) + ")";
  }

  /** A command for a table or queue, whose name may look like an option. */
  public static String about(String command, String name, String... options) {
    List<String> words = new ArrayList<>(List.of(options));
    if (name.startsWith("-")) {
      words.addAll(List.of("--", name));
    } else {
      words.add(0, name);
    }
    return "(kv " + command + " " + quoted(words) + ")";
  }

  /**
   * Adds options to each command of a message.
   *
   * @param options gives them for the text of a command after {@code kv}
   */
  public static String completed(String message, Function<String, List<String>> options) {
    return COMMAND
        .matcher(message)
        .replaceAll(found -> {
          String command = found.group(1);
          Matcher name = LAST_NAME.matcher(command);
          int end = name.find() ? name.start() : command.length();
          String head = (command.substring(0, end) + " " + quoted(options.apply(command))).strip();
          return Matcher.quoteReplacement("(kv " + head + command.substring(end) + ")");
        });
  }

  /** Cuts a message into prose and commands, in turn. The parentheses belong to the prose. */
  public static List<String> split(String message) {
    List<String> parts = new ArrayList<>();
    int from = 0;
    for (Matcher found = COMMAND.matcher(message); found.find(); from = found.end() - 1) {
      parts.add(message.substring(from, found.start() + 1));
      parts.add(message.substring(found.start() + 1, found.end() - 1));
    }
    parts.add(message.substring(from));
    return parts;
  }

  private static String quoted(List<String> words) {
    return words.stream()
        .map(word -> PLAIN.matcher(word).matches() ? word : "'" + word.replace("'", "'\\''") + "'")
        .collect(Collectors.joining(" "));
  }
}
