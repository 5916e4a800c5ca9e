// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import java.util.regex.Pattern;

/** Knows the cells that may spell null. Only {@code --null} makes one of them null. */
public final class NullWords {

  private static final Pattern OF_DATABASES = Pattern.compile("NULL|\\\\N");

  /** These are ordinary texts too, such as the code of Namibia. */
  private static final Pattern OF_PROGRAMS = Pattern.compile("NA|N/A|None");

  private static final Pattern ANY = Pattern.compile("[^\\d\\s]{1,20}");

  private NullWords() {}

  /** Whether a database or a well-known program spells null so. */
  public static boolean isUsual(String text) {
    return OF_DATABASES.matcher(text).matches() || OF_PROGRAMS.matcher(text).matches();
  }

  /** Among quoted texts, each word without quotes is in doubt. */
  static boolean isInDoubt(CsvHeader.Line header, boolean isText, CsvRows.Cell cell) {
    if (cell.isQuoted()) {
      return false;
    }
    return isText
        ? (header.isQuoted() && !header.isPadded() ? ANY : OF_DATABASES)
            .matcher(cell.text())
            .matches()
        : isUsual(cell.text());
  }

  /** The readings of such a cell, and the option that decides. */
  static String readings(String word) {
    String argument = word.matches("[\\w/]+") ? word : "'" + word.replace("'", "'\\''") + "'";
    return "null or a text; add --null "
        + argument
        + " if it means null, or --null '' if no word does";
  }
}
