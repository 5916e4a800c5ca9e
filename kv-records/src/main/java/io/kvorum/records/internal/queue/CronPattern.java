// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import java.time.DayOfWeek;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.Month;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The local times that a cron expression matches. Five fields mean what they mean in crontab, and
 * six what they mean in Spring. Stored schedules may also have four forms that both refuse: "?" in
 * any field, a step without a start, "L" for Sunday, and days of the week that wrap around.
 * Immutable.
 */
final class CronPattern {

  private static final Map<String, String> MACROS =
      Map.of(
          "@YEARLY", "0 0 1 1 *",
          "@ANNUALLY", "0 0 1 1 *",
          "@MONTHLY", "0 0 1 * *",
          "@WEEKLY", "0 0 * * 0",
          "@DAILY", "0 0 * * *",
          "@MIDNIGHT", "0 0 * * *",
          "@HOURLY", "0 * * * *");

  private static final Pattern ITEM =
      Pattern.compile("(?:\\*|(\\w+)(?:-(\\w+))?|(?=/))(?:/(\\d+))?");
  private static final Pattern NTH_WEEKDAY = Pattern.compile("(\\w+)(?:L|#([1-9]))");

  /** The rarest date, a 29 February on a given day of the week, returns within 40 years. */
  private static final int MAX_YEARS = 41;

  /** The values of a field. The names stand for the numbers from 1 on. */
  private record Field(int min, int max, List<String> names) {
    static final Field SIXTY = new Field(0, 59, List.of());
    static final Field HOUR = new Field(0, 23, List.of());
    static final Field DAY = new Field(1, 31, List.of());
    static final Field MONTH = new Field(1, 12, namesOf(Month.values()));
    static final Field WEEKDAY = new Field(0, 7, namesOf(DayOfWeek.values()));

    private static List<String> namesOf(Enum<?>[] constants) {
      return Stream.of(constants).map(each -> each.name().substring(0, 3)).toList();
    }

    int valueOf(String text) {
      return names.contains(text) ? names.indexOf(text) + 1 : number(text, min, max);
    }
  }

  private final boolean isSpring;
  private final BitSet seconds;
  private final BitSet minutes;
  private final BitSet hours;
  private final BitSet months;
  private final Predicate<LocalDate> days;
  private boolean hasOverlongStep; // set during construction

  /**
   * Takes an expression whose fields are separated by single spaces.
   *
   * @throws IllegalArgumentException if it is malformed or not supported
   */
  CronPattern(String expression) {
    String text =
        expression.toUpperCase(Locale.ROOT).replace('?', '*').replaceAll("(?<!\\w)\\+(?=\\d)", "");
    String[] fields = MACROS.getOrDefault(text, text).split(" ", -1);
    if (fields.length != 5 && fields.length != 6) {
      throw new IllegalArgumentException(
          "it is no macro, and the number of fields is " + fields.length);
    }
    isSpring = fields.length == 6;
    int minute = fields.length - 5;
    seconds = values(isSpring ? fields[0] : "0", Field.SIXTY);
    minutes = values(fields[minute], Field.SIXTY);
    hours = values(fields[minute + 1], Field.HOUR);
    months = values(fields[minute + 3], Field.MONTH);
    days = days(fields[minute + 2], fields[minute + 4]);
  }

  /** Whether a step is longer than its field, such as 90 minutes. It matches only its start. */
  boolean hasOverlongStep() {
    return hasOverlongStep;
  }

  /** The first match after a whole second; empty if no date matches. */
  Optional<LocalDateTime> next(LocalDateTime after) {
    LocalDateTime from = after.plusSeconds(1);
    LocalDate first = from.toLocalDate();
    return first
        .datesUntil(first.plusYears(MAX_YEARS))
        .filter(date -> months.get(date.getMonthValue()) && days.test(date))
        .flatMap(date ->
            timeFrom(date.equals(first) ? from.toLocalTime() : LocalTime.MIDNIGHT)
                .map(date::atTime)
                .stream())
        .findFirst();
  }

  private Optional<LocalTime> timeFrom(LocalTime from) {
    for (int hour = hours.nextSetBit(from.getHour());
        hour >= 0;
        hour = hours.nextSetBit(hour + 1)) {
      boolean isFirstHour = hour == from.getHour();
      for (int minute = minutes.nextSetBit(isFirstHour ? from.getMinute() : 0);
          minute >= 0;
          minute = minutes.nextSetBit(minute + 1)) {
        int second =
            seconds.nextSetBit(isFirstHour && minute == from.getMinute() ? from.getSecond() : 0);
        if (second >= 0) {
          return Optional.of(LocalTime.of(hour, minute, second));
        }
      }
    }
    return Optional.empty();
  }

