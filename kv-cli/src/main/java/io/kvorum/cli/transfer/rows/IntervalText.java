// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Turns an interval of PostgreSQL, such as {@code 1 year 2 mons -3 days +04:05:06.7}, or a TIME of
 * MySQL into ISO 8601. Other text is returned unchanged. A value that its type cannot hold causes
 * an {@link IllegalArgumentException} with the reason.
 */
final class IntervalText {

  private static final Pattern PARTS =
      Pattern.compile(
          "(?=.)(?:([-+]?\\d{1,9}) years? ?)?(?:([-+]?\\d{1,2}) mons? ?)?(?:([-+]?\\d{1,10}) days? ?)?"
              + "(?:([-+]?)(\\d{1,10}):([0-5]\\d):([0-5]\\d(?:\\.\\d{1,9})?))?");

  private IntervalText() {}

  /** A day counts 24 hours. */
  static String asDuration(String text) {
    Matcher parts = PARTS.matcher(text);
    if (!parts.matches()) {
      return text;
    } else if (number(parts, 1) != 0 || number(parts, 2) != 0) {
      throw new IllegalArgumentException(
          "has months or years, whose length varies; a Duration takes only days and a time");
    }
    return time(parts).plusDays(number(parts, 3)).toString();
  }

  static String asPeriod(String text) {
    Matcher parts = PARTS.matcher(text);
    if (!parts.matches()) {
      return text;
    } else if (!time(parts).isZero()) {
      throw new IllegalArgumentException("has a time; a Period takes only years, months and days");
    }
    return "P" + number(parts, 1) + "Y" + number(parts, 2) + "M" + number(parts, 3) + "D";
  }

  private static Duration time(Matcher parts) {
    return parts.group(5) == null
        ? Duration.ZERO
        : Duration.parse(
            parts.group(4)
                + "PT"
                + parts.group(5)
                + "H"
                + parts.group(6)
                + "M"
                + parts.group(7)
                + "S");
  }

  private static long number(Matcher parts, int group) {
    return parts.group(group) == null ? 0 : Long.parseLong(parts.group(group));
  }
}
