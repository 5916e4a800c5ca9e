// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Seeds;
import io.kvorum.testkit.simulation.kernel.SimulationJvm;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Watches, mirrors, feeds, workers and locks go on when their group changes. */
@Tag("slow")
final class GroupChangesTest {

  /** As many seeds in a row have each kind of cluster. */
  private static final int SEEDS = 4;

  @Test
  void seedsPass() {
    SimulationJvm.Run run =
        SimulationJvm.of(GroupChanges.class)
            .run(
                Math.abs(Seeds.of(GroupChangesTest.class) / 2),
                SEEDS * Integer.getInteger("kvorum.effort", 1));
    assertThat(run.hasPassed()).as(run.output()).isTrue();
  }

  @Test
  @Tag("nightly")
  void aWatchThatWaitsForALostGroupIsFound() {
    SimulationJvm.Run run =
        SimulationJvm.of(GroupChanges.class).plant("targeted/WatchWaitsForLostGroup").run(1, SEEDS);
    assertThat(run.output()).contains(Session.STAYS_BEHIND);
  }
}
