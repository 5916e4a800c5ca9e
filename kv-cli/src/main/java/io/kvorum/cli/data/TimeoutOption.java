// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.cli.entries.InvalidInputException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option {@code --timeout} of a command that makes many calls, however long they all take. */
public final class TimeoutOption {

  public static final Duration DEFAULT = Duration.ofSeconds(30);

  private static final long MAX_SECONDS = 3_000;

  @Option(
      names = "--timeout",
      paramLabel = "SECONDS",
      description = "how long to wait for each answer (default: 30; 120 for sizes, 60 for undo)")
  private @Nullable Long seconds;

  public Duration value() {
    return or(DEFAULT);
  }

  /** For a command whose calls need another default. */
  public Duration or(Duration fallback) {
    if (seconds == null) {
      return fallback;
    } else if (seconds < 1 || seconds > MAX_SECONDS) {
      throw new InvalidInputException(
          "--timeout is " + seconds + "; it must be between 1 and " + MAX_SECONDS);
    }
    return Duration.ofSeconds(seconds);
  }

  List<KeySpaceOptions.Argument> arguments() {
    return seconds == null
        ? List.of()
        : List.of(new KeySpaceOptions.Argument("--timeout", String.valueOf(value().toSeconds())));
  }
}