  /* Spring needs both kinds of day to match. Crontab needs either, if both are restricted. */
  private Predicate<LocalDate> days(String ofMonth, String ofWeek) {
    Predicate<LocalDate> monthDays = monthDays(ofMonth);
    Predicate<LocalDate> weekdays =
        Stream.of(ofWeek.split(",", -1)).map(this::weekdays).reduce(Predicate::or).orElseThrow();
    if (isSpring || ofMonth.equals("*") || ofWeek.equals("*")) {
      return monthDays.and(weekdays);
    } else if (ofMonth.startsWith("*") || ofWeek.startsWith("*")) {
      throw new IllegalArgumentException(
          "a step such as */2 is ambiguous when both the day of the month and the day of"
              + " the week are set; write it as a range, such as 1-31/2 or 0-6/2");
    }
    return monthDays.or(weekdays);
  }

  private Predicate<LocalDate> monthDays(String field) {
    if (isSpring && field.matches("L(-\\d+)?")) {
      int before = field.equals("L") ? 0 : number(field.substring(2), 1, 30);
      return date -> date.getDayOfMonth() == date.lengthOfMonth() - before;
    } else if (isSpring && field.equals("LW")) {
      return date -> date.equals(nearestWorkday(date.withDayOfMonth(date.lengthOfMonth())));
    } else if (isSpring && field.matches("\\d+W")) {
      // Spring and Quartz disagree about a day that may be the last of its month.
      int day = number(field.substring(0, field.length() - 1), 1, 27);
      return date -> date.equals(nearestWorkday(date.withDayOfMonth(day)));
    }
    BitSet numbers = values(field, Field.DAY);
    return date -> numbers.get(date.getDayOfMonth());
  }

  /** Never leaves the month. */
  private static LocalDate nearestWorkday(LocalDate date) {
    return switch (date.getDayOfWeek()) {
      case SATURDAY -> date.plusDays(date.getDayOfMonth() == 1 ? 2 : -1);
      case SUNDAY -> date.plusDays(date.getDayOfMonth() == date.lengthOfMonth() ? -2 : 1);
      default -> date;
    };
  }

  private Predicate<LocalDate> weekdays(String item) {
    if (isSpring && item.equals("L")) {
      return date -> date.getDayOfWeek() == DayOfWeek.SUNDAY;
    }
    Matcher nth = NTH_WEEKDAY.matcher(item);
    if (isSpring && nth.matches()) {
      int weekday = Field.WEEKDAY.valueOf(nth.group(1)) % 7;
      int week = nth.group(2) == null ? 0 : Integer.parseInt(nth.group(2));
      return date ->
          date.getDayOfWeek().getValue() % 7 == weekday
              && (week == 0
                  ? date.getDayOfMonth() + 7 > date.lengthOfMonth()
                  : (date.getDayOfMonth() + 6) / 7 == week);
    }
    // Spring counts steps from Monday, and crontab from Sunday. Sunday is 0 where it begins a
    // range.
    String range = isSpring ? item.replace("*", "1-7") : item.replaceFirst("^SUN(?!-SUN)", "0");
    BitSet numbers =
        values(unwrapped(range.replaceFirst("^(SUN|7)-(?!SUN|7)", "0-")), Field.WEEKDAY);
    return date -> {
      int weekday = date.getDayOfWeek().getValue();
      return numbers.get(weekday) || numbers.get(weekday % 7);
    };
  }

  /** Splits a range such as FRI-MON. */
  private String unwrapped(String range) {
    String[] ends = range.split("-", -1);
    boolean wraps =
        isSpring
            && range.matches("\\w+-\\w+")
            && Field.WEEKDAY.valueOf(ends[0]) > Field.WEEKDAY.valueOf(ends[1]);
    return wraps ? ends[0] + "-7,0-" + ends[1] : range;
  }

  private BitSet values(String list, Field field) {
    BitSet values = new BitSet();
    for (String text : list.split(",", -1)) {
      Matcher item = ITEM.matcher(text);
      if (!item.matches()) {
        throw new IllegalArgumentException("\"" + text + "\" is no value, range or step");
      }
      boolean isOpen = item.group(1) == null || item.group(3) != null;
      int first = item.group(1) == null ? field.min() : field.valueOf(item.group(1));
      int last =
          item.group(2) != null ? field.valueOf(item.group(2)) : isOpen ? field.max() : first;
      int step = item.group(3) == null ? 1 : number(item.group(3), 1, 1_000_000);
      hasOverlongStep |= step > field.max() - field.min() + 1;
      if (first > last) {
        throw new IllegalArgumentException(
            "the range " + text + " ends before it starts; write it as two ranges");
      }
      for (int value = first; value <= last; value += step) {
        values.set(value);
      }
    }
    return values;
  }

  private static int number(String text, int min, int max) {
    int number = text.matches("\\d{1,9}") ? Integer.parseInt(text) : -1;
    if (number < min || number > max) {
      throw new IllegalArgumentException(text + " is no number from " + min + " to " + max);
    }
    return number;
  }
}
