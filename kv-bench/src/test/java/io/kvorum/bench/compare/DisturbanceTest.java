// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.Workload;
import java.util.List;
import java.util.ListIterator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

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

  /** The compilers disturb each of these attempts, which is no reason to repeat it. */
  @ParameterizedTest
  @CsvSource({"0, 4, 1", "2, 2, 3", "9, 0.9, 4"})
  void aStolenRoundIsRepeatedUpToALimit(int limit, double keptSteal, int attempts)
      throws Exception {
    ListIterator<Double> steal = List.of(4.0, 2.0, 3.0, 0.9, 0.0).listIterator();
    StealRetries retries =
        CommandLine.populateCommand(new StealRetries(), "--steal-retries=" + limit);

    Disturbance kept =
        retries.leastStolen(
            () -> new Disturbance(LoadCase.closed(Workload.PUT, 1), 20, 5, steal.next()),
            round -> round);

    assertThat(kept.stealSeconds()).isEqualTo(keptSteal);
    assertThat(steal.nextIndex()).isEqualTo(attempts);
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
