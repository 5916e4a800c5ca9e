// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.cli.transfer.rows.TimeText.Order;
import java.io.ByteArrayOutputStream;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.nio.charset.Charset;
import java.text.DateFormatSymbols;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.temporal.ChronoField;
import java.time.temporal.ChronoUnit;
import java.time.temporal.Temporal;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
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

  /** Scientific notation is saved with one of these numbers of digits. */
  private static final List<Integer> SCIENTIFIC_DIGITS = List.of(3, 6, 15);

  /** No number or date of a spreadsheet is longer. */
  private static final int MAX_CHARS = 100;

  /** A date that has lost its format is saved as the number of days since then. */
  private static final LocalDate DAY_ZERO = LocalDate.of(1899, 12, 30);

  private static final Charset ANSI = Charset.forName("windows-1252");

  private static final Pattern UNIT = Pattern.compile("\\h*[%\\p{Sc}]\\h*");
  private static final Pattern NEGATIVE = Pattern.compile("\\((.+)\\)|(.+)-");
  private static final Pattern NUMBER =
      Pattern.compile("-?(\\d+(_\\d{3})*(\\.\\d+)?|\\.\\d+)([eE][-+]?\\d{1,3})?");
  private static final Pattern SAVED_NUMBER = Pattern.compile("-?(0|[1-9]\\d*)([.,]\\d*[1-9])?");
  private static final Pattern SAVED_SCIENTIFIC = Pattern.compile("-?\\d([.,]\\d+)?E[-+]\\d{2,3}");
  private static final Pattern DATE = Pattern.compile("\\d{1,4}([-./])\\d\\d?\\1\\d{1,4}([T ].+)?");
  private static final Pattern ISO_DATE = Pattern.compile("\\d{4}-\\d\\d-\\d\\d");
  private static final Pattern LOCAL_DATE =
      Pattern.compile(
          "(\\d\\d[-.]\\d\\d[-.]|\\d+/\\d+/|\\d+[- ]\\p{L}+[- ]|\\p{L}+ \\d+,? )\\d{2,4}( .+)?");
  private static final Pattern SHORT_YEAR = Pattern.compile("^(\\d\\d?\\D\\d\\d?\\D)(\\d\\d?)\\b");
  private static final Pattern HALF_DATE = Pattern.compile("0?(\\d{1,4})[-./]0?(\\d{1,4})\\.?");
  private static final Pattern NAMED_MONTH =
      Pattern.compile("(\\d\\d?)(?:-|\\. )\\p{L}{3}|\\p{L}{3}[- ](\\d\\d)");
  private static final Pattern YEAR_AND_MONTH =
      Pattern.compile("(\\d{4})[-./]0?(\\d\\d?)|0?(\\d\\d?)[-./](\\d{4})");
  private static final Pattern FIRST_OF_MONTH = Pattern.compile(" (\\d{4})-0?(\\d+)-01T00:00$");
  private static final Pattern TIME = Pattern.compile("(\\d{4}-.+|\\d+):.+");
  private static final Pattern TRUTH =
      Pattern.compile(
          "TRUE|FALSE|WAHR|FALSCH|VRAI|FAUX|VERDADERO|VERDADEIRO|VERO|FALSO|WAAR|ONWAAR");

  private Retyping() {}

  /** Whether a spreadsheet may have made the cell of another text. */
  static boolean isConversion(String before, String cell) {
    return !before.equals(cell) && !Collections.disjoint(results(before), meanings(cell));
  }

  /** Whether the cell is a number in scientific notation that has lost digits of another one. */
  static boolean isShortening(String before, String cell) {
    if (!NumberText.isScientific(cell)) {
      return false;
    }
    BigDecimal saved = new BigDecimal(cell.replace(',', '.'));
    MathContext shown = new MathContext(saved.precision());
    return readings(before).stream()
        .anyMatch(old -> old.compareTo(saved) != 0 && old.round(shown).compareTo(saved) == 0);
  }

  /** Whether a wrong encoding may have made the cell of another text. */
  static boolean isGarbled(String before, String cell) {
    return !Collections.disjoint(garbledResults(before), meanings(cell));
  }

  /** Whether a number has lost only trailing zeros, or the digits after the fifteenth. */
  static boolean isRounding(String before, String cell) {
    BigDecimal saved = number(cell, '.', ',');
    BigDecimal old = number(before, '.', ',');
    return saved != null && old != null && kept(old).anyMatch(each -> each.compareTo(saved) == 0);
  }

  /** Whether a time is another one, rounded or cut to this many decimals. */
  static boolean isRounding(String before, String time, int decimals) {
    return results(before).contains("time " + time(time) + " " + decimals);
  }

  /** The values that a spreadsheet may save for a text. */
  static Set<String> results(String text) {
    Set<String> results = new HashSet<>(garbledResults(text));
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

  private static Set<String> garbledResults(String text) {
    return isAscii(text)
        ? Set.of()
        : Set.of("misread " + text, "narrowed " + new String(text.getBytes(ANSI), ANSI));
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
    if (!unit.isEmpty() && cell.matches(".*[.,]\\d\\d.*")) {
      readings(cell).forEach(number -> meanings.add(tagged("number" + unit, number)));
    } else if (SAVED_NUMBER.matcher(cell).matches()) {
      meanings.add(tagged("number", new BigDecimal(cell.replace(',', '.'))));
    } else if (SAVED_SCIENTIFIC.matcher(cell).matches()) {
      meanings.add(tagged("scientific", new BigDecimal(cell.replace(',', '.'))));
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

  /* A locale reads and writes day and month in one order. Its own format may drop the seconds. */
  private static void addDateResults(String text, Set<String> results) {
    Matcher half = HALF_DATE.matcher(text);
    if (DATE.matcher(text).matches()) {
      for (String date : dates(text)) {
        results.addAll(List.of(date, date.replaceFirst("(T..:..).+", "$1")));
      }
      if (TimeText.parse(text, Order.DMY) instanceof LocalDateTime day) {
        results.add(tagged("number", BigDecimal.valueOf(ChronoUnit.DAYS.between(DAY_ZERO, day))));
      }
      results.add("iso " + text.replaceAll("\\b\\d\\b", "0$0"));
    } else if (half.matches()) {
      results.add("half " + half.group(1) + " " + half.group(2));
      Stream.of(1, 2).forEach(i -> results.add("named " + Integer.parseInt(half.group(i)) % 100));
    }
    Matcher month = YEAR_AND_MONTH.matcher(text);
    if (month.matches()) {
      results.add(month.replaceFirst("month $1$4 $2$3"));
    }
    Temporal time = time(text);
    if (time != null) {
      results.add("time " + time + " 0");
      for (int decimals : List.of(2, 3)) {
        int step = (int) Math.pow(10, 9 - decimals);
        int rest = time.get(ChronoField.NANO_OF_SECOND) % step;
        for (int nanos : List.of(-rest, 2 * rest < step ? -rest : step - rest)) {
          results.add("time " + time.plus(nanos, ChronoUnit.NANOS) + " " + decimals);
        }
      }
    }
  }

  private static void addDateMeanings(String cell, Set<String> meanings) {
    Matcher named = NAMED_MONTH.matcher(cell);
    Matcher half = HALF_DATE.matcher(cell);
    if (ISO_DATE.matcher(cell).matches()) {
      meanings.add("iso " + cell);
    } else if (named.matches() && Months.isName(cell.replaceAll("\\P{L}", ""))) {
      meanings.add("named " + Integer.valueOf(Objects.toString(named.group(1), named.group(2))));
    } else if (LOCAL_DATE.matcher(cell).matches() && !dates(cell).isEmpty()) {
      for (String date : dates(cell)) {
        meanings.add(date);
        Matcher first = FIRST_OF_MONTH.matcher(date);
        if (first.find()) {
          meanings.add("month " + first.group(1) + " " + first.group(2));
        }
      }
      if (half.lookingAt()) {
        meanings.add("half " + half.group(1) + " " + half.group(2));
      }
    }
    Temporal time = time(cell);
    if (time != null) {
      meanings.add("time " + time + " " + TimeText.decimals(cell));
    }
  }

  /* Each order and century in which the text is a valid date. Points follow the day. */
  private static Set<String> dates(String text) {
    Set<String> dates = new HashSet<>();
    for (Order order : text.matches("\\d+\\..*") ? List.of(Order.DMY) : List.of(Order.values())) {
      for (int century : List.of(1900, 2000)) {
        String full =
            SHORT_YEAR
                .matcher(text)
                .replaceFirst(date -> "$1" + (century + Integer.parseInt(date.group(2))));
        Optional.ofNullable(TimeText.parse(full, order))
            .ifPresent(date -> dates.add(order + " " + date));
      }
    }
    return dates;
  }

  /* A time of day, alone or after a date that begins with the year. */
  private static @Nullable Temporal time(String text) {
    return TIME.matcher(text).matches() ? TimeText.parse(text, Order.DMY) : null;
  }

  /** A class of its own, because the names take long to load. */
  private static final class Months {
    private static final Set<String> NAMES =
        Stream.concat(
                Stream.of(
                    "mrz", "m\u00e4r", "f\u00e9v", "ao\u00fb"), // only spreadsheets write these
                Stream.of(Locale.getAvailableLocales())
                    .filter(locale -> locale.getCountry().isEmpty())
                    .flatMap(locale -> Stream.of(new DateFormatSymbols(locale).getShortMonths())))
            .map(name -> name.replace(".", "").toLowerCase(Locale.ROOT))
            .collect(Collectors.toUnmodifiableSet());

    /** Whether a word is the short name of a month, in any language. */
    static boolean isName(String word) {
      return NAMES.contains(word.toLowerCase(Locale.ROOT));
    }
  }
}
