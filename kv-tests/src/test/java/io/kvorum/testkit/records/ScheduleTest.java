// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.records.Schedule;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ScheduleTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          30 2 * * *      | Europe/Berlin | 2027-03-27T12:00 | 03-28T01:00 03-29T00:30
          0,30 2 * * *    | Europe/Berlin | 2027-03-28T00:59 | 03-28T01:00 03-29T00:00
          30 2 * * *      | Europe/Berlin | 2027-10-30T12:00 | 10-31T00:30 11-01T01:30
          30 * * * *      | Europe/Berlin | 2027-10-31T00:00 | 10-31T00:30 10-31T01:30 10-31T02:30
          30 * * * *      | Europe/Berlin | 2027-03-28T00:00 | 03-28T00:30 03-28T01:30
          @DAILY          | America/Sao_Paulo | 2017-10-14T12:00 | 10-15T03:00 10-16T02:00
          0  9 * * sun-thu | UTC | 2027-01-01T00:00 | 01-03T09:00 01-04T09:00
          0 0 13 * FRI    | UTC | 2027-01-07T00:00 | 01-08T00:00 01-13T00:00 01-15T00:00
          0 0 0 13 * FRI  | UTC | 2027-01-07T00:00 | 08-13T00:00
          0 0 0 ? * */2   | UTC | 2027-01-01T00:00 | 01-03T00:00 01-04T00:00 01-06T00:00
          0 0 * * */2     | UTC | 2027-01-01T00:00 | 01-02T00:00 01-03T00:00 01-05T00:00
          0 0 0 1 NOV-DEC,JAN-FEB * | UTC | 2027-01-01T00:00 | 02-01T00:00 11-01T00:00 12-01T00:00
          0 0 1-31/2 * MON | UTC | 2027-01-01T00:00 | 01-03T00:00 01-04T00:00 01-05T00:00
          0 */60 * * * *  | UTC | 2027-01-01T00:00 | 01-01T01:00 01-01T02:00
          */60 */24 * * * | UTC | 2027-01-01T00:00 | 01-02T00:00 01-03T00:00
          0 */60 * * * *  | UTC | 2027-01-01T00:00 | 01-01T01:00 01-01T02:00
          0 9 * * SUN-SUN | UTC | 2027-01-01T00:00 | 01-03T09:00 01-10T09:00
          0 9 * * SUN/3   | UTC | 2027-01-01T00:00 | 01-02T09:00 01-03T09:00 01-06T09:00
          0 9 * * 7/2     | UTC | 2027-01-01T00:00 | 01-03T09:00 01-10T09:00
          0 0 9 * * SAT-MON | UTC | 2027-01-03T00:00 | 01-03T09:00 01-04T09:00 01-09T09:00
          0 /30 9 * ? *   | UTC | 2027-01-01T00:00 | 01-01T09:00 01-01T09:30 01-02T09:00
          0 0 0 L-30 * *  | UTC | 2027-01-01T00:00 | 03-01T00:00 05-01T00:00
          0 0 9 * * L     | UTC | 2027-01-01T00:00 | 01-03T09:00 01-10T09:00
          0 0 9 ? * MON,L | UTC | 2027-01-01T00:00 | 01-03T09:00 01-04T09:00 01-10T09:00
          '0 0 9 * * * || 0 30 17 * * *' | UTC | 2027-01-01T00:00 | 01-01T09:00 01-01T17:30 01-02T09:00
          '0|30 9|17 * * *' | UTC | 2027-01-01T00:00 | 01-01T09:00 01-01T17:30 01-02T09:00
          '0 0 0 30 2 *||0 0 9 * * *' | UTC | 2027-01-01T00:00 | 01-01T09:00 01-02T09:00
          '30 0-11|12-23 * * *' | Europe/Berlin | 2027-10-31T00:00 | 10-31T00:30 10-31T01:30
          '0 * * * MON-FRI || 30 2 * * SUN' | Europe/Berlin | 2027-03-27T00:00 | 03-28T01:00 03-28T22:00
          '0 * * * MON-FRI || 30 2 * * SUN' | Europe/Berlin | 2027-10-30T00:00 | 10-31T00:30 10-31T23:00
          '0 9 * * MON || 30 * * * SUN' | Europe/Berlin | 2027-03-28T00:00 | 03-28T00:30 03-28T01:30
          '0 9 * * MON || 30 * * * SUN' | Europe/Berlin | 2027-10-31T00:00 | 10-31T00:30 10-31T01:30
          '0 0 * * SUN || 30 * * * *' | Europe/Berlin | 2027-10-31T00:00 | 10-31T00:30 10-31T01:30
          0 0 0 L-3 * *   | UTC | 2027-01-01T00:00 | 01-28T00:00 02-25T00:00
          0 0 0 L * *     | UTC | 2028-02-01T00:00 | 02-29T00:00 03-31T00:00
          """)
  void occursAtTheseTimes(String expression, ZoneId zone, LocalDateTime utc, String expected) {
    Schedule schedule = Schedule.cron(expression, zone);
    Instant time = utc.toInstant(ZoneOffset.UTC);
    for (String next : expected.split(" ", -1)) {
      time = schedule.next(time);
      assertThat(time).isEqualTo(utc.getYear() + "-" + next + ":00Z");
    }
  }

  @Property(tries = 60)
  void aDailyTimeOccursOnceOnEachDayAroundAClockChange(@ForAll Random random) {
    List<String> zones =
        List.of("Europe/Dublin", "America/New_York", "Australia/Lord_Howe", "America/Santiago");
    ZoneId zone = ZoneId.of(zones.get(random.nextInt(zones.size())));
    var change =
        zone.getRules()
            .nextTransition(Instant.ofEpochSecond(1_600_000_000L + random.nextInt(100_000_000)));
    LocalDateTime local = change.getDateTimeBefore().plusMinutes(15L * random.nextInt(-6, 7));
    Schedule daily = Schedule.cron(local.getMinute() + " " + local.getHour() + " * * *", zone);

    Instant time = local.minusDays(2).atZone(zone).toInstant();
    for (int day = -1; day <= 1; day++) {
      LocalDateTime wanted = local.plusDays(day);
      time = daily.next(time.plusMillis(random.nextInt(7_200_000)));
      boolean isSkipped = zone.getRules().getValidOffsets(wanted).isEmpty();
      assertThat(time).isEqualTo(isSkipped ? change.getInstant() : wanted.atZone(zone).toInstant());
      assertThat(daily.next(time.minusMillis(1))).isEqualTo(time);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "daily",
        "@reboot",
        "* * * *",
        "61 * * * *",
        "*/0 * * * *",
        "0 0 30 2 *",
        "0 0 0 1,L * *",
        "0 9 * * L",
        "0 0 9 * * * || 61 0 9 * * *",
        "0|15|30 9|17 * * *",
        "||",
        "0 0 9 13L * *",
        "0 0 9 * * FRI-MON/2",
        "0 0 9 * * MON#6",
        "0 0 0 31W * *",
        "0 0 0 28W * *",
        "0 0 9 25-5 * *",
        "0 0 9 1 nov-feb *",
        "0 9 */2 * MON",
        "0 9 1-7 * */2",
        "0 0 0 * * * 2030"
      })
  void refuses(String expression) {
    assertThatThrownBy(() -> Schedule.cron(expression, ZoneOffset.UTC))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining('"' + expression + '"');
  }

  @Test
  void aStepMayFillItsFieldButNotExceedIt() {
    assertThat(Schedule.cron("*/60 */60 */24 */31 */12 *", ZoneOffset.UTC).next(Instant.EPOCH))
        .isEqualTo("1971-01-01T00:00:00Z");
    for (String expression : List.of("*/90 * * * *", "0 0/36 * * *", "@daily || 0 0 */45 * *")) {
      assertThatThrownBy(() -> Schedule.cron(expression, ZoneOffset.UTC))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContaining("Schedule.every");
    }
  }

  @Test
  void anIntervalCountsFromTheEpoch() {
    Schedule hourly = Schedule.every(Duration.ofHours(1));
    assertThat(hourly.next(Instant.parse("2027-01-01T10:17:00Z")))
        .isEqualTo("2027-01-01T11:00:00Z");
    assertThat(hourly).isEqualTo(Schedule.every(Duration.ofMinutes(60))).hasToString("every PT1H");
    assertThatThrownBy(() -> Schedule.every(Duration.ZERO))
        .isInstanceOf(InvalidArgumentException.class);
  }
}
