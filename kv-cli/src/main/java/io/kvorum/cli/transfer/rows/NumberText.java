// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the numbers of one file, with a decimal point or comma and with grouped digits. It refuses
 * to guess: 1,234 needs an option, or another number in the file that shows the mark. One thread.
 */
final class NumberText {

  /** A spreadsheet keeps 15 digits. */
  static final MathContext SPREADSHEET = new MathContext(15);

  private static final Pattern ZERO_FRACTION = Pattern.compile("\\.0+$");
  private static final Pattern GROUPING = Pattern.compile("[^-\\d]");
  private static final Pattern DIGITS = Pattern.compile("[-+]?\\d+");
  private static final Pattern POWER = Pattern.compile("-?\\d(\\.\\d{1,3})?[eE]\\+?\\d\\d?");
  private static final Pattern SCIENTIFIC = Pattern.compile("-?\\d([.,]\\d{1,14})?E[-+]\\d{2,3}");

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

  private final Convention<Mark> mark;
  private final boolean expectsPoint;

  /** Also counts each point that was only expected, which proves nothing for other cells. */
  private final Convention<Mark> assumed = new Convention<>(null, () -> {});

  /**
   * @param expectsPoint whether the fraction 1.234 has a decimal point, as in an export
   */
  NumberText(Convention<Mark> mark, boolean expectsPoint) {
    this.mark = mark;
    this.expectsPoint = expectsPoint && mark.named() == null;
  }

  /**
   * The number as Java writes it. Other text is returned unchanged.
   *
   * @throws IllegalArgumentException with the reason, if its value is in doubt
   */
  String read(String text) {
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "inf", "+inf" -> "Infinity";
      case "-inf" -> "-Infinity";
      case "nan" -> "NaN";
      default -> read(text, expectsPoint);
    };
  }

  /** As {@link #read}, for a field without a fraction: 5.0 is 5, and 1.000 is in doubt. */
  String readWhole(String text) {
    return whole(read(text, false));
  }

  private String read(String text, boolean expectsPoint) {
    String signed = text.replace('\u2212', '-');
    if (DIGITS.matcher(signed).matches()) {
      return signed;
    }
    String withPoint = Mark.POINT.read(signed);
    String withComma = Mark.COMMA.read(signed);
    if (Objects.equals(withPoint, withComma)) {
      return withPoint == null ? text : withPoint;
    } else if (withPoint == null || withComma == null) {
      Mark own = withPoint == null ? Mark.COMMA : Mark.POINT;
      checkFits(mark.admits(own) && assumed.admits(own));
      return Objects.requireNonNullElse(withPoint, withComma);
    } else if (expectsPoint && signed.contains(".")) {
      checkFits(assumed.admits(Mark.POINT));
      return withPoint;
    }
    Mark ofFile = mark.get();
    if (ofFile == null) {
      throw new IllegalArgumentException(
          "is ambiguous: it can be "
              + withPoint
              + " or "
              + withComma
              + "; add --decimal point or --decimal comma");
    }
    return ofFile == Mark.POINT ? withPoint : withComma;
  }

  private static void checkFits(boolean fits) {
    if (!fits) {
      throw new IllegalArgumentException(
          "has another decimal mark than --decimal or the rest of the file; write all numbers with"
              + " one mark");
    }
  }

  /**
   * The digits of 5.0 or 1e+05; other text is returned unchanged. R writes an exponent where that
   * is shorter. A program may have rounded a number that is longer than its digits, exceeds 15
   * digits, or has the form of a spreadsheet. The same holds for the five or six digits of %g.
   */
  static String whole(String number) {
    if (POWER.matcher(number).matches() && !isScientific(number)) {
      BigDecimal value = new BigDecimal(number).stripTrailingZeros();
      String digits = value.toPlainString();
      boolean isExact =
          value.scale() <= 0
              && value.precision() - value.scale() <= SPREADSHEET.getPrecision()
              && number.length() <= digits.length();
      return isExact ? digits : number;
    }
    return number.indexOf('.') < 0 ? number : ZERO_FRACTION.matcher(number).replaceFirst("");
  }

  /** Whether this is how a spreadsheet shows a long number, such as 1.23457E+15. */
  static boolean isScientific(String text) {
    return SCIENTIFIC.matcher(text).matches();
  }
}
