// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import com.fasterxml.jackson.annotation.JsonValue;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.records.internal.queue.CronTimes;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The times of a {@linkplain WorkQueue.Builder#recurring recurring job}. Immutable.
 *
 * @since 0.6
 */
public final class Schedule {

  private final String text;
  private final UnaryOperator<Instant> next;

  private Schedule(String text, UnaryOperator<Instant> next) {
    this.text = text;
    this.next = next;
  }

  /**
   * Returns a schedule with a fixed rate. It counts from 1970 in UTC, so restarts do not shift it:
   * an interval of one hour occurs at each full hour.
   *
   * @param interval from 100 milliseconds to 36,500 days; fractions of a millisecond are dropped
   */
  public static Schedule every(Duration interval) {
    long millis =
        Preconditions.between(interval, Duration.ofMillis(100), WorkQueue.MAX_DELAY, "interval")
            .toMillis();
    return new Schedule(
        "every " + Duration.ofMillis(millis),
        after -> Instant.ofEpochMilli((Math.floorDiv(after.toEpochMilli(), millis) + 1) * millis));
  }

  /**
   * Returns the schedule of a cron expression: the five fields of crontab ({@code "30 2 * * MON"}),
   * the six of Spring's {@code CronExpression}, or a macro. Five fields are the minute, hour, day
   * of the month, month and day of the week. Six fields begin with the second, and allow {@code L},
   * {@code W} and {@code #}. The macros are {@code "@hourly"}, {@code "@daily"}, {@code
   * "@midnight"}, {@code "@weekly"}, {@code "@monthly"}, {@code "@yearly"} and {@code "@annually"}.
   *
   * <p>If daylight saving time skips a matching time, it occurs at the moment of the change. If the
   * clocks repeat a matching time, only the first one counts. An expression that matches every hour
   * of that day keeps its rhythm through both changes. Any other, such as {@code "0/5 0-6 * * *"},
   * pauses for the repeated hour.
   *
   * <ul>
   *   <li>Sunday is 0 or 7, and Monday is 1. Quartz numbers Sunday as 1, so its {@code 2-6} is
   *       accepted but runs a day late. Write {@code MON-FRI}.
   *   <li>If both kinds of day are restricted, five fields need either to match, and six need both.
   *   <li>A step starts again with each larger unit. {@code 0/45} as the minute matches the minutes
   *       0 and 45; {@link #every} gives an even interval.
   *   <li>{@code L-28} to {@code L-30} skip a month that is too short for them. Spring finds other
   *       days there.
   *   <li>Four forms go beyond Spring: {@code ?} in any field, a step without a start such as
   *       {@code /5}, and, in six fields, days of the week that wrap around, such as {@code
   *       FRI-MON}, and {@code L} for Sunday. In Quartz, that {@code L} is Saturday.
   *   <li>{@code "0 9 * * * || 30 17 * * *"} occurs at the times of both expressions. {@code "0|30
   *       9|17 * * *"} means the same.
   * </ul>
   *
   * @throws InvalidArgumentException if the expression is malformed, matches no date, or has a step
   *     that is longer than its field. The day of the month cannot have {@code L} or {@code W} in a
   *     list, or {@code W} after the 27th. If five fields restrict both kinds of day, neither may
   *     begin with {@code *}. No other range than the days of the week above may end before it
   *     starts: {@code NOV-FEB} and {@code FRI-MON/2} are refused. So is Quartz's seventh field,
   *     the year
   */
  public static Schedule cron(String expression, ZoneId zone) {
    String fields =
        Preconditions.notNull(expression, "expression").replaceAll("[\\s\\h]+", " ").strip();
    CronTimes times = new CronTimes(fields, Preconditions.notNull(zone, "zone"));
    if (times.hasOverlongStep()) {
      throw new InvalidArgumentException(
          "the cron expression \""
              + fields
              + "\" has a step that is longer than its field, and would match only its first value;"
              + " use Schedule.every for an interval such as 90 minutes");
    }
    return new Schedule(fields + " " + zone.getId(), times::next);
  }

  /** Returns the first occurrence that is later than the given time. */
  public Instant next(Instant after) {
    return next.apply(Preconditions.notNull(after, "after"));
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Schedule schedule && text.equals(schedule.text);
  }

  @Override
  public int hashCode() {
    return text.hashCode();
  }

  /** Returns the stored form, such as {@code every PT5M} or {@code 30 2 * * * Europe/Oslo}. */
  @Override
  @JsonValue
  public String toString() {
    return text;
  }
}
