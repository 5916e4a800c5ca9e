// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.kvorum.api.Commit;
import io.kvorum.raft.Recovery;
import io.kvorum.raft.SimulatedStart;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import io.kvorum.testkit.simulation.world.Endpoint;
import io.kvorum.testkit.simulation.world.Ledger;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Faults of which the guarantees allow one at a time. Each begins in a healthy cluster, and the
 * ordinary faults go on beside it.
 */
final class BadDays {

  private record Day(String name, boolean needsPlacement, Runnable begin) {}

  private static final Duration HEALING = Duration.ofMinutes(2);

  private final Kernel kernel = Kernel.current();
  private final Random random = kernel.random();
  private final Deployment deployment;
  private final List<Day> days;
  private final List<Deployment> twins = new ArrayList<>();

  BadDays(Deployment deployment) {
    this.deployment = deployment;
    this.days =
        List.of(
            new Day("lost disk", false, () -> replaceDisk(deployment.any(), null)),
            new Day("old disk", false, this::bringBackOldDisk),
            new Day("host replaced", true, this::replaceHost),
            new Day("node added", true, () -> deployment.add().start()),
            new Day("new addresses", true, this::changeAddresses),
            new Day("second deployment", true, this::deployTwin));
    days.forEach(day -> kernel.expect("fault: " + day.name));
    kernel.expect("procedure: recovery");
  }

  /** Begins one of them. */
  void begin() {
    List<Day> possible =
        days.stream().filter(day -> deployment.shape.isPlaced() || !day.needsPlacement).toList();
    Day day = possible.get(random.nextInt(possible.size()));
    kernel.note("FAULT " + day.name);
    kernel.count("fault: " + day.name);

    day.begin.run();
  }

  /** Ends what a bad day has left running. */
  void end() {
    twins.forEach(Deployment::close);
    twins.clear();
  }

  private void replaceDisk(Machine machine, @Nullable Path other) {
    kernel.note(machine + " gets another disk");
    machine.crash(random.nextBoolean());
    machine.replaceDisk(other);
    machine.start();
  }

  /* The peers notice an older copy only if they have met a later start of its node. */
  private void bringBackOldDisk() {
    Machine machine = deployment.any();
    var unused = machine.stop().join();
    Path copy = machine.copyOfDisk();
    machine.start();
    deployment.awaitHealthy(HEALING);
    kernel.sleep(SECONDS.toNanos(2));
    replaceDisk(machine, copy);
  }

  /** A node is lost for good. Its successor has a new name, and perhaps the same address. */
  private void replaceHost() {
    Machine lost = deployment.any();
    kernel.note(lost + " is lost for good");
    lost.crash(true);
    int place = deployment.machines.indexOf(lost);
    Machine successor = deployment.add();
    deployment.machines.remove(successor);
    deployment.machines.set(place, successor);
    if (random.nextBoolean()) {
      successor.address = lost.address;
    }
    successor.start();
  }

  /** Some nodes come back at new addresses, or at each other's. */
  private void changeAddresses() {
    List<Machine> moving = new ArrayList<>(deployment.machines);
    Collections.shuffle(moving, random);
    moving = moving.subList(0, random.nextInt(moving.size()) + 1);
    moving.stream().map(Machine::stop).toList().forEach(CompletableFuture::join);
    List<String> free = new ArrayList<>();
    moving.forEach(
        machine -> free.add(random.nextInt(3) == 0 ? machine.address : deployment.newAddress()));
    Collections.shuffle(free, random);
    moving.forEach(machine -> machine.address = free.remove(0));
    moving.forEach(Machine::start);
  }

  /**
   * For a while, nodes with the same names and empty disks reach the seeds. No member is away
   * meanwhile.
   */
  private void deployTwin() {
    Deployment twin = deployment.twin();
    twins.add(twin);
    deployment.machines.stream().limit(3).forEach(machine -> twin.add(machine.id).start());
    kernel.sleep(SECONDS.toNanos(random.nextInt(2, 12)));
    end();
  }

  /**
   * Loses all disks but one, and follows the guide to recovery. Every node that is ready afterwards
   * must serve the data.
   */
  void recover() {
    byte[] key = "before the recovery".getBytes(UTF_8);
    Commit written =
        deployment.insist("a write before the recovery", node -> node.kv().put(key, key));
    kernel.sleep(SECONDS.toNanos(2));
    deployment.close();
    Machine left = deployment.any();
    kernel.note("OPERATOR recovers " + left + ", which holds entry " + written.position().index());
    kernel.count("procedure: recovery");
    deployment.cluster = "recovered";
    deployment.ledger = new Ledger();
    SimProcess tool = kernel.process("kv recover");
    var unused =
        tool.spawn(
                "main",
                () -> {
                  try (Recovery recovery =
                      SimulatedStart.recovery(
                          left.directory(),
                          tool.scheduler("tool"),
                          deployment.hostFor(new Endpoint(left.name, tool)))) {
                    recovery.begin(deployment.cluster, left.address);
                  }
                  return true;
                })
            .join();
    left.start();
    kernel.sleep(SECONDS.toNanos(3));
    for (Machine machine : deployment.machines) {
      if (!machine.equals(left)) {
        machine.replaceDisk(null);
        machine.start();
      }
    }
    deployment.awaitHealthy(HEALING);
    for (Machine machine : deployment.machines) {
      if (!Arrays.equals(key, machine.call(node -> node.kv().get(key)).join())) {
        throw new AssertionError(machine + " is ready after the recovery, and lacks the data");
      }
    }
  }
}
