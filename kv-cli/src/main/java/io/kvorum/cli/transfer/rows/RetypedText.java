// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.time.LocalDate;
import java.time.Month;
import java.time.format.TextStyle;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Tells what a spreadsheet can make of a text that it takes for a number, a date, a time or a truth
 * value. The spreadsheet's country is unknown, so each decimal mark and order of a date counts.
 */
final class RetypedText {

  /** The letters that a number or a date may have. */
  private static final Pattern LETTERS =
      Pattern.compile(
          "(?i)(?<=\\d)[ET](?=[-+]?\\d)|[AP]M$|(?<!\\p{L})(jan|feb|mar|apr|may|jun|jul|aug|sep|oct"
              + "|nov|dec)(uary|ruary|ch|il|e|y|ust|t|tember|ober|ember)?(?!\\p{L})");

  private static final Pattern NUMERIC = Pattern.compile("(?=.*\\d)[-+\\d.,:/()%'\\h\\p{Sc}]+");
  private static final Pattern TRUE = Pattern.compile("(?i)" + CellValues.TRUE_WORDS);
  private static final Pattern UNIT = Pattern.compile("[%\\p{Sc}]");
  private static final Pattern FRACTION = Pattern.compile("(-?)(\\d+) (\\d+)/([1-9]\\d*)");

  /** How a spreadsheet saves a date: with a year, or with the name of its month. */
  private static final Pattern DATE =
      Pattern.compile(
          "(\\d{4}[-./] ?\\d\\d?[-./] ?\\d|\\d\\d?[-./] ?\\d\\d?[-./] ?\\d\\d|[^:]*\\p{L}{3}).*");

  private static final Pattern TIME = Pattern.compile("(?i)\\d:\\d|[AP]M$");
  private static final Pattern PART_OF_SECOND = Pattern.compile("(\\d\\d?):\\d\\d?[.,]\\d");
  private static final Pattern PART = Pattern.compile("\\d{1,9}|\\p{L}{3,}");

  /** A time of day or a date, in a cell that has lost its format. */
  private static final Pattern SERIAL = Pattern.compile("0\\.\\d+|[1-9]\\d{4}(\\.\\d+)?");

  private static final LocalDate EPOCH = LocalDate.of(1899, 12, 30);

  private RetypedText() {}

  /** Whether a text looks like a number, a date, a time or a truth value. */
  static boolean isValue(String text) {
    return text.length() <= ConvertedCells.MAX_CHARS
        && (ConvertedCells.TRUTH.matcher(text).matches()
            || NUMERIC.matcher(LETTERS.matcher(text).replaceAll("")).matches());
  }

  /** Whether a spreadsheet that has read the stored text may save the other one. */
  static boolean isMadeOf(String stored, String saved) {
    if (!isValue(stored) || saved.length() > ConvertedCells.MAX_CHARS) {
      return false;
    } else if (ConvertedCells.TRUTH.matcher(stored).matches()) {
      return ConvertedCells.TRUTH.matcher(saved).matches()
          && TRUE.matcher(stored).matches() == TRUE.matcher(saved).matches();
    }
    String serial = saved.replace(',', '.');
    String time = SERIAL.matcher(serial).matches() ? TimeText.ofSerial(serial, EPOCH) : saved;
    return isSameNumber(stored, saved)
        || (!layout(stored).equals(layout(saved)) && isSameTime(stored, time));
  }

  private static boolean isSameNumber(String stored, String saved) {
    boolean hasFixedDecimals = UNIT.matcher(saved).find();
    for (BigDecimal old : numbers(stored)) {
      for (BigDecimal shown : numbers(saved)) {
        if (ConvertedCells.kept(old).anyMatch(each -> each.compareTo(shown) == 0)
            || ConvertedCells.isShownAs(old, shown, NumberText.isScientific(saved))
            || (hasFixedDecimals
                && old.setScale(shown.scale(), RoundingMode.HALF_UP).compareTo(shown) == 0)) {
          return true;
        }
      }
    }
    return false;
  }

