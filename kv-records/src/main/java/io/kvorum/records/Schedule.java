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
   * the six of Spring, which begin with the second, or a macro such as {@code "@daily"}. {@code "A
   * || B"} occurs at the times of both expressions.
   *
   * <p>If daylight saving time skips a matching time, it occurs at the moment of the change. If the
   * clocks repeat a matching time, only the first one counts. An expression that matches every hour
   * of that day keeps its rhythm through both changes.
   *
   * <p>Sunday is 0 or 7, and Monday is 1. Quartz numbers the days differently, so use their names.
   * A step starts again in each hour or day; {@link #every} gives an even interval.
   *
   * @throws InvalidArgumentException if the expression is malformed, matches no date, or has a step
   *     that is longer than its field. The day of the month cannot have {@code L} or {@code W} in a
   *     list, or {@code W} after the 27th. If five fields restrict both kinds of day, neither may
   *     begin with {@code *}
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
