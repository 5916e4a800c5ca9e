// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.rules.Prerequisites;
import io.kvorum.testkit.Seeds;
import io.kvorum.testkit.simulation.kernel.Plants;
import io.kvorum.testkit.simulation.kernel.SimulationJvm;
import io.kvorum.testkit.simulation.kernel.SimulationJvm.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("slow")
@Execution(ExecutionMode.CONCURRENT) // a simulation uses one core
final class SimulationTest {

  private static final int SEEDS = 7;
  private static final int FURTHER_SEEDS = 30 * Integer.getInteger("kvorum.effort", 1) - SEEDS;
  private static final int SEEDS_OF_A_JVM = 58;
  private static final int REPEATED = 2;

  /** Each commit has other schedules, so a fixed number of seeds would miss one now and then. */
  private static final int SEEDS_FOR_RARE_SITUATIONS = 60;

  /** A control ends at its first failing seed. */
  private static final int SEEDS_OF_A_CONTROL = 49 * Integer.getInteger("kvorum.effort", 1);

  private static final int SEEDS_OF_A_MISSED_CONTROL = 25;

  private final long first = Math.abs(Seeds.of(SimulationTest.class) / 2);

  @Test
  @Tag("gate")
  void seedsPassAndGiveTheSameHashInAnotherJvmThatLogsEverything() {
    Run all = SimulationJvm.of(Scenario.class).run(first, SEEDS);
    assertThat(all.hasPassed()).as(all.output()).isTrue();

    long later = first + SEEDS - REPEATED;
    Path jdk = Path.of(System.getProperty("kvorum.otherJdk", System.getProperty("java.home")));
    Run again =
        SimulationJvm.of(Scenario.class)
            .javaHome(jdk)
            .option("-Dkvorum.simulation.log=TRACE")
            .option("-Dkvorum.simulation.calls=true")
            .run(later, REPEATED);
    assertThat(again.hashes())
        .hasSize(REPEATED)
        .isEqualTo(all.hashes().subMap(later, later + REPEATED));
  }

  @ParameterizedTest
  @MethodSource("offsets")
  void furtherSeedsPassAndTheFirstRunReachesEachRareSituation(int offset) {
    int count = Math.min(SEEDS_OF_A_JVM, FURTHER_SEEDS - offset);
    SimulationJvm jvm = SimulationJvm.of(Scenario.class);
    if (offset == 0) {
      jvm = jvm.untilRareSituations(SEEDS_FOR_RARE_SITUATIONS);
    }
    Run run = jvm.run(first + SEEDS + offset, count);
    assertThat(run.hasPassed()).as(run.output()).isTrue();
  }

  static IntStream offsets() {
    return IntStream.iterate(
        0, offset -> offset < FURTHER_SEEDS, offset -> offset + SEEDS_OF_A_JVM);
  }

  @Test
  void seedsPassIfNoRunCountsAtALaterTimestamp() {
    Run run =
        SimulationJvm.of(Scenario.class)
            .plant("return OpenTransaction.canAdvanceTo false")
            .run(first, REPEATED);
    assertThat(run.hasPassed()).as(run.output()).isTrue();
  }

  @Test
  void aPlantedFaultIsFound() {
    everyPlantedFaultIsFound("groups_wrong_reads_apart");
  }

  @Tag("nightly")
  @ParameterizedTest
  @MethodSource("plants")
  void everyPlantedFaultIsFound(String plant) {
    int seeds = Plants.isMissed(plant) ? SEEDS_OF_A_MISSED_CONTROL : SEEDS_OF_A_CONTROL;
    Run run = SimulationJvm.of(Scenario.class).plant(plant).expecting(SEEDS).run(1, seeds);
    if (Plants.isMissed(plant) && run.hasPassed()) {
      throw new Prerequisites.KnownGap("the seeds are known to miss " + plant);
    }
    assertThat(run.hasFailedSeed()).as(run.output()).isTrue();

    Run sound = SimulationJvm.of(Scenario.class).run(run.failedSeed().orElseThrow(), 1);
    assertThat(sound.hasPassed()).as("without the plant:%n%s", sound.output()).isTrue();
  }

  /* Except the kernel's specimen and the targeted plants, which have scenarios of their own. */
  static List<String> plants() throws IOException {
    try (Stream<Path> files = Files.list(Path.of("src/test/resources/simulation/plants"))) {
      return files
          .filter(Files::isRegularFile)
          .map(file -> file.getFileName().toString().replace(".txt", ""))
          .filter(name -> !name.startsWith("specimen"))
          .sorted()
          .toList();
    }
  }
}
