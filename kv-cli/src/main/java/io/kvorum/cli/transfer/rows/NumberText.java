// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import java.math.MathContext;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the numbers of one file, with a decimal point or comma and with grouped digits. It refuses
 * to guess: 1,234 needs an option or an earlier number that shows the mark. One thread.
 */
final class NumberText {

  /** A spreadsheet keeps 15 digits. */
  static final MathContext SPREADSHEET = new MathContext(15);

  private static final Pattern ZERO_FRACTION = Pattern.compile("\\.0+$");
  private static final Pattern GROUPING = Pattern.compile("[^-\\d]");
  private static final Pattern DIGITS = Pattern.compile("[-+]?\\d+");
  private static final Pattern SCIENTIFIC = Pattern.compile("-?\\d([.,]\\d{1,14})?E\\+\\d{2,3}");

  enum Mark {
    POINT('.', ','),
    COMMA(',', '.');

    private final Pattern number;

    Mark(char mark, char grouping) {
      number =
          Pattern.compile(
              "([-+]?(?:\\d*|[1-9]\\d{0,2}(?:["
                  + grouping
                  + "'\u2019\\h]\\d{3}){1,30}))(?:["
                  + mark
                  + "](\\d+))?([eE][-+]?\\d{1,9})?");
    }

    /* The number as Java writes it; null if it is none with this mark. */
    private @Nullable String read(String text) {
      Matcher parts = number.matcher(text);
      return !parts.matches()
          ? null
          : GROUPING.matcher(parts.group(1)).replaceAll("")
              + (parts.group(2) == null ? "" : "." + parts.group(2))
              + Objects.toString(parts.group(3), "");
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private final boolean expectsPoint;
  private @Nullable Mark mark;

  /**
   * @param mark null to take it from the file
   * @param expectsPoint whether 1.234 has a decimal point unless the file shows otherwise
   */
  NumberText(@Nullable Mark mark, boolean expectsPoint) {
    this.mark = mark;
    this.expectsPoint = expectsPoint;
  }

  /**
   * The number as Java writes it. Other text is returned unchanged.
   *
   * @throws IllegalArgumentException with the reason, if its value is in doubt
   */
  String read(String text) {
    String signed = text.replace('\u2212', '-');
    if (DIGITS.matcher(signed).matches()) {
      return signed;
    }
    String withPoint = Mark.POINT.read(signed);
    String withComma = Mark.COMMA.read(signed);
    if (Objects.equals(withPoint, withComma)) {
      return withPoint == null ? text : withPoint;
    } else if (mark == null) {
      boolean isUsual = expectsPoint && signed.contains(".");
      if (withPoint != null && withComma != null && !isUsual) {
        throw new IllegalArgumentException(
            "is ambiguous: it can be "
                + withPoint
                + " or "
                + withComma
                + "; add --decimal point or --decimal comma");
      }
      mark = withPoint == null ? Mark.COMMA : Mark.POINT;
    }
    String number = mark == Mark.POINT ? withPoint : withComma;
    if (number == null) {
      throw new IllegalArgumentException(
          "does not match the decimal "
              + mark
              + " used in this file; correct the number,"
              + " or set --decimal");
    }
    return number;
  }

  /** As {@link #read}, for a field without a fraction: 5.0 is 5, and 1.000 is in doubt. */
  String readWhole(String text) {
    if (DIGITS.matcher(text).matches()) {
      return text;
    }
    return withoutZeroFraction((mark == null ? new NumberText(null, false) : this).read(text));
  }

  static String withoutZeroFraction(String number) {
    return number.indexOf('.') < 0 ? number : ZERO_FRACTION.matcher(number).replaceFirst("");
  }

  /** Whether this is how a spreadsheet shows a long number, such as 1.23457E+15. */
  static boolean isScientific(String text) {
    return SCIENTIFIC.matcher(text).matches();
  }
}
