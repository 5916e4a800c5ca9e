// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.Recovery;
import io.kvorum.raft.SimulatedStart;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import io.kvorum.testkit.simulation.world.Endpoint;
import io.kvorum.testkit.simulation.world.Ledger;
import io.kvorum.testkit.simulation.world.SimHost;
import io.kvorum.testkit.simulation.world.SimNetwork;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The surroundings of a {@link Simulated} test. The agent has the testkit call {@code
 * TestWorld.builderOfKvNode} in place of {@code KvNode.builder}, and likewise for each method with
 * such a name. All nodes share one process, as they share one JVM in a real run.
 */
public final class TestWorld {

  private static final int FIRST_PORT = 20_000;

  private static @Nullable SimNetwork network;
  private static int numbers;

  private TestWorld() {}

  static void begin(Kernel kernel) {
    network = new SimNetwork(kernel);
    numbers = 0;
  }

  /** Whether the calling test runs on simulated time, so that it may assert durations. */
  public static boolean isSimulated() {
    return network != null;
  }

  /** See {@link SimNetwork#requestBytes}. */
  public static long requestBytes() {
    return Objects.requireNonNull(network).requestBytes();
  }

  static int nextNumber() {
    return ++numbers;
  }

  /** In place of {@link KvNode#builder}. */
  public static KvNode.Builder builderOfKvNode() {
    return SimulatedStart.node(scheduler(), host());
  }

  /** In place of {@link KvNode#open}. */
  public static KvNode openOfKvNode(Path dir) {
    return builderOfKvNode().dataDir(dir).start();
  }

  /** In place of {@link KvorumClient#builder}. */
  public static KvorumClient.Builder builderOfKvorumClient() {
    return SimulatedStart.client(scheduler(), Objects.requireNonNull(network).of(endpoint()));
  }

  /** In place of {@link Recovery#open(Path)}. */
  public static Recovery openOfRecovery(Path dir) {
    return SimulatedStart.recovery(dir, scheduler(), host());
  }

  /** In place of {@link Recovery#open(Path, String)}. */
  public static Recovery openOfRecovery(Path dir, String group) {
    return SimulatedStart.recovery(dir, group, scheduler(), host());
  }

  /** In place of {@link FreePorts#choose}. */
  public static List<Integer> chooseOfFreePorts(int count) {
    return Stream.generate(() -> FIRST_PORT + nextNumber()).limit(count).toList();
  }

  private static SimHost host() {
    return new SimHost(endpoint(), Objects.requireNonNull(network), new Ledger(false));
  }

  private static Endpoint endpoint() {
    return new Endpoint("host-" + nextNumber(), SimProcess.current());
  }

  private static Scheduler scheduler() {
    return SimProcess.current().scheduler("test");
  }
}
