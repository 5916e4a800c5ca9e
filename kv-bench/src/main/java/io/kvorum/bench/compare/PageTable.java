// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import java.util.Optional;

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

  /** Adds the row with this first cell as it stands in a document, if it does. */
  void keep(String title, String document) {
    document
        .lines()
        .filter(line -> line.startsWith("| " + title + " |"))
        .forEach(line -> text.append(line).append('\n'));
  }

  @Override
  public String toString() {
    return text.toString().strip();
  }
}
