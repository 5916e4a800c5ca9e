// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import io.kvorum.api.InvalidArgumentException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The instants of a cron expression in a time zone. Immutable. */
public final class CronTimes {

  private static final Pattern OR = Pattern.compile(" ?\\|\\| ?");
  private static final LocalDateTime ANY_TIME = LocalDateTime.of(2024, 1, 1, 0, 0);

  private final List<CronPattern> patterns;
  private final ZoneRules rules;

  /** Takes an expression whose fields are separated by single spaces. */
  public CronTimes(String expression, ZoneId zone) {
    rules = zone.getRules();
    try {
      patterns =
          OR.splitAsStream(expression)
              .flatMap(CronTimes::alternatives)
              .map(CronPattern::new)
              .filter(pattern -> pattern.next(ANY_TIME).isPresent())
              .toList();
    } catch (IllegalArgumentException e) {
      throw new InvalidArgumentException(
          "the cron expression \""
              + expression
              + "\" is invalid ("
              + e.getMessage()
              + "); use the five fields of crontab or the six of Spring");
    }
    if (patterns.isEmpty()) {
      throw new InvalidArgumentException(
          "the cron expression \"" + expression + "\" matches no date");
    }
  }

  /** See {@link CronPattern#hasOverlongStep}. */
  public boolean hasOverlongStep() {
    return patterns.stream().anyMatch(CronPattern::hasOverlongStep);
  }

  /** Splits {@code 0|30 9|17 * * *} into {@code 0 9 * * *} and {@code 30 17 * * *}. */
  private static Stream<String> alternatives(String expression) {
    List<String[]> fields =
        Stream.of(expression.split(" ", -1)).map(field -> field.split("\\|", -1)).toList();
    int count = fields.stream().mapToInt(parts -> parts.length).max().orElseThrow();
    if (fields.stream().anyMatch(parts -> parts.length != 1 && parts.length != count)) {
      throw new IllegalArgumentException("its fields have different numbers of alternatives");
    }
    return IntStream.range(0, count)
        .mapToObj(i ->
            fields.stream().map(parts -> parts[i % parts.length]).collect(Collectors.joining(" ")));
  }

  private LocalDateTime nextLocal(LocalDateTime after) {
    return Collections.min(
        patterns.stream().map(pattern -> pattern.next(after).orElseThrow()).toList());
  }

  private boolean matchesEveryHourOf(LocalDate day) {
    return IntStream.range(0, 24)
        .mapToObj(hour -> day.atTime(hour, 0))
        .allMatch(start -> nextLocal(start.minusSeconds(1)).isBefore(start.plusHours(1)));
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
        if (!isRepetition || matchesEveryHourOf(local.toLocalDate())) {
          return local.toInstant(offset);
        }
      } else if (local.isBefore(change.getDateTimeAfter())
          && !matchesEveryHourOf(local.toLocalDate())) {
        return change.getInstant(); // the clocks skip this time
      } else {
        local = change.getDateTimeAfter().minusSeconds(1);
        offset = change.getOffsetAfter();
        change = rules.nextTransition(change.getInstant());
      }
    }
  }
}
