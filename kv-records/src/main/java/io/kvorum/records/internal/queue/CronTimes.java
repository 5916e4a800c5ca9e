// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import io.kvorum.api.InvalidArgumentException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;

/** The instants of a cron expression in a time zone. Immutable. */
public final class CronTimes {

  private static final LocalDateTime ANY_TIME = LocalDateTime.of(2024, 1, 1, 0, 0);

  private final CronPattern pattern;
  private final ZoneRules rules;

  /** Takes an expression whose fields are separated by single spaces. */
  public CronTimes(String expression, ZoneId zone) {
    rules = zone.getRules();
    try {
      pattern = new CronPattern(expression);
    } catch (IllegalArgumentException e) {
      throw new InvalidArgumentException(
          "the cron expression \""
              + expression
              + "\" is invalid ("
              + e.getMessage()
              + "); use the five fields of crontab or the six of Spring");
    }
    if (pattern.next(ANY_TIME).isEmpty()) {
      throw new InvalidArgumentException(
          "the cron expression \"" + expression + "\" matches no date");
    }
  }

  /* Walks through the periods in which the zone's offset is constant. */
  public Instant next(Instant after) {
    boolean runsEveryHour = pattern.matchesEveryHour();
    Instant start = after.truncatedTo(ChronoUnit.SECONDS);
    ZoneOffset offset = rules.getOffset(start);
    ZoneOffsetTransition change = rules.nextTransition(start);
    LocalDateTime local = LocalDateTime.ofInstant(start, offset);
    while (true) {
      local = pattern.next(local).orElseThrow();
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
}
