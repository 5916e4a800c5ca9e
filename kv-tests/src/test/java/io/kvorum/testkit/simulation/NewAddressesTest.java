// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static io.kvorum.testkit.simulation.Load.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.SyncMode;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimulationJvm;
import io.kvorum.testkit.simulation.world.SimNetwork;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Nodes that restart at other addresses while the rest keep running. */
@Tag("slow")
final class NewAddressesTest {

  private static final byte[] KEY = {'k'};
  private static final String LOST = "the learner has not found the voters";
  private static final String COUNTED_TWICE = "two of five voters have committed";

  @Test
  void aLearnerFindsVotersThatHaveAllMoved() {
    SimulationJvm.Run run = SimulationJvm.of(VotersMove.class).run(1, 4);
    assertThat(run.hasPassed()).as(run.output()).isTrue();
  }

  @Test
  void withoutTheLeadersGreetingItDoesNot() {
    SimulationJvm.Run run =
        SimulationJvm.of(VotersMove.class).plant("targeted/LeaderGreetsNoLearner").run(1, 4);
    assertThat(run.output()).contains(LOST);
  }

  @Test
  void aNodeAtTheAddressOfAnotherCountsOnce() {
    SimulationJvm.Run run = SimulationJvm.of(AddressIsTakenOver.class).run(1, 4);
    assertThat(run.hasPassed()).as(run.output()).isTrue();
  }

  @Test
  void withoutTheCheckOfTheRecipientItCountsTwice() {
    SimulationJvm.Run run =
        SimulationJvm.of(AddressIsTakenOver.class).plant("NodeAnswersUnderTwoNames").run(1, 4);
    assertThat(run.output()).contains(COUNTED_TWICE);
  }

  private static Deployment ofVoters(Kernel kernel, int count) {
    Deployment cluster =
        new Deployment(
            new Shape(count, count, 0, 0, 0, SyncMode.SYNC, 1_000, Duration.ofSeconds(30)),
            new SimNetwork(kernel));
    new Operator(cluster).setUp();
    cluster.awaitHealthy(Duration.ofMinutes(2));
    return cluster;
  }

  static final class AddressIsTakenOver {
    static void run(Kernel kernel) {
      Deployment cluster = ofVoters(kernel, 5);
      Machine staying = cluster.machines.get(0);
      Machine moving = cluster.machines.get(1);
      cluster.machines.stream()
          .skip(1)
          .map(Machine::stop)
          .toList()
          .forEach(CompletableFuture::join);
      moving.address = cluster.machines.get(2).address;
      moving.start();
      kernel.sleep(15 * SECOND);

      CompletableFuture<?> write = staying.call(node -> node.kv().put(KEY, KEY));
      assertThat(write.handle((commit, error) -> error).join())
          .as(COUNTED_TWICE)
          .hasMessageContaining("no majority");
      cluster.close();
    }
  }

  /** The voters are also the seeds, so the learner knows none of the new addresses. */
  static final class VotersMove {
    static void run(Kernel kernel) {
      Deployment cluster = ofVoters(kernel, 3);
      List<Machine> voters = List.copyOf(cluster.machines);
      Machine learner = cluster.add();
      learner.start();
      cluster.awaitHealthy(Duration.ofMinutes(2));

      boolean isCutOff = kernel.random().nextBoolean(); // so that it misses the first greetings
      List<Runnable> mends =
          voters.stream()
              .filter(voter -> isCutOff)
              .map(voter -> cluster.network.cut(voter.name, learner.name))
              .toList();
      voters.stream().map(Machine::stop).toList().forEach(CompletableFuture::join);
      voters.forEach(voter -> voter.address = cluster.newAddress());
      voters.forEach(Machine::start);
      kernel.sleep(10 * SECOND);
      mends.forEach(Runnable::run);
      kernel.sleep(15 * SECOND);

      CompletableFuture<?> write = learner.call(node -> node.kv().put(KEY, KEY));
      assertThat(write.handle((commit, error) -> error).join()).as(LOST).isNull();
      cluster.awaitHealthy(Duration.ofMinutes(1));
      cluster.close();
    }
  }
}
