// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.cli.transfer.format.Column;
import io.kvorum.cli.transfer.format.Place;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.nio.charset.Charset;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.LocalDateTime;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the cells that a spreadsheet may have converted from replacing stored values. A cell that
 * the file marks as text, by quotes or by its format, is always taken as it is. For other cells:
 *
 * <ol>
 *   <li>A stored text must not be respelled as a number, date or truth value: {@link RetypedText}.
 *   <li>No value may lose its digits, its decimal point, its seconds or its letters beyond ASCII.
 *   <li>The same holds for new keys, see {@link ConvertedKeys}.
 * </ol>
 */
final class ConvertedCells {

  /** No number or date of a spreadsheet is longer. */
  static final int MAX_CHARS = 100;

  /** A spreadsheet saves zeros after the fifteenth digit. */
  static final Pattern ROUNDED = Pattern.compile("-?[1-9]\\d{14}0+");

  static final Pattern TRUTH =
      Pattern.compile("(?i)" + CellValues.TRUE_WORDS + "|" + CellValues.FALSE_WORDS);

  private static final Pattern ERROR =
      Pattern.compile(
          "#(N/A|NV|NAME\\?|(DIV/0|REF|BEZUG|VALUE|WERT|NUM|ZAHL|NULL)!)|(Err|Fehler):\\d{3}");
  private static final Pattern SHORTENED =
      Pattern.compile("-?\\d([.,]\\d{1,14})?E\\+0?[1-9]\\d{1,2}");
  private static final Pattern NUMBER = Pattern.compile("-?\\d*\\.?\\d+([eE][-+]?\\d{1,3})?");

  /** Excel saves no more digits of a fraction. */
  private static final int SHOWN_DIGITS = 10;

  private static final Charset ANSI = Charset.forName("windows-1252");

  private enum Verdict {
    EDITED,
    /** The stored value in another spelling. */
    SAME,
    /** The stored value, as exactly as a spreadsheet holds it. */
    ROUNDED,
    CONVERTED
  }

  private ConvertedCells() {}

  /**
   * Notes errors in the row, and puts back the stored values that it only spells in another way, or
   * that a known spreadsheet has only rounded.
   */
  static void check(InputRow row, Map<String, Object> stored, boolean isOfSpreadsheet) {
    row.cells.forEach((column, cell) -> {
      Object old = column.get(stored);
      if (cell.confirmation() == null
          || !(column.get(row.fields) instanceof String value)
          || value.equals(String.valueOf(old))) {
        return;
      }
      String asText = "; if it is meant as text, " + cell.confirmation();
      Verdict verdict = old == null ? Verdict.EDITED : judge(column, old + "", value, cell);
      if (ERROR.matcher(cell.text()).matches()) {
        row.refuse(column, cell.text(), "is a spreadsheet's error value" + asText);
      } else if (verdict == Verdict.SAME || (verdict == Verdict.ROUNDED && isOfSpreadsheet)) {
        column.set(row.fields, old);
      } else if (verdict != Verdict.EDITED) {
        String keep = "; --from spreadsheet keeps that value";
        String source = "the stored " + Place.quoted(old);
        row.refuse(
            column, cell.text(), reason(cell, verdict == Verdict.ROUNDED ? source + keep : source));
      } else if (column.isVerbatim() && !cell.isQuoted() && SHORTENED.matcher(value).matches()) {
        row.refuse(column, cell.text(), "may have been shortened by a spreadsheet" + asText);
      }
    });
  }

  /** For a row that differs from its base, and that has no stored row to show in which cells. */
  static void checkWithoutOriginal(InputRow row, Predicate<Column> mayDiffer) {
    row.cells.forEach((column, cell) -> {
      String text = cell.text();
      boolean isSuspect =
          column.isWhole()
              ? ROUNDED.matcher(text).matches()
              : column.isRetypable()
                  && (RetypedText.isValue(text) || !ungarbled(text).equals(text));
      if (isSuspect && cell.confirmation() != null && mayDiffer.test(column)) {
        row.refuse(
            column,
            text,
            reason(cell, "an exported value") + "; a new row needs an empty " + Baseline.COLUMN);
      }
    });
  }

  static String reason(InputRow.Cell cell, String original) {
    return "may be a spreadsheet's conversion of "
        + original
        + "; if it is intended, "
        + cell.confirmation()
        + ". Otherwise export the table as .xlsx, and edit that file";
  }

