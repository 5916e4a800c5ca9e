// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.testkit.Seeds;
import io.kvorum.testkit.process.Hosts;
import io.kvorum.testkit.process.NamespaceHosts;
import io.kvorum.testkit.process.ProcessCluster;
import io.kvorum.testkit.process.RelayedHosts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Histories of several groups as one store, while nodes that lead some of them are killed, paused
 * and cut off, and keys move from group to group.
 */
@Timeout(1800)
@Tag("slow")
class FaultyGroupsTest {

  private static final int EFFORT = Integer.getInteger("kvorum.effort", 1);
  private static final List<Fault> KINDS = List.of(Fault.PAUSE, Fault.ISOLATE, Fault.KILL);
  private static final int MAX_MILLIS = 2_500;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path folder;

  private interface Faults {
    void happen(ProcessCluster cluster, GroupsRound round) throws IOException, InterruptedException;
  }

  /** What was sent to a node that is cut off arrives later. */
  @Test
  void historiesUnderFaultsAreThoseOfOneStore() throws Exception {
    long seed = seed();
    Random random = new Random(seed);
    RelayedHosts hosts = RelayedHosts.create(folder.resolve("hosts"), 3);
    judge(
        seed,
        GroupsReplica.class,
        hosts,
        (cluster, round) -> {
          FaultMaker maker =
              new FaultMaker(cluster, hosts, null, new Operator(cluster, hosts, ChaosSetup.PLAIN));
          for (int i = 0; i < EFFORT * KINDS.size(); i++) {
            round.work();
            Fault kind = KINDS.get(i % KINDS.size());
            String victim = round.leader();
            System.out.println(victim + " " + kind);
            maker.make(new Step(kind, 0, random.nextInt(MAX_MILLIS), false, false), victim);
          }
          round.awaitMerge();
        });
  }

  /** What was sent to a node that is cut off is lost. */
  @Test
  void historiesUnderPartitionsAreThoseOfOneStore() throws Exception {
    Optional<String> reason = NamespaceHosts.unavailable();
    reason.ifPresent(why -> System.out.println("partitions are not tested: " + why));
    assumeTrue(reason.isEmpty(), reason.orElse(""));
    long seed = seed();
    Random random = new Random(seed);
    NamespaceHosts hosts = NamespaceHosts.create(3);
    judge(
        seed,
        GroupsReplica.class,
        hosts,
        (cluster, round) -> {
          for (int kind = 0; kind < 5 * EFFORT; kind++) {
            round.work();
            String somebody = cluster.ids().get(random.nextInt(3));
            PartitionedGroupTest.cut(hosts, cluster, kind, round.leader(), somebody);
            hosts.heal();
          }
          round.awaitMerge();
        });
  }

  /** The control: writes that are checked against old routes. */
  @Test
  void aGroupThatKeepsMovedKeysIsFound() {
    long seed = seed();

    assertThatThrownBy(
            () -> {
              // A write must meet a move, which not every round brings about.
              for (int i = 0; i < 10; i++) {
                judge(
                    seed + i,
                    GroupsThatKeepMovedKeys.class,
                    Hosts.loopback(3),
                    (cluster, round) -> round.work());
              }
            })
        .isInstanceOf(AssertionError.class)
        .message()
        .containsAnyOf("the accounts hold", "no order", "has lost", "two pasts");
  }

  private void judge(long seed, Class<?> program, Hosts hosts, Faults faults)
      throws IOException, InterruptedException {
    Path own = folder.resolve("nodes" + seed);
    try (ProcessCluster cluster =
            ProcessCluster.start(own, hosts, 3, program.getName(), Chaos.SETTINGS);
        GroupsRound round = new GroupsRound(cluster, seed)) {
      round.begin();
      faults.happen(cluster, round);
      round.end();
      Chaos.close(cluster);
    }
  }

  private static long seed() {
    return Seeds.of(FaultyGroupsTest.class);
  }
}
