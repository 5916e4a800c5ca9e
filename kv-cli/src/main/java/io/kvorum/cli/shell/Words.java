// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.shell;

import io.kvorum.cli.entries.InvalidInputException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Splits a line of the shell into words. A backslash is taken literally. Quotes around a word, or
 * around the value of an option, are removed. Quotes within a word stay, so that JSON can be typed
 * as it is; a pair of them keeps the spaces between them. A line that another shell would read
 * differently is refused.
 */
final class Words {

  private static final Pattern OPTION = Pattern.compile("--[a-z-]+=");

  private final String line;
  private int at;
  private boolean mayHaveEscapedQuote;

  private Words(String line) {
    this.line = line;
  }

  /**
   * @throws InvalidInputException if its quotes do not pair up
   */
  static List<String> of(String line) {
    Words rest = new Words(line.strip());
    List<String> words = new ArrayList<>();
    while (rest.at < rest.line.length()) {
      if (rest.isAtGap()) {
        rest.at++;
      } else {
        words.add(rest.word());
      }
    }
    return words;
  }

  private boolean isAtGap() {
    return at == line.length() || Character.isWhitespace(line.charAt(at));
  }

  private String word() {
    StringBuilder word = new StringBuilder();
    while (!isAtGap()) {
      char next = line.charAt(at);
      if (next != '"' && next != '\'') {
        word.append(line.charAt(at++));
      } else if (word.isEmpty() || OPTION.matcher(word).matches()) {
        word.append(quoted(next));
      } else {
        word.append(within(next));
      }
    }
    return word.toString();
  }

  private String quoted(char quote) {
    int end = line.indexOf(quote, at + 1);
    if (end < 0) {
      throw notClosed(quote);
    }
    String text = line.substring(at + 1, end);
    at = end + 1;
    if (!isAtGap()) {
      throw notEscaped();
    }
    mayHaveEscapedQuote |= text.endsWith("\\");
    return text;
  }

  /* A quote without a partner, as in it's, is unambiguous only in the last word. */
  private String within(char quote) {
    int end = line.indexOf(quote, at + 1);
    if (end < 0 && mayHaveEscapedQuote) {
      throw notEscaped();
    }
    if (end < 0 && line.substring(at).chars().anyMatch(Character::isWhitespace)) {
      throw notClosed(quote);
    }
    int from = at;
    at = Math.max(at, end) + 1;
    return line.substring(from, at);
  }

  private static InvalidInputException notClosed(char quote) {
    return new InvalidInputException("the quote " + quote + " is not closed");
  }

  private static InvalidInputException notEscaped() {
    return new InvalidInputException(
        "unexpected text after a closing quote. A backslash does not escape quotes; enclose the"
            + " argument in the other kind of quotes, as in '{\"a\":\"b\"}'");
  }
}
