// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.time.temporal.Temporal;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Turns dates and times, as spreadsheets write them, into ISO 8601. Other text is returned
 * unchanged. A value in doubt causes an {@link IllegalArgumentException} with the reason. One
 * thread.
 */
final class TimeText {

  /** The order of day and month in 01/02/2030. */
  enum Order {
    DMY,
    MDY
  }

  /** The types of the fields that it reads. */
  static final Set<String> TYPES =
      Set.of(
          "LocalDate", "LocalTime", "LocalDateTime", "Instant", "OffsetDateTime", "ZonedDateTime");

  private static final Pattern SQL =
      Pattern.compile(
          "(\\d{4,9})-(\\d\\d)-(\\d\\d)(?:[ T](\\d\\d):(\\d\\d):(\\d\\d)(?:\\.(\\d{1,9}))?"
              + "([-+]\\d\\d(?::\\d\\d){0,2})?)?( BC)?");
  private static final Pattern EPOCH = Pattern.compile("-?\\d+(\\.\\d+)?");
  private static final Pattern SERIAL = Pattern.compile("-?\\d{1,7}(\\.\\d+)?([eE]-\\d+)?");
  private static final Pattern FRACTION = Pattern.compile(":\\d\\d[.,](\\d+)");
  private static final Pattern PARTS =
      Pattern.compile(
          "(?i)(?:(.{6,20}?),?(?:T|\\h+))?(\\d{1,2}):(\\d\\d(?::\\d\\d(?:[.,]\\d{1,9})?)?)"
              + "\\h*([AP]M)?\\h*(Z|UTC|[-+]\\d\\d(?::?\\d\\d)?)?");
  private static final Pattern DATE = Pattern.compile("(\\d{1,4})([-./])(\\d{1,2})\\2(\\d{1,4})");
  private static final Pattern SHORT_YEAR =
      Pattern.compile("(\\d\\d?[-./ ](\\d\\d?|\\p{L}{3,9})|\\p{L}{3,9} \\d\\d?,?)[-./ ]\\d\\d");
  private static final DateTimeFormatter NAMED_MONTH =
      new DateTimeFormatterBuilder()
          .parseCaseInsensitive()
          .appendPattern("[d MMMM uuuu][d MMM uuuu][MMMM d uuuu][MMM d uuuu]")
          .toFormatter(Locale.ENGLISH)
          .withResolverStyle(ResolverStyle.STRICT);

  /** Excel counts a 29 February 1900, and other spreadsheets do not. */
  private static final LocalDate FIRST_CERTAIN_DAY = LocalDate.of(1900, 3, 1);

  private final Convention<Order> order;
  private final @Nullable ZoneId zone;

  TimeText(Convention<Order> order, @Nullable ZoneId zone) {
    this.order = order;
    this.zone = zone;
  }

  /** The text of a workbook's date cell, which counts days. Less than a day is a time of day. */
  static String ofSerial(String days, LocalDate epoch) {
    if (!SERIAL.matcher(days).matches()) {
      return days;
    }
    LocalDateTime time = epoch.atStartOfDay().plus(length(days));
    if (time.toLocalDate().equals(epoch)) {
      return time.toLocalTime().toString();
    } else if (time.toLocalDate().isBefore(FIRST_CERTAIN_DAY)) {
      throw new IllegalArgumentException(
          "is a date before March 1900, which spreadsheets do not store reliably; write it as"
              + " text");
    }
    return time.toString();
  }

  /** The duration of a workbook's cell that counts days. */
  static Duration length(String days) {
    if (!SERIAL.matcher(days).matches()) {
      throw new IllegalArgumentException("is too long a time; write it as text");
    }
    return Duration.ofMillis(Math.round(Double.parseDouble(days) * 86_400_000));
  }

  /** How many decimals of a second a cell shows. A workbook's date cell has milliseconds. */
  static int decimals(String cell) {
    Matcher fraction = FRACTION.matcher(cell);
    return SERIAL.matcher(cell).matches() ? 3 : fraction.find() ? fraction.group(1).length() : 0;
  }

  /**
   * @param type the simple name of the field's class
   */
  String read(String text, String type) {
    if (text.equals("infinity") || text.equals("-infinity")) {
      return end(text.equals("infinity"), type).orElse(text);
    }
    Matcher parts = PARTS.matcher(text);
    boolean hasTime = parts.matches();
    if (!hasTime && EPOCH.matcher(text).matches()) {
      throw new IllegalArgumentException(
          "is a number, whose unit and start are unknown; write it like "
              + switch (type) {
                case "LocalDate" -> "2030-01-31";
                case "LocalTime" -> "12:00:00";
                case "LocalDateTime" -> "2030-01-31 12:00:00";
                default -> "2030-01-31 12:00:00Z";
              });
    }
    try {
      String day = hasTime ? parts.group(1) : text;
      LocalTime time = hasTime ? time(parts) : LocalTime.MIDNIGHT;
      String offset = hasTime ? parts.group(5) : null;
      if (day == null) {
        return type.equals("LocalTime") && offset == null ? time.toString() : text;
      }
      boolean lacksZone = offset == null && zone == null && !type.startsWith("Local");
      return typed(date(day, lacksZone).atTime(time), offset, type, text);
    } catch (DateTimeException e) {
      return text; // the field's own parser accepts or refuses it
    }
  }

