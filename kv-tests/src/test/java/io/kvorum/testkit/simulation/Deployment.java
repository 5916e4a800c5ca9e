// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.kvorum.api.KvException;
import io.kvorum.raft.ClusterStatus;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.observe.HealthAnswer;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.world.Endpoint;
import io.kvorum.testkit.simulation.world.Ledger;
import io.kvorum.testkit.simulation.world.SimDisk;
import io.kvorum.testkit.simulation.world.SimHost;
import io.kvorum.testkit.simulation.world.SimNetwork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The machines of one cluster, and the configuration that they share. */
final class Deployment {

  private static final int SEEDS = 3;

  final Shape shape;
  final Limits limits;
  final SimNetwork network;
  final List<Machine> machines = new ArrayList<>();
  final List<CompletableFuture<?>> closing = new ArrayList<>();
  Ledger ledger = new Ledger();
  String cluster = "kvorum";
  final Callers callers = new Callers();

  /** Of 100 starts of a node, how many turn local reads on. */
  int localReadsPercent;

  /** By how much the monotonic clock of a node may be slow. */
  int driftPerMille;

  private final Kernel kernel = Kernel.current();
  private final @Nullable Deployment copied;
  private @Nullable String otherSeeds;
  private int added;
  private int addresses;

  Deployment(Shape shape, SimNetwork network) {
    this(shape, Limits.DEFAULTS, network);
  }

  Deployment(Shape shape, Limits limits, SimNetwork network) {
    this(shape, limits, network, null);
  }

  private Deployment(Shape shape, Limits limits, SimNetwork network, @Nullable Deployment copied) {
    this.limits = limits;
    this.shape = shape;
    this.network = network;
    this.copied = copied;
  }

  /** A second deployment of the same configuration, with the seeds of this one by mistake. */
  Deployment twin() {
    return new Deployment(shape, limits, network, this);
  }

  /**
   * A new cluster of the same name, on other machines. Its seeds become those of this deployment,
   * whose nodes are left over from then on.
   */
  Deployment makeAnew() {
    Deployment anew = new Deployment(shape, limits, network);
    anew.cluster = cluster;
    anew.addresses = addresses;
    anew.added = added;
    for (int i = 0; i < shape.replicas(); i++) {
      var _ = anew.add();
    }
    otherSeeds = anew.seeds();
    return anew;
  }

  /** Adds a machine whose node is not started yet. */
  Machine add(String id) {
    Deployment root = copied == null ? this : copied;
    Machine machine =
        new Machine(
            this, id, copied == null ? id : "twin" + root.addresses + "-" + id, root.newAddress());
    machines.add(machine);
    added++;
    return machine;
  }

  Machine add() {
    return add("kv-" + added);
  }

  /** An address of a range that is reserved for documentation. No socket is opened on it. */
  String newAddress() {
    return "192.0.2." + ++addresses + ":7000";
  }

  String seeds() {
    if (otherSeeds != null) {
      return otherSeeds;
    }
    return copied != null
        ? copied.seeds()
        : machines.stream()
            .limit(Math.max(SEEDS, shape.replicas()))
            .map(machine -> machine.address)
            .collect(Collectors.joining(","));
  }

  KvNode.Builder configure(KvNode.Builder node, Machine machine) {
    node.cluster(cluster)
        .peer(machine.id, machine.address)
        .insecureTransport()
        .founding(true)
        .fsmSyncMode(shape.syncMode())
        .checkpointEvery(shape.checkpointEvery())
        .startTimeout(Duration.ofSeconds(20));
    limits.applyTo(node);

    if (localReadsPercent > 0) {
      node.localReads(kernel.random().nextInt(100) < localReadsPercent);
    }
    return shape.isPlaced()
        ? node.seeds(seeds()).replicas(shape.replicas())
        : node.group(machine.firstMembers());
  }

  String members() {
    return machines.stream()
        .map(machine -> machine.id + "=" + machine.address)
        .collect(Collectors.joining(","));
  }

  SimHost hostFor(Endpoint endpoint, SimDisk disk) {
    return new SimHost(endpoint, network, copied == null ? ledger : new Ledger(), disk);
  }

  /** Whether a node is right to refuse its start. */
  boolean mayRefuse() {
    return copied != null || otherSeeds != null;
  }

  Machine any() {
    return machines.get(kernel.random().nextInt(machines.size()));
  }

  /** Makes a call at the nodes in turn until it succeeds, and fails the seed after a minute. */
  <T extends @Nullable Object> T insist(String what, Function<KvNode, T> call) {
    long end = kernel.nanos() + SECONDS.toNanos(60);
    for (int turn = machines.indexOf(any()); ; turn++) {
      try {
        return machines.get(turn % machines.size()).call(call).join();
      } catch (CompletionException e) {
        if (!(e.getCause() instanceof KvException) || kernel.nanos() > end) {
          throw new AssertionError(what + " has failed", e.getCause());
        }
        kernel.sleep(MILLISECONDS.toNanos(200));
      }
    }
  }

  /** Waits until all nodes are ready and no group lacks a voter, or fails the seed. */
  void awaitHealthy(Duration bound) {
    long end = kernel.nanos() + bound.toNanos();
    for (Optional<String> flaw = flaw(); flaw.isPresent(); flaw = flaw()) {
      if (kernel.nanos() > end) {
        throw new AssertionError("the cluster has not healed within " + bound + ": " + flaw.get());
      }
      kernel.sleep(MILLISECONDS.toNanos(500));
    }
  }

  private Optional<String> flaw() {
    for (Machine machine : machines) {
      Optional<String> flaw =
          machine.call(this::flaw).exceptionally(error -> Optional.of(error.toString())).join();
      if (flaw.isPresent()) {
        return Optional.of(machine + ": " + flaw.get());
      }
    }
    if (!shape.isPlaced()) {
      return Optional.empty();
    }
    return any()
        .call(node -> {
          ClusterStatus status = node.cluster().status();
          boolean isSettled =
              status.activity().equals("idle")
                  && status.groups().stream()
                      .allMatch(group ->
                          group.lacking() == 0 && group.voters().size() == shape.replicas());
          return isSettled ? Optional.<String>empty() : Optional.of(status.toString());
        })
        .exceptionally(error -> Optional.of(error.toString()))
        .join();
  }

  private Optional<String> flaw(KvNode node) {
    return Stream.concat(
            Stream.of(node.ready()), node.groups().all().values().stream().map(KvGroup::ready))
        .filter(answer -> !answer.isYes())
        .map(HealthAnswer::reason)
        .findFirst();
  }

  /** Stops all nodes, and waits until the crashed ones have closed, too. */
  void close() {
    machines.forEach(machine -> {
      var _ = machine.stop();
    });
    for (int i = 0; i < closing.size(); i++) {
      var _ = closing.get(i).join();
    }
  }
}