  /** The readings of a text such as {@code (1.250 $)} or {@code 1 1/2}. */
  private static List<BigDecimal> numbers(String text) {
    Matcher fraction = FRACTION.matcher(text);
    if (fraction.matches()) {
      BigDecimal sum =
          new BigDecimal(fraction.group(3))
              .divide(new BigDecimal(fraction.group(4)), MathContext.DECIMAL128)
              .add(new BigDecimal(fraction.group(2)));
      return List.of(fraction.group(1).isEmpty() ? sum : sum.negate());
    }
    String bare =
        text.replaceAll("[%'\\h\\p{Sc}]|^\\+|[.,]$", "")
            .replaceFirst("^\\((.*)\\)$|^(.*)-$", "-$1$2");
    return Stream.of(
            bare.replaceAll(",(?=\\d{3})", ""),
            bare.replaceAll("\\.(?=\\d{3})", "").replace(',', '.'))
        .flatMap(each -> Stream.ofNullable(ConvertedCells.number(each)))
        .map(number -> text.contains("%") ? number.movePointLeft(2) : number)
        .toList();
  }

  /*
   * A spreadsheet reorders the parts of a date, and shortens or lengthens years and hours. It adds
   * a missing year, the first day of a month, and zeros. It may drop the seconds.
   */
  private static boolean isSameTime(String stored, String saved) {
    boolean hasTime = TIME.matcher(stored).find();
    boolean isDate = DATE.matcher(saved).matches();
    if (!isDate && !(hasTime && TIME.matcher(saved).find())) {
      return false;
    }
    List<Set<Integer>> old = parts(stored);
    List<Set<Integer>> added = parts(saved);
    Matcher fine = PART_OF_SECOND.matcher(stored);
    if (fine.find()) { // rounding can change each part, and Excel saves only 30:15.5
      int minute = Integer.parseInt(fine.group(1));
      return added.contains(Set.of(minute)) || added.contains(Set.of((minute + 1) % 60));
    }
    long colons = stored.chars().filter(each -> each == ':').count();
    int needed = colons > 1 ? old.size() - 1 : old.size();
    for (int i = 0; i < old.size(); i++) {
      if (!removeLike(added, old.get(i), hasTime) && i < needed) {
        return false;
      }
    }
    added.removeIf(part ->
        part.contains(0)
            || (isDate && part.contains(1))
            || (saved.endsWith("AM") && part.contains(12)));
    long partsOfDate = old.size() - (hasTime ? colons + 1 : 0);
    boolean lacksYear = isDate && partsOfDate == 2;
    return (hasTime || old.size() > 1)
        && (added.isEmpty() || (lacksYear && added.size() == 1 && !added.getFirst().isEmpty()));
  }

  /* A text in a spreadsheet's own layout stays as it is. */
  private static String layout(String text) {
    return text.replaceAll("\\d", "0");
  }

  /* An equal part goes before an hour of the other half of the day. */
  private static boolean removeLike(
      List<Set<Integer>> parts, Set<Integer> wanted, boolean hasTime) {
    for (int modulus : hasTime ? List.of(100, 12) : List.of(100)) {
      for (Set<Integer> part : List.copyOf(parts)) {
        if (part.stream()
            .anyMatch(own -> wanted.stream().anyMatch(its -> (own - its) % modulus == 0))) {
          return parts.remove(part);
        }
      }
    }
    return false;
  }

  /** For each number and word, the numbers that it can stand for. */
  private static List<Set<Integer>> parts(String text) {
    List<Set<Integer>> parts = new ArrayList<>();
    for (String part : PART.matcher(text).results().map(MatchResult::group).toList()) {
      parts.add(
          Character.isDigit(part.charAt(0))
              ? Set.of(Integer.valueOf(part))
              : Months.BY_NAME.getOrDefault(part.toLowerCase(Locale.ROOT), Set.of()));
    }
    return parts;
  }

  /** Loaded when a cell first has a word. */
  private static final class Months {
    static final Map<String, Set<Integer>> BY_NAME = byName();

    private static Map<String, Set<Integer>> byName() {
      Map<String, Set<Integer>> all = new HashMap<>(Map.of("mrz", Set.of(3))); // Excel's German
      for (String language :
          "en de fr es pt it nl da nb sv fi pl cs hu ro tr el ru uk".split(" ", -1)) {
        for (Month month : Month.values()) {
          for (TextStyle style : List.of(TextStyle.SHORT, TextStyle.FULL_STANDALONE)) {
            String name = month.getDisplayName(style, Locale.of(language)).toLowerCase(Locale.ROOT);
            for (int end = 3; end <= name.length(); end++) {
              all.computeIfAbsent(name.substring(0, end), _ -> new HashSet<>())
                  .add(month.getValue());
            }
          }
        }
      }
      return all;
    }
  }
}
