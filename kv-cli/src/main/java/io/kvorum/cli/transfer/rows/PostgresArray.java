// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads an array as PostgreSQL writes it, such as <code>{a,"b c",NULL}</code>. */
final class PostgresArray {

  private static final int MAX_DIMENSIONS = 6;

  /** An array that does not begin at 1 has its bounds before it. */
  private static final Pattern START = Pattern.compile("(?:(?:\\[-?\\d+:-?\\d+]){1,6}=)?\\{");

  private final String text;
  private int at;

  private PostgresArray(String text, int at) {
    this.text = text;
    this.at = at;
  }

  /**
   * The elements, which are strings, nulls or lists; null if the text does not begin as an array.
   *
   * @throws IllegalArgumentException with the reason, if the array is malformed
   */
  static @Nullable List<@Nullable Object> parse(String text) {
    Matcher start = START.matcher(text);
    if (!start.lookingAt()) {
      return null;
    }
    PostgresArray array = new PostgresArray(text, start.end());
    List<@Nullable Object> elements = array.elements(1);
    array.require(array.at == text.length());
    return elements;
  }

  /* Follows an opening brace. */
  private List<@Nullable Object> elements(int dimension) {
    require(dimension <= MAX_DIMENSIONS);
    List<@Nullable Object> elements = new ArrayList<>();
    if (!skips('}')) {
      do {
        elements.add(skips('{') ? elements(dimension + 1) : skips('"') ? quoted() : bare());
      } while (skips(','));
      require(skips('}'));
    }
    return elements;
  }

  private String quoted() {
    StringBuilder element = new StringBuilder();
    while (!skips('"')) {
      boolean unused = skips('\\');
      require(at < text.length());
      element.append(text.charAt(at++));
    }
    return element.toString();
  }

  private @Nullable String bare() {
    int start = at;
    while (at < text.length() && "{},\"\\ ".indexOf(text.charAt(at)) < 0) {
      at++;
    }
    require(at > start);
    String element = text.substring(start, at);
    return element.equals("NULL") ? null : element;
  }

  private boolean skips(char wanted) {
    boolean isNext = at < text.length() && text.charAt(at) == wanted;
    at += isNext ? 1 : 0;
    return isNext;
  }

  private void require(boolean isSound) {
    if (!isSound) {
      throw new IllegalArgumentException(
          "is not an array as PostgreSQL writes it, such as {a,\"b c\",NULL}");
    }
  }
}
