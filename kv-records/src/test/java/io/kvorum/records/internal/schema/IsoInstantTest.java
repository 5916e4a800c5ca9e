// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

final class IsoInstantTest {

  @Test
  void everyTextIsReadOrRefusedAsByTheJdk() {
    List.of("", "Z", "2016-12-31T23:59:60Z", "2024-01-01T24:00:00Z", "2023-02-29T00:00:00Z")
        .forEach(IsoInstantTest::compare);
    Random random = new Random(1);
    String letters = "0123456789-:.TZtz+ ";
    for (int i = 0; i < 2_000; i++) {
      int nanos = random.nextInt(1_000_000_000);
      Instant time =
          Instant.ofEpochSecond(
              random.nextLong(-70_000_000_000L, 260_000_000_000L),
              nanos - nanos % (int) Math.pow(10, random.nextInt(10)));
      for (Instant each : List.of(time, time.truncatedTo(ChronoUnit.MINUTES))) {
        assertThat(IsoInstant.print(each)).isEqualTo(each.toString());
      }
      StringBuilder text = new StringBuilder(time.toString());
      compare(text.toString());
      int at = random.nextInt(text.length());
      String letter = String.valueOf(letters.charAt(random.nextInt(letters.length())));
      compare(text.replace(at, at + random.nextInt(4), letter.repeat(i % 2)).toString());
    }
  }

  private static void compare(String text) {
    assertThat(outcome(IsoInstant::parse, text)).as(text).isEqualTo(outcome(Instant::parse, text));
  }

  private static Object outcome(Function<String, Instant> parser, String text) {
    try {
      return parser.apply(text);
    } catch (DateTimeException refusal) {
      return refusal.toString();
    }
  }
}
