// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.bench.driver.Latency;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.RoundResult;
import io.kvorum.bench.driver.Workload;
import java.util.ArrayList;
import java.util.List;
import java.util.function.DoubleUnaryOperator;
import org.junit.jupiter.api.Test;

final class WarmUpTest {

  private static final LoadCase PUTS = LoadCase.closed(Workload.PUT, 64);
  private static final LoadCase GETS = LoadCase.closed(Workload.GET, 64);

  private final List<String> rounds = new ArrayList<>();
  private double now = 0;

  @Test
  void theFirstMinuteIsOneRoundAndThenTheCasesTakeTurns() throws Exception {
    WarmUp warmUp = run(300, time -> 0);

    assertThat(rounds).containsExactly("put 60.0", "put 6.0", "get 6.0");
    assertThat(warmUp.first().operations()).as("of the first round").isEqualTo(1);
    assertThat(warmUp.firstName()).isEqualTo("first minute");
    assertThat(warmUp).hasToString("warm after 72 s");
  }

  @Test
  void itLastsUntilTheBusiestProcessWasIdleForAWholePass() throws Exception {
    // The pass from 96 to 108 s has 2 s of compiling, though its last turn has none.
    assertThat(run(300, time -> Math.min(time, 100) / 2)).hasToString("warm after 121 s");
    assertThat(rounds)
        .as("the case that has compiled gets the next pass")
        .endsWith("put 12.0", "get 1.0");
  }

  @Test
  void aTwelfthOfACoreIsIdle() throws Exception {
    assertThat(run(300, time -> time / 12).warm()).isTrue();
  }

  @Test
  void aSystemThatKeepsCompilingStopsAtTheLimitAndSaysSo() throws Exception {
    WarmUp warmUp = run(100, time -> time / 8);

    assertThat(warmUp.warm()).isFalse();
    assertThat(warmUp.toString()).startsWith("not warm after 96 s");
  }

  @Test
  void aPassThatTheLimitCutsShortProvesNothing() throws Exception {
    assertThat(run(70, time -> 0).warm()).isFalse();
    assertThat(rounds).containsExactly("put 60.0", "put 6.0");
  }

  @Test
  void aLimitBelowAMinuteRenamesTheFirstRound() throws Exception {
    assertThat(run(20, time -> 0).firstName()).isEqualTo("first 20 s");
    assertThat(rounds).containsExactly("put 20.0");
  }

  /** One of three processes has compiled for so long at each time; the others never compile. */
  private WarmUp run(double limit, DoubleUnaryOperator compiled) throws Exception {
    WarmUp.Subject system =
        new WarmUp.Subject() {
          @Override
          public RoundResult round(LoadCase load, double seconds) {
            rounds.add(load.workload() + " " + seconds);
            now += seconds;
            Latency latency = new Latency(1, 1, 1, 1, 1);
            return new RoundResult(rounds.size(), 1, 0, null, 0, latency, latency);
          }

          @Override
          public List<Double> compileSeconds() {
            return List.of(90.0, compiled.applyAsDouble(now), 0.0);
          }
        };
    return WarmUp.run(system, List.of(PUTS, GETS), WarmUp.MINUTE, limit, () -> (long) (now * 1e9));
  }
}
