// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.adversary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.testkit.Seeds;
import io.kvorum.testkit.adversary.AdversaryJvm.Run;
import io.kvorum.testkit.witness.Rule;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A failure names its trace. A seed repeats the plans, but not the threads. */
@Tag("slow")
@Timeout(value = 7, unit = TimeUnit.DAYS) // the child's JVM has the bound
final class AdversaryTest {

  private static final Duration SEARCH_FOR_A_PLANT = Duration.ofMinutes(20);

  @TempDir Path folder;

  @Test
  @Tag("gate")
  void noOrderOfMessagesOrThreadsBreaksRaft() throws IOException {
    Duration time = Duration.ofMinutes(Long.getLong("kvorum.adversary.minutes", 2));

    Run run = AdversaryJvm.run(folder, Seeds.of(AdversaryTest.class), time);

    assumeTrue(run.exitCode() != Rounds.STARVED, run.output());
    assertThat(run.exitCode()).as(run.output()).isZero();
    assertThat(run.output()).as("what it has covered").contains("pauses=", "elections=", "puts=");
  }

  /** A plant may break another rule first, so the search goes on with further seeds. */
  @ParameterizedTest
  @Tag("nightly")
  @CsvSource({
    "targeted/VotesTwice, ONE_VOTE",
    "targeted/RefusalIsAVote, ONE_LEADER",
    "targeted/RefusalIsAVote, ELECTED",
    "targeted/AppendIsNoStep, VOTE_COUNTS_ENTRIES",
    "targeted/EntryChangesOnItsWay, LOG_MATCHING",
    "targeted/HeartbeatNamesOwnTerm, LEADER_ONLY_APPENDS",
    "MinorityCommits, COMMIT",
    "VotesForShorterLog, LEADER_COMPLETENESS"
  })
  void theWitnessFindsAPlantedError(String plant, Rule rule) throws IOException {
    long end = System.nanoTime() + SEARCH_FOR_A_PLANT.toNanos();
    String found = ": " + rule + " in ";
    Run run;
    long seed = Seeds.of(AdversaryTest.class);
    do {
      Duration left = Duration.ofNanos(end - System.nanoTime());
      run = AdversaryJvm.run(Files.createTempDirectory(folder, "run"), seed, left, plant);
      seed += 1_000;
    } while (run.exitCode() != 0 && !run.output().contains(found) && System.nanoTime() - end < 0);

    assertThat(run.output()).contains(found);
  }
}
