// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A table in Markdown. */
final class PageTable {

  private final StringBuilder text = new StringBuilder();

  PageTable(String... titles) {
    row((Object[]) titles);
    text.append("|---".repeat(titles.length)).append("|\n");
  }

  /** Adds a row. An empty {@link Optional} becomes a dash. */
  void row(Object... cells) {
    for (Object cell : cells) {
      Object content = cell instanceof Optional<?> it ? it.map(String::valueOf).orElse("-") : cell;
      text.append("| ").append(content).append(' ');
    }
    text.append("|\n");
  }

  /** The cells of each row of the table in this text, without the titles. */
  static List<List<String>> rows(String text) {
    return text.lines()
        .filter(line -> line.startsWith("| "))
        .skip(1)
        .map(line -> Stream.of(line.substring(1).split("[|]", -1)).map(String::strip).toList())
        .toList();
  }

  @Override
  public String toString() {
    return text.toString().strip();
  }
}
