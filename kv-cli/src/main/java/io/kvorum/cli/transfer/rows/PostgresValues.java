// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import io.kvorum.cli.transfer.format.Column;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.Json;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.SignStyle;
import java.time.temporal.ChronoField;
import java.util.Base64;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Spells the values of one column as PostgreSQL reads them; the inverse of {@link DatabaseValues}.
 * A value that it would refuse causes an {@link IllegalArgumentException} with the reason. One
 * thread.
 */
final class PostgresValues {

  // The ranges of PostgreSQL's types.
  private static final LocalDate FIRST_DATE = LocalDate.of(-4713, 11, 24);
  private static final LocalDate LAST_DATE = LocalDate.of(5_874_897, 12, 31);
  private static final Instant FIRST_TIME = FIRST_DATE.atStartOfDay().toInstant(ZoneOffset.UTC);
  private static final Instant LAST_TIME = Instant.parse("+294276-12-31T23:59:59.999999499Z");
  private static final int MAX_OFFSET_SECONDS = 16 * 3600 - 1;
  private static final int MAX_WHOLE_DIGITS = 131_072;
  private static final int MAX_EXPONENT = Integer.MAX_VALUE / 2;
  private static final int MAX_FRACTION_DIGITS = 16_383;
  private static final Duration MAX_INTERVAL_TIME =
      Duration.ofNanos(1000).multipliedBy(Long.MAX_VALUE);

  /** The MAX and MIN of Java's dates and times, in any zone. They mean "never" and "always". */
  private static final Pattern END_OF_TIME =
      Pattern.compile(
          "\\+(999999999|1000000000)-12-31($|T23:59:59\\.9{9})"
              + "|-(999999999|1000000000)-01-01($|T00:00(:00)?(?![:.]))");

  private static final DateTimeFormatter DATE =
      new DateTimeFormatterBuilder()
          .appendValue(ChronoField.YEAR_OF_ERA, 4, 10, SignStyle.NOT_NEGATIVE)
          .appendPattern("-MM-dd")
          .toFormatter(Locale.ROOT);

  private final Column column;

  /** The type of the column's values, or of the innermost elements of its arrays. */
  private final String type;

  private final int dimensions;

  private final Set<String> losses = new TreeSet<>();

  PostgresValues(Column column) {
    this.column = column;
    type = column.elementType();
    dimensions = (int) column.field().type().chars().filter(each -> each == '<').count();
  }

  /**
   * @param value a tree of JSON
   */
  String write(Object value) {
    if (isJson()) {
      Object kept = withoutRemoved(column.field().type(), column.field().fields(), value);
      checkJson(kept);
      return Json.text(kept);
    }
    return value instanceof List<?> list
        ? PostgresArray.print(list, dimensions, this::scalar)
        : scalar(value);
  }

  /**
   * @param fields those of the records within the type, or the cases of a sealed one
   */
  private static @Nullable Object withoutRemoved(
      String type, List<Description.Field> fields, @Nullable Object value) {
    if (value == null || fields.isEmpty()) {
      return value;
    }
    String inner = type.replaceFirst("^(List<|Set<|Map<[^,]*, )(.*)>$", "$2");
    if (value instanceof List<?> list) {
      return list.stream().map(each -> withoutRemoved(inner, fields, each)).toList();
    }
    Map<String, @Nullable Object> kept = new LinkedHashMap<>(Json.object(value));
    if (type.startsWith("Map<")) {
      kept.replaceAll((_, each) -> withoutRemoved(inner, fields, each));
      return kept;
    }
    for (Description.Field field : fields) {
      if (field.isRemoved()) {
        kept.remove(field.name());
      } else {
        kept.computeIfPresent(
            field.name(), (_, each) -> withoutRemoved(field.type(), field.fields(), each));
      }
    }
    return kept;
  }

  private boolean isJson() {
    return type.equals("record") || type.equals("sealed") || type.startsWith("Map<");
  }

  /** The type of a column that takes all of these values. */
  String sqlType() {
    return isJson() ? "jsonb" : scalarType() + "[]".repeat(dimensions);
  }

  private String scalarType() {
    return switch (type) {
      case "boolean", "Boolean" -> "boolean";
      case "byte", "Byte", "short", "Short" -> "smallint";
      case "int", "Integer", "Year" -> "integer";
      case "long", "Long" -> "bigint";
      case "float", "Float" -> "real";
      case "double", "Double" -> "double precision";
      case "BigDecimal", "BigInteger" -> "numeric";
      case "UUID" -> "uuid";
      case "byte[]" -> "bytea";
      case "LocalDate" -> "date";
      case "LocalTime" -> "time";
      case "OffsetTime" -> "timetz";
      case "LocalDateTime" -> "timestamp";
      case "Instant", "OffsetDateTime", "ZonedDateTime" -> "timestamptz";
      case "Duration", "Period" -> "interval";
      default -> "text";
    };
  }

  /** What PostgreSQL will change in the values written so far. */
  Optional<String> notice() {
    String notice = "in field " + column + ", PostgreSQL will " + String.join(" and ", losses);
    return losses.isEmpty() ? Optional.empty() : Optional.of(notice);
  }

