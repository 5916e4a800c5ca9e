// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.Workload;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DisturbanceTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "1.9 | 0.9 | compile 1.90 s, steal 0.90 s",
        "2 | 0 | compile 2.00 s, steal 0.00 s, disturbed",
        "0 | 1 | compile 0.00 s, steal 1.00 s, disturbed"
      })
  void aRoundOfTwentySecondsSaysWhetherItWasDisturbed(double compile, double steal, String text) {
    assertThat(new Disturbance(LoadCase.closed(Workload.PUT, 1), 20, compile, steal))
        .hasToString(text);
  }

  @Test
  void onlyAStolenRoundGetsTheAttemptsThatWereAskedFor() {
    assertThat(Plan.USUAL.repeats(round(0, 4), 2, 2)).isTrue();
    assertThat(Plan.USUAL.repeats(round(0, 4), 3, 2)).isFalse();
    assertThat(Plan.USUAL.repeats(round(5, 0.9), 1, 2)).isFalse();
    assertThat(Plan.undisturbed(60).repeats(round(5, 0), 2, 0)).isTrue();
    assertThat(Plan.undisturbed(60).repeats(round(5, 0), 3, 9)).isFalse();
    assertThat(Plan.undisturbed(60).repeats(round(0, 0), 1, 9)).isFalse();
  }

  @Test
  void anUndisturbedAttemptCountsOrElseTheOneWithLeastSteal() {
    assertThat(round(0, 0.9).isMilderThan(round(5, 0))).isTrue();
    assertThat(round(5, 2).isMilderThan(round(0, 3))).isTrue();
    assertThat(round(0, 3).isMilderThan(round(5, 2))).isFalse();
  }

  private static Disturbance round(double compile, double steal) {
    return new Disturbance(LoadCase.closed(Workload.PUT, 1), 20, compile, steal);
  }

  @Test
  void stealTimeIsTheMeanOfTheProcessors() {
    List<String> stat =
        List.of(
            "cpu  2 4 6 8 10 12 14 400 18 20",
            "cpu0 1 2 3 4 5 6 7 100 9 10",
            "cpu1 1 2 3 4 5 6 7 300 9 10",
            "intr 1 2 3 4 5 6 7 8 9");

    assertThat(StealMeter.seconds(stat)).isEqualTo(2);
  }
}
