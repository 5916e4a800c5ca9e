// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Replicas with a planted mistake are found out. */
@Tag("nightly")
@Timeout(1800)
class PlantedFaultsTest {

  private static final int SEEDS = 10;
  private static final int CALLS_PER_SECOND = 300;
  private static final int REPLICAS = 3;

  @TempDir Path folder;

  @Test
  void aVoteWithoutItsDirectoryIsFound() {
    assertThat(found(ForgetfulReplica.class, Fault.LOSE_DIRECTORY)).isPresent();
  }

  @Test
  void aRemovedMemberThatStillCountsIsFound() {
    assertThat(found(ReplicaThatKeepsMembers.class, Fault.REPLACE)).isPresent();
  }

  private Optional<String> found(Class<?> program, Fault fault) {
    for (int seed = 1; seed <= SEEDS; seed++) {
      Path own = folder.resolve("seed-" + seed);
      ChaosOptions options =
          new ChaosOptions(own, Duration.ofSeconds(30), seed, CALLS_PER_SECOND, Set.of(fault));
      FaultPlan plan = new FaultPlan(seed, REPLICAS, options.faults());
      ChaosReport report =
          new Chaos(
                  options, ChaosSetup.PLAIN, REPLICAS, program.getName(), plan, System.out::println)
              .run();
      System.out.println("seed " + seed + ": " + report.problem().orElse("nothing found"));
      if (report.problem().isPresent()) {
        return report.problem();
      }
    }
    return Optional.empty();
  }
}
