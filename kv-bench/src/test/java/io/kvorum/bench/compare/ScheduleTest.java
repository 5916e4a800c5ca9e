// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.bench.driver.Latency;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.RoundResult;
import io.kvorum.bench.driver.Workload;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ScheduleTest {

  private static final LoadCase PUTS = LoadCase.closed(Workload.PUT, 1);
  private static final Plan UNLIMITED = Plan.undisturbed(Double.POSITIVE_INFINITY);

  /** A system whose rounds take a second. */
  private record Named(String name, IntPredicate isDisturbed, List<Sample> samples)
      implements Schedule.Runner {

    Named(String name, IntPredicate isDisturbed) {
      this(name, isDisturbed, new ArrayList<>());
    }

    @Override
    public boolean takes(LoadCase load) {
      return true;
    }
  }

  private final List<String> turns = new ArrayList<>();
  private long nanos;

  @Test
  void quietSystemsGetThePlannedRoundsInARotatingOrder() throws Exception {
    assertThat(run(UNLIMITED, quiet("a"), quiet("b"), quiet("c"))).isTrue();
    assertThat(turns).containsExactly("abc", "bca");
  }

  @Test
  void roundsAreAddedOnlyForThePairThatLacksThem() throws Exception {
    run(
        UNLIMITED,
        new Named("a", round -> round == 1),
        new Named("b", round -> round == 2),
        quiet("c"));

    assertThat(turns).containsExactly("abc", "bca", "cab", "ab");
  }

  @Test
  void aSystemThatIsNeverQuietEndsAtABound() throws Exception {
    run(UNLIMITED, new Named("a", round -> true));

    assertThat(turns).hasSize(8);
  }

  @ParameterizedTest
  @CsvSource({"0.5, 4", "4.5, 5"})
  void theTimeLimitLeavesThePlannedAndTheSpareRounds(double limit, int rounds) throws Exception {
    assertThat(run(Plan.undisturbed(limit), new Named("a", round -> true))).isFalse();
    assertThat(turns).hasSize(rounds);
  }

  @Test
  void theUsualPlanAddsNoRound() throws Exception {
    run(Plan.USUAL, new Named("a", round -> true));

    assertThat(turns).hasSize(2);
  }

  private static Named quiet(String name) {
    return new Named(name, round -> false);
  }

  private boolean run(Plan plan, Named... systems) throws Exception {
    Latency latency = new Latency(1, 1, 1, 1, 1);
    RoundResult result = new RoundResult(1, 1, 0, null, 0, latency, latency);
    return new Schedule(plan, 2, () -> nanos, 0)
        .run(
            List.of(PUTS),
            List.of(systems),
            (round, load, due) -> {
              for (Named system : due) {
                double compiled = system.isDisturbed().test(round) ? 1 : 0;
                system
                    .samples()
                    .add(
                        new Sample(round, result, Map.of(), new Disturbance(load, 1, compiled, 0)));
                nanos += 1_000_000_000;
              }
              turns.add(String.join("", due.stream().map(Named::name).toList()));
            });
  }
}