  /** The last or first value of a type, which stands for PostgreSQL's infinity. */
  private static Optional<String> end(boolean isLast, String type) {
    Temporal end =
        switch (type) {
          case "LocalDate" -> isLast ? LocalDate.MAX : LocalDate.MIN;
          case "LocalDateTime" -> isLast ? LocalDateTime.MAX : LocalDateTime.MIN;
          case "Instant" -> isLast ? Instant.MAX : Instant.MIN;
          case "OffsetDateTime", "ZonedDateTime" ->
              isLast ? OffsetDateTime.MAX : OffsetDateTime.MIN;
          default -> null;
        };
    return Optional.ofNullable(end).map(Temporal::toString);
  }

  /** As {@link #read}, also for the years before 1 and after 9999, and offsets with seconds. */
  String readSql(String text, String type) {
    Matcher parts = SQL.matcher(text);
    if (!parts.matches()) {
      return read(text, type);
    }
    int year = number(parts, 1);
    try {
      LocalDateTime local =
          LocalDateTime.of(
              parts.group(9) == null ? year : 1 - year,
              number(parts, 2),
              number(parts, 3),
              number(parts, 4),
              number(parts, 5),
              number(parts, 6),
              parts.group(7) == null ? 0 : Integer.parseInt(parts.group(7) + "00000000", 0, 9, 10));
      return typed(local, parts.group(8), type, text);
    } catch (DateTimeException e) {
      return text;
    }
  }

  private static int number(Matcher parts, int group) {
    String digits = parts.group(group);
    return digits == null ? 0 : Integer.parseInt(digits);
  }

  /* The original text if the type would lose a part of it. */
  private String typed(LocalDateTime local, @Nullable String offset, String type, String text) {
    return switch (type) {
      case "LocalDate" ->
          offset == null && local.toLocalTime().equals(LocalTime.MIDNIGHT)
              ? local.toLocalDate().toString()
              : text;
      case "LocalDateTime" -> offset == null ? local.toString() : text;
      case "Instant" -> zoned(local, offset).toInstant().toString();
      case "OffsetDateTime" -> zoned(local, offset).toOffsetDateTime().toString();
      case "ZonedDateTime" -> zoned(local, offset).toString();
      default -> text;
    };
  }

  private static LocalTime time(Matcher parts) {
    int hour = Integer.parseInt(parts.group(2));
    if (parts.group(4) != null) {
      hour =
          ChronoField.CLOCK_HOUR_OF_AMPM.checkValidIntValue(hour) % 12
              + (parts.group(4).equalsIgnoreCase("PM") ? 12 : 0);
    }
    return LocalTime.parse("00:" + parts.group(3).replace(',', '.')).withHour(hour);
  }

  private LocalDate date(String text, boolean lacksZone) {
    Matcher parts = DATE.matcher(text);
    if (SHORT_YEAR.matcher(text).matches()) {
      throw new IllegalArgumentException(
          "has a year of two digits, which lacks the century; write it like 2030-01-31");
    } else if (!parts.matches()) {
      return LocalDate.parse(text.replaceAll("[-,\\h]+", " "), NAMED_MONTH);
    }
    int first = Integer.parseInt(parts.group(1));
    int second = Integer.parseInt(parts.group(3));
    int third = Integer.parseInt(parts.group(4));
    if (parts.group(1).length() == 4) {
      return LocalDate.of(first, second, third);
    } else if (parts.group(4).length() < 4) {
      throw new DateTimeException("no year");
    }
    return orderOf(first, second, parts.group(2).equals("."), lacksZone) == Order.DMY
        ? LocalDate.of(third, second, first)
        : LocalDate.of(third, first, second);
  }

  private Order orderOf(int first, int second, boolean hasPoints, boolean lacksZone) {
    Order named = order.named();
    if (named != null || hasPoints || first == second) {
      return named == null ? Order.DMY : named;
    }
    Order own = first > 12 ? Order.DMY : second > 12 ? Order.MDY : order.get();
    if (own == null) {
      throw new IllegalArgumentException(
          "is ambiguous: it can begin with the day or the month; add --date-order dmy"
              + " or --date-order mdy"
              + (lacksZone ? ", and --zone for its missing time zone" : ""));
    } else if (!order.admits(own)) {
      throw new IllegalArgumentException(
          "has day and month in another order than another date; write all dates in one order");
    }
    return own;
  }

  private ZonedDateTime zoned(LocalDateTime local, @Nullable String offset) {
    if (offset != null) {
      return local.atZone(ZoneId.of(offset.toUpperCase(Locale.ROOT)));
    } else if (zone == null) {
      throw new IllegalArgumentException("has no time zone; add --zone, such as --zone UTC");
    } else if (zone.getRules().getValidOffsets(local).size() != 1) {
      throw new IllegalArgumentException(
          "falls into a clock change in " + zone + "; add its offset, such as +01:00");
    }
    return local.atZone(zone);
  }
}
