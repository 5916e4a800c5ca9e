// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.SimulatedStart;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import io.kvorum.testkit.simulation.kernel.SimulationJvm;
import io.kvorum.testkit.simulation.world.Endpoint;
import io.kvorum.testkit.simulation.world.Ledger;
import io.kvorum.testkit.simulation.world.SimHost;
import io.kvorum.testkit.simulation.world.SimNetwork;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class RaftGroupContractTest {

  @Test
  @Tag("gate")
  void ratisKeepsIt(@TempDir Path dir) {
    List<Integer> ports = FreePorts.choose(5);
    new RaftGroupContract() {
      @Override
      KvNode.Builder builder(String id) {
        return KvNode.builder().dataDir(dir.resolve(id));
      }

      @Override
      String address(String id) {
        return "127.0.0.1:" + ports.get(id.charAt(1) - '1');
      }

      @Override
      <T> T in(String id, Supplier<T> call) {
        return call.get();
      }
    }.check();
  }

  @Test
  void theSimulatedRaftKeepsIt() {
    SimulationJvm.Run run = SimulationJvm.of(OnSimulatedRaft.class).run(1, 3);
    assertThat(run.hasPassed()).as(run.output()).isTrue();
  }

  static final class OnSimulatedRaft extends RaftGroupContract {
    private final Kernel kernel = Kernel.current();
    private final SimNetwork network = new SimNetwork(kernel);
    private final Ledger ledger = new Ledger();

    static void run(Kernel kernel) {
      new OnSimulatedRaft().check();
    }

    @Override
    KvNode.Builder builder(String id) {
      SimProcess process = kernel.process(id);
      return SimulatedStart.node(
              process.scheduler(id), new SimHost(new Endpoint(id, process), network, ledger))
          .dataDir(kernel.folder().resolve(id));
    }

    @Override
    String address(String id) {
      return "192.0.2." + id.charAt(1) + ":7000";
    }

    @Override
    <T> T in(String id, Supplier<T> call) {
      return kernel.process(id).spawn("test", call::get).join();
    }
  }
}
