// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import io.kvorum.cli.text.Shown;
import io.kvorum.cli.transfer.format.XlsxText;
import io.kvorum.records.internal.Json;
import org.jspecify.annotations.Nullable;

/**
 * A string field in a cell. An empty cell is null, and spreadsheets drop some characters, so such
 * strings are written as JSON literals. No other cell is read as one: typed quotes stay text.
 */
final class TextCell {

  private TextCell() {}

  /**
   * @param key the name of the key field, which is quoted too, so that no row looks like a header
   */
  static String write(String text, String key) {
    return needsQuotes(text, key) ? literal(text) : text;
  }

  static String read(String cell, String key) {
    String text = unquoted(cell);
    return text != null && needsQuotes(text, key) ? text : cell;
  }

  /** JSON without the characters that a spreadsheet or a terminal would change or obey. */
  static String literal(Object tree) {
    String json = Shown.json(Json.text(tree));
    return json.contains("_x") ? json.replaceAll("_(?=x\\p{XDigit}{4})", "\\\\u005f") : json;
  }

  private static boolean needsQuotes(String text, String key) {
    return text.isEmpty()
        || text.equals(key)
        || text.strip().length() < text.length()
        || hasControls(text)
        || XlsxText.isFragile(text)
        || !read(text, key).equals(text);
  }

  private static boolean hasControls(String text) {
    for (int at = 0; at < text.length(); at++) {
      if (Character.isISOControl(text.charAt(at)) && text.charAt(at) != '\n') {
        return true;
      }
    }
    return false;
  }

  private static @Nullable String unquoted(String cell) {
    try {
      return cell.startsWith("\"")
              && Json.parse(cell) instanceof String text
              && literal(text).equals(cell)
          ? text
          : null;
    } catch (IllegalArgumentException ordinaryText) {
      return null;
    }
  }
}
