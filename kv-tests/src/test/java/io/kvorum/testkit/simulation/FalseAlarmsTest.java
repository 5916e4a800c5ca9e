// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.SyncMode;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.SimulatedStart;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimulationJvm;
import io.kvorum.testkit.simulation.world.SimNetwork;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The guards leave a sound node alone, and readiness tells whether calls work. */
@Tag("slow")
final class FalseAlarmsTest {

  private static final int SEEDS = 25;
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final byte[] KEY = {'k'};

  @Test
  @Tag("gate")
  void aSampleOfHarmlessSeedsPasses() {
    assertPasses(Harmless.class, 2);
  }

  @Test
  void harmlessTroubleStopsNoNodeAndLeavesAMajorityReady() {
    assertPasses(Harmless.class, SEEDS * Integer.getInteger("kvorum.effort", 1));
  }

  @Tag("nightly")
  @ParameterizedTest
  @CsvSource({"ListenerStopsNode," + Harmless.STOPPED, "LongWriteIsAStall," + Harmless.NOT_READY})
  void everyHarmlessSeedFindsAPlantedFalseAlarm(String plant, String failure) {
    SimulationJvm.Run run =
        SimulationJvm.of(Harmless.class)
            .plant("targeted/" + plant)
            .option("-Dkvorum.simulation.failures=" + SEEDS)
            .run(1, SEEDS);
    assertThat(run.output()).contains(failure);
    assertThat(run.output().lines().filter(line -> line.matches("seed \\d+.*FAILED.*")))
        .hasSize(SEEDS);
  }

  @ParameterizedTest
  @ValueSource(
      classes = {CannotCallLeader.class, SelfTestWithoutLeader.class, SelfTestOfOnlyCopy.class})
  void scenarioPasses(Class<?> scenario) {
    assertPasses(scenario, 2);
  }

  private static void assertPasses(Class<?> scenario, int seeds) {
    SimulationJvm.Run run = SimulationJvm.of(scenario).run(1, seeds);
    assertThat(run.hasPassed()).as(run.output()).isTrue();
  }

  /** Three voters, led by the first. */
  private static Deployment three(Kernel kernel) {
    Deployment cluster =
        new Deployment(
            new Shape(3, 0, 0, 0, 0, SyncMode.SYNC, 1_000, PATIENCE), new SimNetwork(kernel));
    new Operator(cluster).setUp();
    cluster.awaitHealthy(PATIENCE);
    cluster.insist(
        "a transfer",
        node -> {
          node.transferLeadership(cluster.machines.get(0).id, PATIENCE);
          return node.kv().put(KEY, KEY);
        });
    cluster.awaitHealthy(PATIENCE);
    return cluster;
  }

  private static void assertSurvivesShortage(Kernel kernel, Machine machine) {
    kernel.sleep(SECONDS.toNanos(5));
    KvNode node = machine.call(started -> started).join();
    SimulatedStart.exhaustHeap(node);
    kernel.sleep(SECONDS.toNanos(60));
    assertThat(node.failure()).isEmpty();
    assertThat(machine.call(KvNode::ready).join().isYes()).isFalse();
  }

  static final class CannotCallLeader {
    static void run(Kernel kernel) {
      Deployment cluster = three(kernel);
      Machine leader = cluster.machines.get(0);
      Machine follower = cluster.machines.get(2);
      for (int i = 0; i < 10; i++) { // a connection that can be replaced is no broken link
        cluster.network.reset(follower.name);
        kernel.sleep(SECONDS.toNanos(1));
        assertThat(follower.call(KvNode::ready).join().isYes()).isTrue();
      }

      Runnable mend = cluster.network.blockOutgoing(follower.name);
      kernel.sleep(SECONDS.toNanos(6)); // without a call

      String link = "cannot reach its leader kv-0 at " + leader.address + " (connection refused)";
      assertThat(follower.call(KvNode::ready).join().reason()).contains(link);
      assertThat(leader.call(node -> node.cluster().diagnose().problems()).join())
          .singleElement()
          .asString()
          .startsWith("kv-2 " + link);
      assertSurvivesShortage(kernel, follower);
      mend.run();
      kernel.sleep(SECONDS.toNanos(2));
      assertThat(follower.call(KvNode::ready).join().isYes()).isTrue();
      assertThat(leader.call(node -> node.cluster().diagnose().problems()).join()).isEmpty();
      cluster.close();
    }
  }

  static final class SelfTestWithoutLeader {
    static void run(Kernel kernel) {
      Deployment cluster = three(kernel);
      List<Runnable> mends =
          List.of(cluster.network.cut("kv-0", "kv-2"), cluster.network.cut("kv-2", "kv-0"));

      assertSurvivesShortage(kernel, cluster.machines.get(2));

      mends.forEach(Runnable::run);
      cluster.awaitHealthy(PATIENCE);
      cluster.close();
    }
  }

  /** The second node answers, but it has lost its disk and may not vote. */
  static final class SelfTestOfOnlyCopy {
    static void run(Kernel kernel) {
      Deployment cluster = three(kernel);
      Machine emptied = cluster.machines.get(1);
      Machine away = cluster.machines.get(2);
      away.crash(false);
      emptied.crash(false);
      kernel.sleep(SECONDS.toNanos(5));
      emptied.replaceDisk(null);
      emptied.start();

      assertSurvivesShortage(kernel, cluster.machines.get(0));

      away.start();
      cluster.awaitHealthy(PATIENCE);
      assertThat(emptied.call(node -> node.kv().get(KEY)).join()).isEqualTo(KEY);
      cluster.close();
    }
  }
}
