// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.nio.charset.Charset;
import java.time.DateTimeException;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.temporal.ChronoField;
import java.time.temporal.ChronoUnit;
import java.time.temporal.Temporal;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a spreadsheet makes of a cell that it only opens and saves. It reads the text as a number, a
 * date or a truth value by the rules of its locale, and writes that value in a spelling of its own.
 *
 * <p>The locale is unknown, so a text has several possible {@link #results}, and a saved cell has
 * several {@link #meanings}. Both are tagged strings, and a common one shows the conversion.
 */
final class Retyping {

  /** Excel saves no more than this many characters of a fraction. */
  private static final int SHOWN_CHARS = 11;

  /** Scientific notation is saved with three digits, or with six. */
  private static final List<Integer> SCIENTIFIC_DIGITS = List.of(3, 6);

  /** Times are saved with three decimals, or with two. */
  private static final List<Integer> TIME_STEP_NANOS = List.of(1_000_000, 10_000_000);

  /** No number or date of a spreadsheet is longer. */
  private static final int MAX_CHARS = 100;

  private static final Charset ANSI = Charset.forName("windows-1252");

  private static final Pattern UNIT = Pattern.compile("\\h*[%\\p{Sc}]\\h*");
  private static final Pattern NEGATIVE = Pattern.compile("\\((.+)\\)|(.+)-");
  private static final Pattern NUMBER =
      Pattern.compile("-?(\\d+(_\\d{3})*(\\.\\d+)?|\\.\\d+)([eE][-+]?\\d{1,3})?");
  private static final Pattern SAVED_NUMBER = Pattern.compile("-?(0|[1-9]\\d*)([.,]\\d*[1-9])?");
  private static final Pattern SAVED_SCIENTIFIC = Pattern.compile("-?\\d([.,]\\d+)?E[-+]\\d{2,3}");
  private static final Pattern DATE =
      Pattern.compile("(\\d{1,4})([-./])(\\d{1,2})\\2(\\d{1,4})(?:[T ](.+))?");
  private static final Pattern SAVED_DATE =
      Pattern.compile(
          "(\\d{4}-\\d\\d-\\d\\d|\\d\\d([-.])\\d\\d\\2(\\d\\d){1,2}|\\d+/\\d+/\\d\\d+)([T ].+)?");
  private static final Pattern HALF_DATE = Pattern.compile("(\\d{1,4})[-./](\\d{1,4})");
  private static final Pattern NAMED_MONTH =
      Pattern.compile("(\\d\\d?)[-. ]+\\p{L}{3}|\\p{L}{3}[- ](\\d\\d)");
  private static final Pattern NAMED_DATE =
      Pattern.compile("(\\d\\d?[- ][A-Za-z]+|[A-Za-z]+ \\d\\d?,?)[- ]\\d{4}");
  private static final Pattern TRUTH =
      Pattern.compile(
          "TRUE|FALSE|WAHR|FALSCH|VRAI|FAUX|VERDADERO|VERDADEIRO|VERO|FALSO|WAAR|ONWAAR");
  private static final Pattern ERROR =
      Pattern.compile(
          "#(N/A|NV|NAME\\?|(DIV/0|REF|BEZUG|VALUE|WERT|NUM|ZAHL|NULL)!)|(Err|Fehler):\\d{3}");

  private Retyping() {}

  /** Whether a spreadsheet may have made the cell of another text. */
  static boolean isConversion(String before, String cell) {
    return !before.equals(cell) && !Collections.disjoint(results(before), meanings(cell));
  }

  /** Whether a number has lost only trailing zeros, or the digits after the fifteenth. */
  static boolean isRounding(String before, String cell) {
    BigDecimal saved = number(cell, '.', ',');
    BigDecimal old = number(before, '.', ',');
    return saved != null && old != null && kept(old).anyMatch(each -> each.compareTo(saved) == 0);
  }

  /** Whether this is how a spreadsheet saves a failed formula. */
  static boolean isError(String cell) {
    return ERROR.matcher(cell).matches();
  }

  /** The values that a spreadsheet may save for a text. */
  static Set<String> results(String text) {
    Set<String> results = new HashSet<>();
    if (!isAscii(text)) {
      results.add("misread " + text);
      results.add("narrowed " + new String(text.getBytes(ANSI), ANSI));
    }
    if (text.length() <= MAX_CHARS) {
      addNumberResults(text, results);
      addDateResults(text, results);
      String upper = text.toUpperCase(Locale.ROOT);
      if (TRUTH.matcher(upper).matches()) {
        results.add("truth " + upper);
      }
    }
    return results;
  }

  /**
   * The {@link #results}, without the number that the text already spells as a spreadsheet does.
   */
  static Set<String> changes(String text) {
    Set<String> changes = results(text);
    if (SAVED_NUMBER.matcher(text).matches()) {
      changes.removeAll(meanings(text));
    }
    return changes;
  }

  /** The values that a cell may stand for, if it is spelled as spreadsheets spell them. */
  static Set<String> meanings(String cell) {
    Set<String> meanings = new HashSet<>();
    if (cell.indexOf('?') >= 0) {
      meanings.add("narrowed " + cell);
    }
    if (!isAscii(cell)) {
      String original = new String(ansiBytes(cell), UTF_8);
      if (!isAscii(original) && original.indexOf('\uFFFD') < 0) {
        meanings.add("misread " + original);
      }
    }
    if (cell.length() <= MAX_CHARS) {
      addNumberMeanings(cell, meanings);
      addDateMeanings(cell, meanings);
      if (TRUTH.matcher(cell).matches()) {
        meanings.add("truth " + cell);
      }
    }
    return meanings;
  }

  /* Windows-1252 leaves five bytes undefined. They become U+00xx, or in LibreOffice U+F1xx. */
  private static byte[] ansiBytes(String text) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    text.chars()
        .forEach(
            each ->
                bytes.write(
                    each < 0x100 || each >> 8 == 0xF1
                        ? each
                        : Character.toString(each).getBytes(ANSI)[0]));
    return bytes.toByteArray();
  }

  private static boolean isAscii(String text) {
    return text.chars().allMatch(each -> each < 0x80);
  }

  private static void addNumberResults(String text, Set<String> results) {
    Matcher negative = NEGATIVE.matcher(text);
    String unit = unit(text);
    String signed =
        negative.matches() ? "-" + Objects.toString(negative.group(1), negative.group(2)) : text;
    for (BigDecimal number : readings(signed.replaceFirst("[.,]$", ""))) {
      kept(number).forEach(each -> results.add(tagged("number" + unit, each)));
      int wholeChars = Math.max(1, number.precision() - number.scale());
      int decimals = unit.isEmpty() ? Math.max(0, SHOWN_CHARS - 1 - wholeChars) : 2;
      BigDecimal shown = number.setScale(decimals, RoundingMode.HALF_UP);
      if (shown.signum() != 0 || !unit.isEmpty()) {
        results.add(tagged("number" + unit, shown));
      }
      if (signed.matches(".*[eE].*")
          || wholeChars > SHOWN_CHARS
          || number.abs().doubleValue() < 0.001) {
        SCIENTIFIC_DIGITS.forEach(
            digits -> results.add(tagged("scientific", number.round(new MathContext(digits)))));
      }
    }
  }

  private static void addNumberMeanings(String cell, Set<String> meanings) {
    String unit = unit(cell);
    if (!unit.isEmpty()) {
      readings(cell).forEach(number -> meanings.add(tagged("number" + unit, number)));
    } else if (SAVED_NUMBER.matcher(cell).matches()) {
      meanings.add(tagged("number", new BigDecimal(cell.replace(',', '.'))));
    } else if (SAVED_SCIENTIFIC.matcher(cell).matches()) {
      BigDecimal number = new BigDecimal(cell.replace(',', '.'));
      meanings.addAll(List.of(tagged("number", number), tagged("scientific", number)));
    }
  }

  private static String unit(String text) {
    Matcher unit = UNIT.matcher(text);
    return unit.find() ? unit.group().replaceAll("\\h", "") : "";
  }

  private static List<BigDecimal> readings(String text) {
    String bare = UNIT.matcher(text).replaceFirst("");
    return Stream.of(number(bare, '.', ','), number(bare, ',', '.'))
        .filter(Objects::nonNull)
        .toList();
  }

  /* A spreadsheet takes any digits for the first group, so 0.125 may be 125. */
  private static @Nullable BigDecimal number(String text, char mark, char grouping) {
    if (text.length() > MAX_CHARS) {
      return null;
    }
    String usual = text.replace(grouping, '_').replace(mark, '.');
    return text.indexOf('_') < 0 && NUMBER.matcher(usual).matches()
        ? new BigDecimal(usual.replace("_", ""))
        : null;
  }

  private static Stream<BigDecimal> kept(BigDecimal number) {
    MathContext cut = new MathContext(NumberText.SPREADSHEET.getPrecision(), RoundingMode.DOWN);
    return Stream.of(number, number.round(NumberText.SPREADSHEET), number.round(cut));
  }

  private static String tagged(String tag, BigDecimal number) {
    return tag + " " + number.stripTrailingZeros();
  }

  /* With its own separator a date keeps its order. With another one, the order is the locale's. */
  private static void addDateResults(String text, Set<String> results) {
    Matcher date = DATE.matcher(text);
    Matcher half = HALF_DATE.matcher(text);
    if (date.matches()) {
      List<Integer> parts = parts(date);
      results.add(inOrder(parts, date));
      results.add(inOrder(List.of(parts.get(0), parts.get(1), parts.get(2) % 100), date));
      Stream.of("-", ".", "/", "name")
          .filter(other -> !other.equals(date.group(2)))
          .forEach(other -> results.add(unordered(other, parts)));
    } else if (half.matches()) {
      List<Integer> parts = List.of(Integer.valueOf(half.group(1)), Integer.valueOf(half.group(2)));
      results.add(unordered("half", parts));
      parts.forEach(part -> results.add(unordered("named", List.of(part))));
    }
    Temporal time = time(text);
    if (time != null) {
      int nanos = time.get(ChronoField.NANO_OF_SECOND);
      for (int step : TIME_STEP_NANOS) {
        Temporal cut = time.minus(nanos % step, ChronoUnit.NANOS);
        results.add("time " + cut);
        results.add("time " + cut.plus(2 * (nanos % step) < step ? 0 : step, ChronoUnit.NANOS));
      }
    }
  }

  private static void addDateMeanings(String cell, Set<String> meanings) {
    Matcher date = DATE.matcher(cell);
    Matcher named = NAMED_MONTH.matcher(cell);
    if (date.matches() && SAVED_DATE.matcher(cell).matches()) {
      List<Integer> parts = parts(date);
      meanings.add(inOrder(parts, date));
      meanings.add(unordered(date.group(2), parts));
      for (int i = 0; i < parts.size(); i++) {
        meanings.add(unordered("half", List.of(parts.get(i), parts.get((i + 1) % parts.size()))));
      }
    } else if (named.matches()) {
      meanings.add(
          unordered(
              "named", List.of(Integer.valueOf(Objects.toString(named.group(1), named.group(2))))));
    } else if (NAMED_DATE.matcher(cell).matches()) {
      Matcher iso = DATE.matcher(new TimeText(null, null).read(cell, "LocalDate"));
      if (iso.matches()) {
        meanings.add(unordered("name", parts(iso)));
      }
    }
    Temporal time = time(cell);
    if (time != null) {
      meanings.add("time " + time);
    }
  }

  private static List<Integer> parts(Matcher date) {
    return Stream.of(1, 3, 4).map(group -> Integer.valueOf(date.group(group))).toList();
  }

  private static String inOrder(List<Integer> parts, Matcher date) {
    String time = Objects.toString(date.group(5), "");
    return "date " + date.group(2) + parts + Objects.toString(time(time), time);
  }

  private static String unordered(String tag, List<Integer> parts) {
    return "parts " + tag + parts.stream().map(part -> part % 100).sorted().toList();
  }

  /* A time of day, or an ISO 8601 date with one. */
  private static @Nullable Temporal time(String text) {
    if (text.indexOf(':') < 0) {
      return null;
    }
    try {
      return text.indexOf('-') < 0
          ? LocalTime.parse(new TimeText(null, null).read(text, "LocalTime"))
          : LocalDateTime.parse(text.replace(' ', 'T').replace(',', '.'));
    } catch (DateTimeException | IllegalArgumentException otherText) {
      return null;
    }
  }
}
