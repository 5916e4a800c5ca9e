// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.ReadOptions;
import java.time.Duration;

/** The kind of a read as a word of the conversation that the package specifies. */
final class ReadWords {

  private ReadWords() {}

  static String word(ReadOptions options) {
    return switch (options) {
      case ReadOptions.AtLeast read -> "at-least:" + read.commitTs();
      case ReadOptions.At read -> "at:" + read.timestamp();
      case ReadOptions.Stale read -> "stale:" + read.maxAge().toMillis();
      case ReadOptions.Lease _ -> "lease";
      case ReadOptions.Linearizable _ -> "linearizable";
    };
  }

  static ReadOptions options(String word) {
    String[] parts = word.split(":", 2);
    return switch (parts[0]) {
      case "linearizable" -> ReadOptions.linearizable();
      case "lease" -> ReadOptions.lease();
      case "at-least" -> ReadOptions.atLeast(Long.parseLong(parts[1]));
      case "at" -> ReadOptions.at(Long.parseLong(parts[1]));
      case "stale" -> ReadOptions.stale(Duration.ofMillis(Long.parseLong(parts[1])));
      default -> throw new InvalidArgumentException("unknown kind of read: " + word);
    };
  }
}
