// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.jmh.BenchmarkFailedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The text of a document with measured blocks. Each stands between the lines {@code <!-- measured:
 * NAME -->} and {@code <!-- end -->}.
 */
final class MarkedDocument {

  private static final String BEGIN = "<!-- measured: ";
  private static final String END = "<!-- end -->";

  private final Path file;
  private String text;

  MarkedDocument(Path file) throws IOException {
    this.file = file;
    this.text = Files.readString(file);
  }

  String block(String name) {
    int begin = begin(name);
    return text.substring(begin, text.indexOf(END, begin));
  }

  /** Replaces the content of a block, in memory. */
  void fill(String name, String content) {
    int begin = begin(name);
    text =
        text.substring(0, begin)
            + (content.isBlank() ? "\n" : "\n\n" + content.strip() + "\n\n")
            + text.substring(text.indexOf(END, begin));
  }

  private int begin(String name) {
    String mark = BEGIN + name + " -->";
    int at = text.indexOf(mark);
    int end = text.indexOf(END, at);
    // Without its own end, a block would swallow the text up to the end of the next one.
    if (at < 0 || end < 0 || text.lastIndexOf(BEGIN, end) != at) {
      throw new BenchmarkFailedException(
          file + " lacks the marker " + mark + " or its end marker " + END, null);
    }
    return at + mark.length();
  }

  @Override
  public String toString() {
    return text;
  }
}
