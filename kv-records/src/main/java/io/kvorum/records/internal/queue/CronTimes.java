// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import com.cronutils.model.CronType;
import com.cronutils.model.definition.CronDefinitionBuilder;
import com.cronutils.model.time.ExecutionTime;
import com.cronutils.parser.CronParser;
import io.kvorum.api.InvalidArgumentException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.Month;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * The instants of a cron expression in a time zone. The library matches only local times, in UTC.
 * This class maps them to the zone, because the library drops a time that a clock change skips.
 */
public final class CronTimes {

  private static final LocalDateTime ANY_MIDNIGHT = LocalDateTime.of(2024, 1, 1, 0, 0);
  private static final Pattern RANGE = Pattern.compile("(\\d+)-(\\d+)");

  private final String expression;
  private final ExecutionTime times;
  private final ZoneRules rules;
  private final boolean runsEveryHour;

  /** Takes an expression whose fields are separated by single spaces. */
  public CronTimes(String expression, ZoneId zone) {
    this.expression = expression;
    rules = zone.getRules();
    CronType dialect = expression.split(" ", -1).length == 5 ? CronType.UNIX : CronType.SPRING53;
    try {
      times =
          ExecutionTime.forCron(
              new CronParser(CronDefinitionBuilder.instanceDefinitionFor(dialect))
                  .parse(forLibrary(expression)));
    } catch (RuntimeException e) {
      throw new InvalidArgumentException(
          "the cron expression \""
              + expression
              + "\" is invalid ("
              + e.getMessage()
              + "); use the five fields of crontab or the six of Spring");
    }
    LocalDateTime first = nextLocal(ANY_MIDNIGHT.minusSeconds(1));
    runsEveryHour =
        IntStream.range(0, 24)
            .mapToObj(first::withHour)
            .allMatch(time -> nextLocal(time.minusSeconds(1)).equals(time));
  }

  /** Rewrites or refuses the forms that the library reads differently from crontab and Spring. */
  private static String forLibrary(String expression) {
    String[] fields = expression.toUpperCase(Locale.ROOT).replace('?', '*').split(" ", -1);
    if (fields.length != 5 && fields.length != 6) {
      return expression.toLowerCase(Locale.ROOT); // a macro, or an error
    }
    // A step as long as the whole range matches only 0, but the library refuses it.
    int hour = fields.length - 4;
    for (int i = 0; i <= hour; i++) {
      fields[i] = fields[i].replaceFirst(i == hour ? "^[*0]/24$" : "^[*0]/60$", "0");
    }
    String days = fields[fields.length - 3];
    if (days.matches("(28|29|30|31)W") || (days.contains(",") && days.matches(".*[LW].*"))) {
      throw new IllegalArgumentException("the day-of-month field " + days + " is not supported");
    }
    String weekdays = fields[fields.length - 1].replace("SUN-", "0-");
    checkRanges(days);
    checkRanges(fields[fields.length - 2]);
    if (fields.length == 5
        && !days.equals("*")
        && !weekdays.equals("*")
        && (days.startsWith("*") || weekdays.startsWith("*"))) {
      throw new IllegalArgumentException(
          "a step such as */2 is ambiguous when both the day of the month and the day of"
              + " the week are set; write it as a range, such as 1-31/2 or 0-6/2");
    }
    // Spring counts steps from Monday, and crontab from Sunday.
    fields[fields.length - 1] = fields.length == 6 ? weekdays.replace("*/", "1/") : weekdays;
    return String.join(" ", fields);
  }

  /* The library would match only the start of a range such as NOV-FEB. */
  private static void checkRanges(String field) {
    String numbers = field;
    for (Month month : Month.values()) {
      numbers = numbers.replace(month.name().substring(0, 3), Integer.toString(month.getValue()));
    }
    Matcher range = RANGE.matcher(numbers);
    while (range.find()) {
      if (Integer.parseInt(range.group(1)) > Integer.parseInt(range.group(2))) {
        throw new IllegalArgumentException(
            "a range in " + field + " ends before it starts; write it as two ranges");
      }
    }
  }

  /* Walks through the periods in which the zone's offset is constant. */
  public Instant next(Instant after) {
    Instant start = after.truncatedTo(ChronoUnit.SECONDS);
    ZoneOffset offset = rules.getOffset(start);
    ZoneOffsetTransition change = rules.nextTransition(start);
    LocalDateTime local = LocalDateTime.ofInstant(start, offset);
    while (true) {
      local = nextLocal(local);
      if (change == null || local.isBefore(change.getDateTimeBefore())) {
        boolean isRepetition = !rules.getOffset(local).equals(offset);
        if (runsEveryHour || !isRepetition) {
          return local.toInstant(offset);
        }
      } else if (!runsEveryHour && local.isBefore(change.getDateTimeAfter())) {
        return change.getInstant(); // the clocks skip this time
      } else {
        local = change.getDateTimeAfter().minusSeconds(1);
        offset = change.getOffsetAfter();
        change = rules.nextTransition(change.getInstant());
      }
    }
  }

  private LocalDateTime nextLocal(LocalDateTime after) {
    return times
        .nextExecution(after.atZone(ZoneOffset.UTC))
        .map(ZonedDateTime::toLocalDateTime)
        .filter(after::isBefore)
        .orElseThrow(
            () ->
                new InvalidArgumentException(
                    "the cron expression \"" + expression + "\" matches no date"));
  }
}
