// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Seeds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** A short run of what {@code kv chaos} does. */
@Timeout(1800)
@Tag("slow")
@Tag("gate")
class FaultyGroupTest {

  private static final int EFFORT = Integer.getInteger("kvorum.effort", 1);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path folder;

  @Test
  void historiesUnderFaultsAreThoseOfOneStore() {
    long seed = Seeds.of(FaultyGroupTest.class);
    Duration time = Duration.ofSeconds(8L * EFFORT);
    // javadoc: Chaos
    Set<Fault> faults = EnumSet.range(Fault.KILL, Fault.MOVE);
    ChaosOptions options = new ChaosOptions(folder, time, seed, 300, faults); // calls a second
    ChaosReport report = Chaos.run(options, System.out::println);
    report.lines().forEach(System.out::println);
    // javadoc ends
    assertThat(report.problem()).as("seed %s, %s", seed, folder).isEmpty();
    assertThat(report.histories()).isPositive();
  }
}
