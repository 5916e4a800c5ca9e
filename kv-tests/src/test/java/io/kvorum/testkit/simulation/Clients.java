// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.SimulatedStart;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import io.kvorum.testkit.simulation.world.Endpoint;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** The services that use the cluster through a client, each on a machine of its own. */
final class Clients {

  private record Running(Endpoint endpoint, KvorumClient client) {}

  private final Kernel kernel = Kernel.current();
  private final Deployment deployment;
  private final Callers callers;
  private final Map<String, Running> running = new TreeMap<>();
  private int lives;

  Clients(Deployment deployment, Callers callers) {
    this.deployment = deployment;
    this.callers = callers;
    callers.openClientsBy(process -> {
      KvorumClient client = open(new Endpoint(process.name(), process));
      return new Callers.Client(client.kv(), client::close);
    });
  }

  List<String> machines() {
    return IntStream.range(0, deployment.shape.clients()).mapToObj(i -> "client-" + i).toList();
  }

  /** Starts the clients that do not run. */
  void start() {
    machines().forEach(this::start);
  }

  void start(String machine) {
    if (!running.containsKey(machine)) {
      SimProcess process = kernel.process(machine + "#" + ++lives);
      Endpoint endpoint = new Endpoint(machine, process);
      KvorumClient client = process.spawn("main", () -> open(endpoint)).join();
      running.put(machine, new Running(endpoint, client));
      callers.started(process, client.kv());
    }
  }

  KvorumClient open(Endpoint endpoint) {
    return SimulatedStart.client(
            endpoint.process().scheduler("client"), deployment.network.of(endpoint))
        .seeds(deployment.seeds())
        .cluster(deployment.cluster)
        .start();
  }

  /** Kills a client, perhaps without a word to the nodes. */
  void crash(String machine) {
    Running ending = running.remove(machine);
    if (ending != null) {
      deployment.network.kill(ending.endpoint, kernel.random().nextBoolean());
      callers.crashed(ending.endpoint.process());
      close(ending);
    }
  }

  /** Suspends the host of a client, if one runs, until the result is run. */
  Runnable suspendOne() {
    if (running.isEmpty()) {
      return () -> {};
    }
    Running drawn = List.copyOf(running.values()).get(kernel.random().nextInt(running.size()));
    drawn.endpoint.process().suspend();
    return drawn.endpoint.process()::resume;
  }

  /** Closes all clients in order. */
  void stop() {
    for (Running ending : running.values()) {
      callers.closing(ending.endpoint.process());
      close(ending);
    }
    running.clear();
  }

  private void close(Running ending) {
    deployment.closing.add(
        ending
            .endpoint
            .process()
            .spawn(
                "close",
                () -> {
                  ending.client.close();
                  return true;
                }));
  }
}
