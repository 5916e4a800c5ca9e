// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Reads and writes an array of PostgreSQL, such as <code>{a,"b c",NULL}</code>. */
final class PostgresArray {

  private static final int MAX_DIMENSIONS = 6;

  /** An array that does not begin at 1 has its bounds before it. */
  private static final Pattern START = Pattern.compile("(?:(?:\\[-?\\d+:-?\\d+]){1,6}=)?\\{");

  /** An element that needs no quotes. */
  private static final Pattern PLAIN = Pattern.compile("(?!(?i:null)$)[-+.:\\w]+");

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

  /**
   * The text of a list, whose elements are nulls, lists or values for the printer.
   *
   * @param dimensions how deeply its type nests lists
   * @throws IllegalArgumentException with the reason, if no array has the list's shape
   */
  static String print(List<?> list, int dimensions, Function<Object, String> printer) {
    if (!list.isEmpty() && (dimensions > MAX_DIMENSIONS || !isRectangular(list, dimensions))) {
      throw new IllegalArgumentException(
          "is no array: inner lists must have one length, must not be empty or null, and may"
              + " form at most "
              + MAX_DIMENSIONS
              + " dimensions");
    }
    return print(list, printer);
  }

  private static boolean isRectangular(List<?> list, int dimensions) {
    List<?> level = list;
    for (int depth = 1; depth < dimensions; depth++) {
      int length = level.get(0) instanceof List<?> first ? first.size() : 0;
      List<@Nullable Object> below = new ArrayList<>();
      for (Object element : level) {
        if (length == 0 || !(element instanceof List<?> inner) || inner.size() != length) {
          return false;
        }
        below.addAll(inner);
      }
      level = below;
    }
    return true;
  }

  private static String print(@Nullable Object element, Function<Object, String> printer) {
    if (element instanceof List<?> list) {
      return list.stream()
          .map(each -> print(each, printer))
          .collect(Collectors.joining(",", "{", "}"));
    } else if (element == null) {
      return "NULL";
    }
    String text = printer.apply(element);
    return PLAIN.matcher(text).matches()
        ? text
        : '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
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
      var _ = skips('\\');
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
