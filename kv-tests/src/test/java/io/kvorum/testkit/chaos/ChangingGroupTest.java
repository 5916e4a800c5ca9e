// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Histories of groups whose members change while clients write, transact and watch, and while the
 * leader is killed.
 */
@Timeout(900)
@Tag("slow")
class ChangingGroupTest {

  private static final int LEADER = -1;
  private static final int CALLS_PER_SECOND = 300;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path folder;

  @Test
  void oneReplicaBecomesTwo() {
    check(1, add());
  }

  @Test
  void aDeadReplicaIsReplaced() {
    check(3, new Step(Fault.REPLACE, LEADER, 400, false, false));
  }

  @Test
  @Tag("nightly")
  void oneReplicaBecomesThreeThenFiveThenThree() {
    check(1, add(), add(), add(), add(), remove(0), remove(LEADER));
  }

  @Test
  @Tag("nightly")
  void deadReplicasAreReplacedOneAfterTheOther() {
    check(
        3,
        new Step(Fault.REPLACE, 0, 400, true, false),
        new Step(Fault.REPLACE, 1, 400, true, false),
        new Step(Fault.REPLACE, 2, 400, true, false));
  }

  @Test
  @Tag("nightly")
  void allReplicasAreRestartedOneAfterTheOtherAtNewPorts() {
    check(3, move(0), move(1), move(2), new Step(Fault.KILL, LEADER, 1_000, false, false), move(0));
  }

  private static Step add() {
    return new Step(Fault.ADD, 0, 400, true, false);
  }

  private static Step remove(int member) {
    return new Step(Fault.REMOVE, member, 400, true, false);
  }

  private static Step move(int member) {
    return new Step(Fault.MOVE, member, 400, false, false);
  }

  private void check(int replicas, Step... steps) {
    ChaosOptions options =
        new ChaosOptions(
            folder,
            Duration.ofMinutes(10),
            1,
            CALLS_PER_SECOND,
            Stream.of(steps).map(Step::fault).collect(Collectors.toSet()));
    String program = ChaosReplica.class.getName();
    ChaosReport report =
        new Chaos(
                options,
                ChaosSetup.PLAIN,
                replicas,
                program,
                List.of(steps).iterator(),
                System.out::println)
            .run();
    assertThat(report.problem()).as("in %s", folder).isEmpty();
    assertThat(report.faults().values().stream().mapToInt(n -> n).sum()).isEqualTo(steps.length);
    assertThat(report.undecided()).isZero();
  }
}