  private String scalar(Object value) {
    String text = value.toString();
    if (TimeText.TYPES.contains(type) && END_OF_TIME.matcher(text).lookingAt()) {
      return text.startsWith("+") ? "infinity" : "-infinity";
    }
    return switch (type) {
      case "String" -> {
        checkJson(text);
        yield text;
      }
      case "byte[]" -> "\\x" + HexFormat.of().formatHex(Base64.getDecoder().decode(text));
      case "BigDecimal", "BigInteger" -> numeric(text);
      case "LocalDate" -> date(LocalDate.parse(text));
      case "LocalTime" -> timeOfDay(LocalTime.parse(text));
      case "OffsetTime" -> time(OffsetTime.parse(text));
      case "LocalDateTime" -> timestamp(LocalDateTime.parse(text));
      case "Instant" -> timestamp(Instant.parse(text), ZoneOffset.UTC);
      case "OffsetDateTime", "ZonedDateTime" -> timestamp(ZonedDateTime.parse(text));
      case "Duration" -> interval(Duration.parse(text));
      case "Period" -> interval(Period.parse(text));
      default -> text;
    };
  }

  private static void checkJson(@Nullable Object tree) {
    if (tree instanceof String text && text.indexOf('\0') >= 0) {
      throw new IllegalArgumentException("has a text with a zero character");
    } else if (tree instanceof Json.Numeral number) {
      var _ = numeric(number.text());
    } else if (tree instanceof List<?> list) {
      list.forEach(PostgresValues::checkJson);
    } else if (tree instanceof Map<?, ?> map) {
      map.keySet().forEach(PostgresValues::checkJson);
      map.values().forEach(PostgresValues::checkJson);
    }
  }

  private static String numeric(String text) {
    BigDecimal number = new BigDecimal(text);
    long wholeDigits = number.signum() == 0 ? 0 : (long) number.precision() - number.scale();
    checkRange(
        wholeDigits <= MAX_WHOLE_DIGITS
            && number.scale() > -MAX_EXPONENT
            && number.scale() <= MAX_FRACTION_DIGITS,
        "numeric");
    return text;
  }

  private static String date(LocalDate date) {
    checkRange(!date.isBefore(FIRST_DATE) && !date.isAfter(LAST_DATE), "date");
    return DATE.format(date) + era(date);
  }

  private static String era(LocalDate date) {
    return date.getYear() < 1 ? " BC" : "";
  }

  /* PostgreSQL would round the last moments of a day to 24:00:00, which no LocalTime is. */
  private String timeOfDay(LocalTime time) {
    String text = time(time);
    return time.isAfter(LAST_TIME.atOffset(ZoneOffset.UTC).toLocalTime())
        ? "23:59:59.999999"
        : text;
  }

  private String time(LocalTime time) {
    noteFraction(time.get(ChronoField.NANO_OF_SECOND));
    return DateTimeFormatter.ISO_LOCAL_TIME.format(time);
  }

  private String time(OffsetTime time) {
    checkRange(fits(time.getOffset()), "timetz");
    return timeOfDay(time.toLocalTime()) + offset(time.getOffset());
  }

  private String timestamp(LocalDateTime time) {
    checkRange(time.toInstant(ZoneOffset.UTC));
    return dateAndTime(time, "");
  }

  private String timestamp(ZonedDateTime time) {
    if (!time.getZone().normalized().equals(ZoneOffset.UTC)) {
      losses.add("drop the zones");
    }
    return timestamp(time.toInstant(), fits(time.getOffset()) ? time.getOffset() : ZoneOffset.UTC);
  }

  private String timestamp(Instant instant, ZoneOffset offset) {
    checkRange(instant);
    return dateAndTime(LocalDateTime.ofInstant(instant, offset), offset(offset));
  }

  private String dateAndTime(LocalDateTime time, String offset) {
    return DATE.format(time) + " " + time(time.toLocalTime()) + offset + era(time.toLocalDate());
  }

  private static boolean fits(ZoneOffset offset) {
    return Math.abs(offset.getTotalSeconds()) <= MAX_OFFSET_SECONDS;
  }

  private static String offset(ZoneOffset offset) {
    return offset.equals(ZoneOffset.UTC) ? "+00:00" : offset.getId();
  }

  /* An interval's days vary in length, so they take only what its time cannot hold. */
  private String interval(Duration duration) {
    noteFraction(duration.toNanosPart());
    if (fits(duration)) {
      return duration.toString();
    }
    long days = Math.max(Integer.MIN_VALUE, Math.min(duration.toDays(), Integer.MAX_VALUE));
    Duration rest = duration.minusDays(days);
    checkRange(fits(rest), "interval");
    return "P" + days + "D" + rest.toString().substring(1);
  }

  private static boolean fits(Duration time) {
    return time.compareTo(MAX_INTERVAL_TIME) <= 0
        && time.compareTo(MAX_INTERVAL_TIME.negated()) >= 0;
  }

  private static String interval(Period period) {
    checkRange(period.toTotalMonths() == (int) period.toTotalMonths(), "interval");
    return period.toString();
  }

  private void noteFraction(int nanos) {
    if (nanos % 1000 != 0) {
      losses.add("round times to microseconds");
    }
  }

  private static void checkRange(Instant instant) {
    checkRange(!instant.isBefore(FIRST_TIME) && !instant.isAfter(LAST_TIME), "timestamp");
  }

  private static void checkRange(boolean fits, String sqlType) {
    if (!fits) {
      throw new IllegalArgumentException("has a value outside the range of the type " + sqlType);
    }
  }
}