  private static Verdict judge(Column column, String before, String value, InputRow.Cell cell) {
    if (column.isWhole() || column.isFractional()) {
      return judgeNumber(column, before, value);
    } else if (column.isLocalTime()) {
      return judgeTime(before, value, TimeText.decimals(cell.text()));
    }
    boolean isConverted =
        (column.isVerbatim() && RetypedText.isMadeOf(before, value))
            || ungarbled(value).equals(before)
            || (value.indexOf('?') >= 0 && narrowed(before).equals(value));
    return isConverted ? Verdict.CONVERTED : Verdict.EDITED;
  }

  private static Verdict judgeNumber(Column column, String before, String value) {
    BigDecimal old = number(before);
    BigDecimal saved = number(value);
    if (old == null || saved == null) {
      return Verdict.EDITED;
    } else if (old.compareTo(saved) == 0) {
      return value.matches(".*\\.\\d*0") && saved.scale() > old.scale()
          ? Verdict.EDITED
          : Verdict.SAME;
    } else if (kept(old).anyMatch(each -> each.compareTo(saved) == 0)) {
      return column.isWhole() ? Verdict.CONVERTED : Verdict.ROUNDED;
    }
    // With a decimal comma, a spreadsheet reads 1.085 as 1085.
    BigDecimal grouped = before.matches(".*\\.\\d{3}(E.*)?") ? old.movePointRight(3) : old;
    boolean isScientific = NumberText.isScientific(value);
    return isShownAs(old, saved, isScientific) || isShownAs(grouped, saved, isScientific)
        ? Verdict.CONVERTED
        : Verdict.EDITED;
  }

  /** Whether a spreadsheet may save so few digits of a number. */
  static boolean isShownAs(BigDecimal old, BigDecimal saved, boolean isScientific) {
    int decimals = Math.max(0, SHOWN_DIGITS - Math.max(1, old.precision() - old.scale()));
    MathContext shown = new MathContext(isScientific ? saved.precision() : 0);
    return saved.signum() != 0
        && Stream.of(old.setScale(decimals, RoundingMode.HALF_UP), old.round(shown))
            .anyMatch(each -> each.compareTo(saved) == 0);
  }

  static @Nullable BigDecimal number(String text) {
    return text.length() <= MAX_CHARS && NUMBER.matcher(text).matches()
        ? new BigDecimal(text)
        : null;
  }

  /** A number with the digits that a spreadsheet keeps. */
  static Stream<BigDecimal> kept(BigDecimal number) {
    MathContext cut = new MathContext(NumberText.SPREADSHEET.getPrecision(), RoundingMode.DOWN);
    return Stream.of(number.round(NumberText.SPREADSHEET), number.round(cut));
  }

  /* A spreadsheet saves hundredths or thousandths of a second, or drops them and the seconds. */
  private static Verdict judgeTime(String before, String value, int decimals) {
    try {
      LocalDateTime old = time(before);
      LocalDateTime saved = time(value);
      if (decimals == 2 || decimals == 3) {
        Duration step = Duration.ofMillis(decimals == 2 ? 10 : 1);
        return Duration.between(old, saved).abs().compareTo(step) < 0 && !old.equals(saved)
            ? Verdict.ROUNDED
            : Verdict.EDITED;
      }
      return !old.equals(saved)
              && (saved.equals(old.withNano(0)) || saved.equals(old.withNano(0).withSecond(0)))
          ? Verdict.CONVERTED
          : Verdict.EDITED;
    } catch (DateTimeException invalid) {
      return Verdict.EDITED; // the table refuses it
    }
  }

  private static LocalDateTime time(String text) {
    return LocalDateTime.parse(text.indexOf('T') < 0 ? "2000-01-01T" + text : text);
  }

  /** The text that is left if Windows-1252 saves this one. */
  static String narrowed(String text) {
    return new String(text.getBytes(ANSI), ANSI);
  }

  /** The text whose UTF-8 gives this one if it is read as Windows-1252; or else this one. */
  static String ungarbled(String text) {
    byte[] bytes = new byte[text.length()];
    for (int at = 0; at < bytes.length; at++) {
      char next = text.charAt(at);
      // Five bytes are undefined. They become U+00xx, or in LibreOffice U+F1xx.
      boolean isByte = next < 0x100 || next >> 8 == 0xF1;
      bytes[at] = isByte ? (byte) next : String.valueOf(next).getBytes(ANSI)[0];
      if (!isByte && bytes[at] == '?') {
        return text;
      }
    }
    String original = new String(bytes, UTF_8);
    return original.indexOf('\uFFFD') < 0 ? original : text;
  }
}
