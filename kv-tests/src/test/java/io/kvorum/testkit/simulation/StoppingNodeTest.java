// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static io.kvorum.testkit.simulation.Load.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.SyncMode;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import io.kvorum.testkit.simulation.kernel.SimulationJvm;
import io.kvorum.testkit.simulation.world.SimHost;
import io.kvorum.testkit.simulation.world.SimNetwork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node of a sharded store that is closed, or whose disk fails. */
@Tag("slow")
final class StoppingNodeTest {

  private static final byte[] KEY = {'k'};
  private static final String ENDLESS = "a read has outlived its node";

  @Test
  void aReadOfAFailedGroupThatBeginsDuringTheCloseEnds() {
    SimulationJvm.Run run = SimulationJvm.of(ReadsDuringClose.class).run(1, 2);
    assertThat(run.hasPassed()).as(run.output()).isTrue();
  }

  @Test
  void withoutItsFixThatReadWaitsForEver() {
    SimulationJvm.Run run =
        SimulationJvm.of(ReadsDuringClose.class).plant("targeted/FarGroupOutlivesNode").run(1, 2);
    assertThat(run.output()).contains(ENDLESS);
  }

  @Test
  void aNodeThatCannotSaveItsRoutesStopsAndSaysSo() {
    SimulationJvm.Run run = SimulationJvm.of(RoutesOnBadDisk.class).run(1, 1);
    assertThat(run.hasPassed()).as(run.output()).isTrue();
  }

  /** Its keys are in an additional group. */
  static Deployment sharded(Kernel kernel, Limits limits) {
    Deployment cluster =
        new Deployment(
            new Shape(3, 0, 1, 0, 0, SyncMode.SYNC, 1_000, Duration.ofSeconds(30)),
            limits,
            new SimNetwork(kernel));
    Operator operator = new Operator(cluster);
    operator.setUp();
    cluster.awaitHealthy(Duration.ofMinutes(2));
    operator.configure();
    cluster.insist(
        "moving the keys",
        node -> {
          node.groups().route(Routes.all(KvGroups.FIRST));
          node.groups().move(KeyRange.all(), "g1", Duration.ofSeconds(10));
          return node.kv().put(KEY, KEY);
        });
    return cluster;
  }

  static final class ReadsDuringClose {
    static void run(Kernel kernel) {
      Deployment cluster = sharded(kernel, Limits.DEFAULTS);
      Machine closing = cluster.any();
      SimProcess process = Objects.requireNonNull(closing.life()).process;
      ReplicatedKv kv = Objects.requireNonNull(closing.node()).kv();
      List<CompletableFuture<?>> reads = new ArrayList<>();
      kernel.countCalls("sharding is closed", "RouteCopy.close");
      kernel.onCount(
          "sharding is closed",
          () -> {
            if (SimProcess.current().equals(process)) {
              reads.add(CompletableFuture.completedFuture(KEY).thenCompose(kv::getAsync));
              for (Machine other : cluster.machines) {
                var _ = cluster.network.cut(other.name, closing.name);
              }
            }
          });

      Runnable mend = closing.disk.fail(); // so that the node asks others about the group
      var _ = closing.call(node -> node.kv().put(KEY, KEY)).exceptionally(e -> null);
      kernel.sleep(SECOND / 10);
      mend.run();
      var _ = closing.stop().join();
      kernel.sleep(20 * SECOND);

      assertThat(reads).isNotEmpty();
      assertThat(reads).as(ENDLESS).allMatch(CompletableFuture::isDone);
      cluster.close();
    }
  }

  static final class RoutesOnBadDisk {
    static void run(Kernel kernel) {
      Deployment cluster = sharded(kernel, Limits.DEFAULTS);
      Machine failing = cluster.machines.get(0);
      KvNode node = Objects.requireNonNull(failing.node());
      failing.disk.failSites(site -> site == SimHost.siteOf("applyMutations"));

      cluster.insist(
          "a split",
          any -> {
            any.groups().split(KEY);
            return true;
          });
      kernel.sleep(SECOND);

      assertThat(node.failure().orElseThrow()).hasMessageContaining("cannot save the routes");
      cluster.close();
    }
  }
}
