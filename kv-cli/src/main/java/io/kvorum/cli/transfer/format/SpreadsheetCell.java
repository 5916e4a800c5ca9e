// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

/** Text in a cell that no spreadsheet takes for a formula. */
public final class SpreadsheetCell {

  private static final char GUARD = '\'';

  private SpreadsheetCell() {}

  public static String guarded(String text) {
    return isGuarded(text) || isFormula(text, 0) ? GUARD + text : text;
  }

  public static String unguarded(String cell) {
    return isGuarded(cell) ? cell.substring(1) : cell;
  }

  /* One apostrophe or more before a formula: each guarding adds one. */
  private static boolean isGuarded(String text) {
    int at = 0;
    while (at < text.length() && text.charAt(at) == GUARD) {
      at++;
    }
    return at > 0 && isFormula(text, at);
  }

  private static boolean isFormula(String text, int at) {
    return at < text.length() && "=+-@\t\r\uFF1D\uFF0B\uFF0D\uFF20".indexOf(text.charAt(at)) >= 0;
  }
}
