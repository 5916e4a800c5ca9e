// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Processes with one configuration start and end as the {@link Pods} of a StatefulSet do, under the
 * recorded load of a {@link Round}. All other nodes must write while a pod is away. The full size
 * runs from an effort of 2 on.
 */
@Timeout(3600)
@Tag("slow")
class StatefulSetTest {

  private static final boolean FULL = Integer.getInteger("kvorum.effort", 1) > 1;
  private static final int LEADER = -1;
  private static final int CALLS_PER_SECOND = 20;

  /* Processes that start side by side on few cores starve the elections of the usual timeout. */
  private static final long ELECTION_MILLIS = FULL ? 4_000 : 2_400;
  private static final List<String> SETTINGS =
      List.of("election=" + ELECTION_MILLIS / 2 + "-" + ELECTION_MILLIS);

  /* The followers miss their leader, one vote is split, and the callers find the new leader. */
  private static final long FAIL_OVER_MILLIS = 3 * ELECTION_MILLIS;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path folder;

  /** With the settings of samples/kubernetes: TLS, and the first three pods as the seeds. */
  @Test
  void podsComeAndGoWithoutACommand() {
    assumeTrue(Certificates.canBeMade(), "TLS needs openssl");
    List<Step> steps = new ArrayList<>(List.of(hasty(Fault.SCALE, 0)));
    if (FULL) {
      // A rolling restart, each volume in turn, and ten pods again on the volumes that were kept.
      steps.addAll(
          List.of(orderly(Fault.NEW_POD, 2), hasty(Fault.NEW_POD, 1), orderly(Fault.NEW_POD, 0)));
      steps.addAll(
          List.of(
              hasty(Fault.NEW_VOLUME, 0), hasty(Fault.NEW_VOLUME, 1), hasty(Fault.NEW_VOLUME, 2)));
      steps.add(orderly(Fault.SCALE, 0));
    } else {
      steps.addAll(List.of(orderly(Fault.NEW_POD, LEADER), hasty(Fault.NEW_VOLUME, 0)));
    }
    ChaosSetup.Placed size = new ChaosSetup.Placed(FULL ? 10 : 4, 2, SETTINGS);
    check(ChaosSetup.PLAIN.withPlacement(size).withSeedList(true).withTls(true), 3, steps);
  }

  /**
   * The seeds are one name, as they must be when no host stays. In the full size one node after the
   * other keeps backups of all groups, which are restored and compared with the history at the end.
   */
  @Test
  @Tag("nightly")
  void aLostNodeIsRepairedAndHostsAreDrained() {
    int nodes = FULL ? 6 : 4;
    ChaosSetup.Placed size = new ChaosSetup.Placed(nodes, FULL ? 8 : 2, SETTINGS);
    check(
        ChaosSetup.PLAIN.withPlacement(size).withSharded(true).withBackups(FULL),
        nodes,
        List.of(hasty(Fault.REPLACE, 0), orderly(FULL ? Fault.NEW_HOSTS : Fault.REMOVE, 0)));
  }

  /* SIGKILL comes 20 ms after SIGTERM. */
  private static Step hasty(Fault fault, int victim) {
    return new Step(fault, victim, 200, false, false);
  }

  private static Step orderly(Fault fault, int victim) {
    return new Step(fault, victim, 200, false, true);
  }

  private void check(ChaosSetup setup, int nodes, List<Step> steps) {
    ChaosOptions options =
        new ChaosOptions(
            folder,
            Duration.ofHours(1),
            1,
            CALLS_PER_SECOND,
            steps.stream().map(Step::fault).collect(Collectors.toSet()));
    String program = ChaosReplica.class.getName();

    Chaos chaos = new Chaos(options, setup, nodes, program, steps.iterator(), StatefulSetTest::log);

    ChaosReport report = chaos.run();

    report.lines().forEach(System.out::println);
    assertThat(report.problem()).as("in %s", folder).isEmpty();
    assertThat(report.faults().values().stream().mapToInt(n -> n).sum()).isEqualTo(steps.size());
    assertThat(report.undecided()).isZero();
    log(chaos.largeValues() + " large values, " + chaos.guardedWrites() + " guarded writes");
    if (FULL) { // these depend on the speed of the machine
      assertThat(chaos.largeValues()).as("large values").isPositive();
      assertThat(chaos.guardedWrites()).as("guarded writes").isPositive();
      Map<Fault, Long> pauses = chaos.pauseMillis();
      if (Runtime.getRuntime().availableProcessors() < setup.placed().mostNodes()) {
        pauses.remove(Fault.SCALE); // seven JVMs that start take the processors of the voters
      }
      assertThat(pauses)
          .allSatisfy((fault, millis) -> assertThat(millis).isLessThan(FAIL_OVER_MILLIS));
    }
  }

  /* With the time as the logs of the pods have it. */
  private static void log(String line) {
    System.out.println(LocalTime.now(ZoneId.systemDefault()) + " " + line);
  }
}
