// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.testkit.Seeds;
import io.kvorum.testkit.history.HistoryChecker;
import io.kvorum.testkit.history.Verdict;
import io.kvorum.testkit.process.NamespaceHosts;
import io.kvorum.testkit.process.ProcessCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Histories while what the replicas send each other is lost, in one direction or both: {@link
 * FaultyGroupTest} holds it back.
 */
@Timeout(900)
@Tag("slow")
class PartitionedGroupTest {

  private static final int FAULTS = 5 * Integer.getInteger("kvorum.effort", 1);
  private static final long SEED = Seeds.of(PartitionedGroupTest.class);
  private static final int SEEDS_OF_THE_CONTROL = 5;
  private static final int CALLS_PER_SECOND = 300;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path folder;

  @BeforeAll
  static void hostsCanBeMade() {
    Optional<String> reason = NamespaceHosts.unavailable();
    reason.ifPresent(why -> System.out.println("partitions are not tested: " + why));
    assumeTrue(reason.isEmpty(), reason.orElse(""));
  }

  @Test
  void historiesUnderPartitionsAreThoseOfOneStore() throws Exception {
    assertThat(judge(ChaosReplica.class, ChaosSetup.PLAIN, SEED))
        .as("seed %s", SEED)
        .isInstanceOf(Verdict.Valid.class);
  }

  @Test
  void soAreThoseWithLocalReads() throws Exception {
    assertThat(judge(ChaosReplica.class, ChaosSetup.PLAIN.withLocalReads(), SEED))
        .as("seed %s", SEED)
        .isInstanceOf(Verdict.Valid.class);
  }

  @Test
  void aHolderThatIgnoresTheEndOfItsLeaseIsFound() throws Exception {
    Verdict verdict = null;
    for (int i = 0; i < SEEDS_OF_THE_CONTROL && !(verdict instanceof Verdict.Violation); i++) {
      try {
        verdict =
            judge(ReplicaThatKeepsItsLease.class, ChaosSetup.PLAIN.withLocalReads(), SEED + i);
      } catch (AssertionError noticed) {
        // A stale read of the guarded counter ends the round, and is in no history.
        assertThat(noticed).hasMessageContaining("counter must rise with the fencing token");
      }
    }
    assertThat(verdict).isInstanceOf(Verdict.Violation.class);
  }

  private Verdict judge(Class<?> program, ChaosSetup setup, long seed) throws Exception {
    Random random = new Random(seed);
    NamespaceHosts hosts = NamespaceHosts.create(3);
    try (ProcessCluster cluster =
        ProcessCluster.start(
            folder.resolve("seed-" + seed), hosts, 3, program.getName(), setup.settings())) {
      cluster.awaitEveryLog();
      Transfers.open(cluster.kv(cluster.awaitLeader(), TIMEOUT));
      try (Round round = new Round(cluster, 1, seed, CALLS_PER_SECOND, new Pauses(), false)) {
        round.begin();
        if (setup.hasLocalReads()) {
          round.addLeaseReader();
          outlastLeases(hosts, cluster);
        }
        for (int i = 0; i < FAULTS; i++) {
          calm();
          cut(hosts, cluster, i, cluster.awaitLeader(), cluster.ids().get(random.nextInt(3)));
          hosts.heal();
        }
        return verdictOf(round);
      }
    }
  }

  /**
   * Cuts the network between some replicas for a moment.
   *
   * @param kind each of five in a row is another one
   * @param leader of a group
   */
  static void cut(
      NamespaceHosts hosts, ProcessCluster cluster, int kind, String leader, String somebody)
      throws InterruptedException {
    switch (kind % 5) {
      case 0 -> {
        hosts.isolate(leader);
        var _ = cluster.awaitLeaderAmong(cluster.others(leader));
      }
      case 1 -> hosts.isolate(somebody);
      case 2 -> {
        // Its heartbeats are lost, it hears the others well.
        cluster.others(leader).forEach(other -> hosts.cut(leader, other));
        var _ = cluster.awaitLeaderAmong(cluster.others(leader));
      }
      case 3 -> // It hears nobody, they go on hearing it.
          cluster.others(leader).forEach(other -> hosts.cut(other, leader));
      default -> {
        // Only between the leader and one of the others.
        hosts.cut(leader, cluster.others(leader).get(kind % 2));
        hosts.cut(cluster.others(leader).get(kind % 2), leader);
      }
    }
    calm();
  }

  /* A client may notice a stale read by itself. The checker's verdict is preferred then. */
  private static Verdict verdictOf(Round round) throws InterruptedException {
    try {
      return HistoryChecker.check(round.end());
    } catch (AssertionError noticed) {
      if (HistoryChecker.check(round.soFar()) instanceof Verdict.Violation violation) {
        return violation;
      }
      throw noticed;
    }
  }

  /* Each follower is cut off until the others have written again. */
  private static void outlastLeases(NamespaceHosts hosts, ProcessCluster cluster)
      throws InterruptedException {
    for (String follower : cluster.others(cluster.awaitLeader())) {
      TimeUnit.SECONDS.sleep(4);
      hosts.isolate(follower);
      TimeUnit.SECONDS.sleep(4);
      hosts.heal();
    }
  }

  private static void calm() throws InterruptedException {
    TimeUnit.MILLISECONDS.sleep(700);
  }
}
