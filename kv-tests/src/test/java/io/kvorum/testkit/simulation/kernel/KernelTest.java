// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.specimen.Specimens;
import io.kvorum.testkit.simulation.kernel.SimulationJvm.Run;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Each run is a child JVM. {@code -Dkvorum.otherJdk=FOLDER} compares the hashes with that JDK. */
@Tag("slow")
class KernelTest {

  @Test
  void aSeedGivesOneHashAloneAndAfterOtherSeeds() {
    Run all = passed(SimulationJvm.of(Specimens.Everything.class).run(1, 12));
    Path jdk = Path.of(System.getProperty("kvorum.otherJdk", System.getProperty("java.home")));
    Run last = passed(SimulationJvm.of(Specimens.Everything.class).javaHome(jdk).run(5, 8));

    assertThat(all.hashes().values()).hasSize(12).doesNotHaveDuplicates();
    assertThat(last.hashes()).isEqualTo(all.hashes().tailMap(5L));
  }

  @Test
  void processesKeepTheirPromises() {
    SimulationJvm jvm = SimulationJvm.of(Specimens.Promises.class);
    Run run = passed(jvm.option("-Dkvorum.simulation.timeline=true").run(1, 5));

    assertThat(run.count("deposits")).isEqualTo(5);
    assertThat(run.output()).containsPattern("world +WARN Specimens.Promises: a logged warning");
  }

  @Test
  void seedsDifferInTheirScheduleAndFindAPlantedRace() {
    Run sound = passed(SimulationJvm.of(Specimens.Deposits.class).run(1, 30));
    Run planted = SimulationJvm.of(Specimens.Deposits.class).plant("specimen-race").run(1, 30);

    assertThat(Set.copyOf(sound.hashes().values())).hasSizeGreaterThan(5);
    assertThat(planted.hasFailedSeed()).as(planted.output()).isTrue();
    assertThat(planted.output()).contains("the balance");
  }

  @Test
  void aPlantChangesAResultOrIsRefused() {
    Run run =
        SimulationJvm.of(Specimens.Deposits.class)
            .plant("skip Specimens$Account.set")
            .plant("return Specimens$Account.get 7")
            .run(1, 1);
    Run unfit =
        SimulationJvm.of(Specimens.Deposits.class).plant("skip Specimens$Account.get").run(1, 1);

    assertThat(run.output()).contains("but was: 7");
    assertThat(unfit.hasFailedSeed()).isFalse();
    assertThat(unfit.output()).contains("skip does not fit a result int");
  }

  @Test
  void everyKindOfFailureEndsItsSeedWithTheCause() {
    Run run =
        SimulationJvm.of(Specimens.Failures.class)
            .option("-Dkvorum.simulation.failures=8")
            .option("-Dkvorum.simulation.blockedPolls=5")
            .run(0, 8);

    assertThat(run.exitCode()).isEqualTo(1);
    assertThat(run.output())
        .containsSubsequence(
            "seed 0: java.lang.AssertionError: deadlock: all threads wait",
            "CountDownLatch.await",
            "seed 1: java.lang.AssertionError: deadlock: threads wait for each other's monitors",
            "lockBoth",
            "lockBoth",
            "seed 2: java.lang.AssertionError: livelock",
            "seed 3: java.lang.AssertionError: a background task has failed",
            "\"scheduled\"",
            "seed 4: java.lang.NumberFormatException",
            "seed 5: java.lang.AssertionError: threads are left",
            "world \"forgotten\" WAITING",
            "seed 6: java.lang.NumberFormatException",
            "seed 7: java.lang.AssertionError: \"main\" blocks outside the kernel",
            "PipedInputStream.read");
  }

  @Test
  void aRunGoesOnUntilEachRareSituationIsReached() {
    Run reached = passed(SimulationJvm.of(Rare.class).untilRareSituations(9).run(1, 2));
    Run missed = SimulationJvm.of(Rare.class).untilRareSituations(3).run(1, 2);

    assertThat(reached.hashes()).containsOnlyKeys(1L, 2L, 3L, 4L);
    assertThat(reached.output()).contains("2 in   1 seeds: rare: a fourth seed");
    assertThat(missed.hasPassed()).isFalse();
    assertThat(missed.output()).contains("no seed has reached: [rare: a fourth seed]");
  }

  static final class Rare {
    static void run(Kernel kernel) {
      kernel.expect("rare: a fourth seed");
      if (kernel.seed() == 4) {
        kernel.count("rare: a fourth seed");
        kernel.count("rare: a fourth seed");
      }
    }
  }

  @Test
  void aPlainJvmIsRefused() {
    assertThatThrownBy(() -> Kernel.run(1, kernel -> {})).hasMessageContaining("SimulationJvm");
  }

  private static Run passed(Run run) {
    assertThat(run.hasPassed()).as(run.output()).isTrue();
    return run;
  }
}
