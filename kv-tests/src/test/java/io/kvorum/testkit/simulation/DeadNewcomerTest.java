// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.SimulatedStart;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import io.kvorum.testkit.simulation.kernel.SimulationJvm;
import io.kvorum.testkit.simulation.world.Endpoint;
import io.kvorum.testkit.simulation.world.Ledger;
import io.kvorum.testkit.simulation.world.SimHost;
import io.kvorum.testkit.simulation.world.SimNetwork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The addition of a voter is broken off, because the newcomer or the leader falls silent. */
@Tag("slow")
final class DeadNewcomerTest {

  /* Raft takes one change at a time, and waits a minute for a new voter that is silent. */
  @Test
  void theNextChangeTakesItsPlace() {
    SimulationJvm.Run run = SimulationJvm.of(Simulated.class).run(1, 2);
    assertThat(run.hasPassed()).as(run.output()).isTrue();
  }

  @Test
  void aNewcomerThatHasCaughtUpOutlivesItsLeader() {
    SimulationJvm.Run run = SimulationJvm.of(LostLeader.class).run(1, 2);
    assertThat(run.hasPassed()).as(run.output()).isTrue();
  }

  static final class LostLeader {
    static void run(Kernel kernel) {
      new Simulated().loseLeader();
    }
  }

  static final class Simulated {
    private static final String GROUP = "n1=192.0.2.1:7000,n2=192.0.2.2:7000,n3=192.0.2.3:7000";

    private final Kernel kernel = Kernel.current();
    private final SimNetwork network = new SimNetwork(kernel);
    private final Ledger ledger = new Ledger();
    private final List<CompletableFuture<KvNode>> nodes = new ArrayList<>();

    static void run(Kernel kernel) {
      new Simulated().check();
    }

    private List<RaftGroup> found() {
      List<RaftGroup> founders = new ArrayList<>();
      for (int i = 1; i <= 3; i++) {
        founders.add(SimulatedStart.raft(start(i, node -> node.group(GROUP)).join()));
      }
      await(1_000, () -> founders.stream().anyMatch(RaftGroup::isReadyLeader));
      kernel.sleep(SECONDS.toNanos(5));
      return founders;
    }

    private void loseLeader() {
      List<RaftGroup> founders = found();
      RaftGroup leader = founders.stream().filter(RaftGroup::isReadyLeader).findAny().orElseThrow();
      KvNode asked = nodes.get(founders.indexOf(leader)).join();
      KvNode newcomer = start(4, node -> node.group(GROUP + ",n4=192.0.2.4:7000")).join();
      SimProcess process = kernel.process(asked.id());
      RaftGroup.Configuration from = leader.configuration();
      SortedMap<String, String> to = new TreeMap<>(from.voters());
      to.put("n4", "192.0.2.4:7000");

      leader.heldBack().put("n4", "it fetches large values");
      process.execute(() -> {
        var _ = leader.change(from, to, from.learners());
      });
      kernel.sleep(SECONDS.toNanos(8));
      assertThat(newcomer.appliedPosition().index()).isPositive();
      assertThat(leader.voters().current()).doesNotContain("n4");
      process.pause();
      kernel.sleep(SECONDS.toNanos(20));
      process.resume();

      assertThat(newcomer.failure()).isEmpty();
      leader.heldBack().clear();
      Supplier<Boolean> addition =
          () -> {
            asked.addMember("n4", "192.0.2.4:7000", Duration.ofSeconds(20));
            return true;
          };
      boolean _ = process.spawn("test", addition::get).join();
      await(100_000, () -> newcomer.ready().isYes());
      closeAll();
    }

    private void check() {
      List<RaftGroup> founders = found();
      var dead = start(4, node -> node.seeds("192.0.2.1:7000"));
      await(50, () -> founders.stream().anyMatch(raft -> raft.progress("n4").isPresent()));
      kernel.process("n4").pause();
      var next = start(5, node -> node.seeds("192.0.2.1:7000"));
      await(10_000, () -> founders.get(0).voters().current().contains("n5"));
      assertThat(founders.get(0).voters().current()).doesNotContain("n4");

      kernel.process("n4").resume();
      CompletableFuture.allOf(dead, next).join();
      closeAll();
    }

    private void closeAll() {
      for (CompletableFuture<KvNode> started : nodes) {
        KvNode node = started.join();
        var _ = kernel.process(node.id()).spawn("test", () -> close(node)).join();
      }
    }

    private static boolean close(KvNode node) {
      node.close();
      return true;
    }

    private CompletableFuture<KvNode> start(int number, UnaryOperator<KvNode.Builder> settings) {
      String id = "n" + number;
      SimProcess process = kernel.process(id);
      SimHost host = new SimHost(new Endpoint(id, process), network, ledger);
      KvNode.Builder builder =
          SimulatedStart.node(process.scheduler(id), host)
              .dataDir(kernel.folder().resolve(id))
              .peer(id, "192.0.2." + number + ":7000")
              .requestTimeout(Duration.ofMinutes(2))
              .founding(true)
              .insecureTransport();
      CompletableFuture<KvNode> node = process.spawn("test", settings.apply(builder)::start);
      nodes.add(node);
      return node;
    }

    /* For half of Raft's minute, in simulated time. */
    private void await(long pollMicros, BooleanSupplier condition) {
      long end = kernel.nanos() + SECONDS.toNanos(30);
      while (!condition.getAsBoolean()) {
        assertThat(kernel.nanos()).isLessThan(end);
        kernel.sleep(MICROSECONDS.toNanos(pollMicros));
      }
    }
  }
}
