// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Counter;
import io.kvorum.api.KvException;
import io.kvorum.api.SyncMode;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimulationJvm;
import io.kvorum.testkit.simulation.world.SimNetwork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A leader is cut off, and reads a counter while its successor increments it. The two overlap only
 * briefly, and only some seeds of {@link Scenario} hit that moment.
 */
@Tag("slow")
final class DeposedLeaderTest {

  private static final int SEEDS = 3;
  private static final String STALE = "a linearizable read is stale";

  @Test
  @Tag("gate")
  void noReadIsStale() {
    SimulationJvm.Run run = SimulationJvm.of(Overlap.class).run(1, SEEDS);
    assertThat(run.hasPassed()).as(run.output()).isTrue();
  }

  @Test
  void theSameSeedsCatchALeaderThatAsksNoQuorum() {
    SimulationJvm.Run run =
        SimulationJvm.of(Overlap.class).plant("LeaderReadsUnconfirmed").run(1, SEEDS);
    assertThat(run.output()).contains(STALE);
  }

  static final class Overlap {
    private final Kernel kernel = Kernel.current();
    private final Deployment cluster =
        new Deployment(
            new Shape(3, 0, 0, 0, 0, SyncMode.SYNC, 1_000, Duration.ofSeconds(30)),
            new SimNetwork(kernel));
    private long acknowledged;

    static void run(Kernel kernel) {
      new Overlap().check();
    }

    private void check() {
      new Operator(cluster).setUp();
      cluster.awaitHealthy(Duration.ofMinutes(2));
      for (int round = 0; round < 4; round++) {
        isolateLeader();
        cluster.awaitHealthy(Duration.ofMinutes(2));
      }
      cluster.close();
    }

    private void isolateLeader() {
      Machine leader =
          cluster.machines.stream()
              .filter(machine -> machine.life().host.leadsAGroup())
              .findFirst()
              .orElseThrow();
      List<Runnable> repairs = new ArrayList<>();
      List<CompletableFuture<Boolean>> callers = new ArrayList<>();
      for (Machine machine : cluster.machines) {
        boolean isLeader = machine.equals(leader);
        if (!isLeader) {
          repairs.add(cluster.network.cut(machine.name, leader.name));
          repairs.add(cluster.network.cut(leader.name, machine.name));
        }
        callers.add(machine.call(node -> call(node, isLeader)));
      }
      callers.forEach(CompletableFuture::join);
      repairs.forEach(Runnable::run);
    }

    private boolean call(KvNode node, boolean reads) {
      Counter counter = node.kv().withTimeout(Duration.ofMillis(50)).counter("c");
      long end = kernel.nanos() + MILLISECONDS.toNanos(1_800);
      while (kernel.nanos() < end) {
        try {
          if (reads) {
            long before = acknowledged;
            assertThat(counter.get()).as(STALE).isGreaterThanOrEqualTo(before);
          } else {
            long value = counter.increment();
            acknowledged = Math.max(acknowledged, value);
          }
        } catch (KvException e) {
          kernel.count("calls without a quorum");
        }
        kernel.sleep(MILLISECONDS.toNanos(30));
      }
      return true;
    }
  }
}
