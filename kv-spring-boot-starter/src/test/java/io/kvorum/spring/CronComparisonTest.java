// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.records.Schedule;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.Month;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.scheduling.support.CronExpression;

/** An expression of six fields has Spring's times, or is refused. */
class CronComparisonTest {

  private static final int DAY = 3;
  private static final int MONTH = 4;
  private static final int WEEKDAY = 5;
  private static final int[] MAX = {59, 59, 23, 31, 12, 7};

  /** Earlier versions of Spring may read a range from Sunday to Sunday as the whole week. */
  private static final String SUNDAYS_ONLY = ".*[ ,](SUN|7)-(SUN|7)[^ ]*";

  private static final long SEED =
      "random".equals(System.getProperty("kvorum.seed"))
          ? new Random().nextLong()
          : Long.getLong("kvorum.seed", 1);

  private final Random random = new Random(SEED);

  @Test
  void randomExpressionsAgreeWithSpring() {
    System.out.println("CronComparisonTest: -Dkvorum.seed=" + SEED);
    int compared = 0;
    for (int i = 0; i < 2000; i++) {
      String expression =
          IntStream.range(0, 6).mapToObj(this::field).collect(Collectors.joining(" "));
      Instant start = Instant.ofEpochSecond(1_800_000_000L + random.nextInt(200_000_000));
      Schedule ours;
      try {
        ours = Schedule.cron(expression, ZoneOffset.UTC);
      } catch (InvalidArgumentException refused) {
        continue;
      }
      if (!CronExpression.isValidExpression(expression)) {
        assertThat(expression)
            .as("only days of the week may wrap around")
            .matches(".* [^ ]*-[^ ]*");
      } else if (!expression.matches(SUNDAYS_ONLY)) {
        CronExpression spring = CronExpression.parse(expression);
        List<Instant> expected =
            times(
                start,
                time -> {
                  var next = spring.next(time.atZone(ZoneOffset.UTC));
                  return next == null ? null : next.toInstant();
                });
        assertThat(times(start, ours::next).subList(0, expected.size()))
            .as("%s after %s", expression, start)
            .isEqualTo(expected);
        compared++;
      }
    }
    assertThat(compared).isGreaterThan(800);
  }

  /* Spring gives up on a date that is many years away. */
  private static List<Instant> times(Instant start, UnaryOperator<Instant> next) {
    return Stream.iterate(next.apply(start), Objects::nonNull, next).limit(8).toList();
  }

  private String field(int field) {
    return switch (random.nextInt(6)) {
      case 0, 1 -> field < DAY ? value(field) : "*";
      case 2 -> field < DAY ? "0" : "*";
      case 3 -> item(field) + "," + item(field);
      default -> item(field);
    };
  }

  private String item(int field) {
    String step = "/" + random.nextInt(1, MAX[field] + 3);
    return switch (random.nextInt(field == DAY || field == WEEKDAY ? 8 : 6)) {
      case 0 -> "*" + step;
      case 1 -> value(field) + step;
      case 2 -> value(field) + "-" + value(field) + (random.nextBoolean() ? step : "");
      case 6 ->
          field == DAY
              ? List.of("L", "LW", "L-" + random.nextInt(28)).get(random.nextInt(3))
              : value(field) + "L";
      case 7 -> value(field) + (field == DAY ? "W" : "#" + random.nextInt(1, 6));
      default -> value(field);
    };
  }

  private String value(int field) {
    if (field >= MONTH && random.nextBoolean()) {
      Enum<?>[] names = field == MONTH ? Month.values() : DayOfWeek.values();
      return names[random.nextInt(names.length)].name().substring(0, 3);
    }
    return Integer.toString(random.nextInt(MAX[field] + 1));
  }
}
