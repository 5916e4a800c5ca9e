// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.BackupStreams;
import io.kvorum.raft.ClusterStatus;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.Recovery;
import io.kvorum.raft.SimulatedStart;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import io.kvorum.testkit.simulation.world.Endpoint;
import io.kvorum.testkit.simulation.world.Ledger;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Faults of which the guarantees allow one at a time. Each begins in a healthy cluster, and the
 * ordinary faults go on beside it.
 */
final class BadDays {

  private record Day(String name, boolean applies, Runnable begin) {}

  private static final Duration HEALING = Duration.ofMinutes(2);

  private final Kernel kernel = Kernel.current();
  private final Random random = kernel.random();
  private final Deployment deployment;
  private final List<Day> days;
  private long turn = kernel.seed();
  private Runnable rest = () -> {};

  BadDays(Deployment deployment) {
    this.deployment = deployment;
    boolean isPlaced = deployment.shape.isPlaced();
    this.days =
        List.of(
            new Day("lost disk", true, () -> replaceDisk(deployment.any(), null)),
            new Day("old disk", true, this::bringBackOldDisk),
            new Day(
                "member replaced by hand",
                !isPlaced && deployment.shape.groups() == 0,
                this::replaceMember),
            new Day("host replaced", isPlaced, this::replaceHost),
            new Day("node added", isPlaced, () -> deployment.add().start()),
            new Day("new addresses", isPlaced, this::changeAddresses),
            new Day("second deployment", isPlaced, this::deployTwin));
    days.forEach(day -> kernel.expect("fault: " + day.name));
    kernel.expect("procedure: recovery");
    kernel.expect("procedure: restore");
    kernel.expect("fault: left-over volumes");
    kernel.expect("fault: copy refused");
  }

  /**
   * Begins the next one, if it fits this cluster. Seeds take turns, so a few seeds have them all.
   */
  void begin() {
    Day day = days.get(Math.floorMod(turn++, days.size()));
    if (!day.applies) {
      return;
    }
    kernel.note("FAULT " + day.name);
    kernel.count("fault: " + day.name);

    day.begin.run();
  }

  /** After the faults: completes what the operator has begun. */
  void end() {
    rest.run();
    rest = () -> {};
  }

  /** The faults may break the operator's first call off, and it is repeated after them. */
  private void replaceMember() {
    Machine old = deployment.any();
    Machine asked = deployment.any();
    Machine successor = deployment.add();
    old.isLeaving = true;
    successor.start();
    Function<KvNode, Boolean> replacement =
        node -> {
          try {
            node.replaceMember(old.id, successor.id, successor.address, Duration.ofSeconds(10));
          } catch (InvalidArgumentException e) {
            throw new UnavailableException("the replacement was refused", e);
          }
          return true;
        };
    CompletableFuture<Boolean> first = asked.call(replacement).exceptionally(failed -> false);
    rest =
        () -> {
          boolean isDone = first.join();
          deployment.machines.remove(old);
          if (!isDone) {
            deployment.insist("replacing " + old, replacement);
          }
          var _ = old.stop();
        };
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
    var _ = machine.stop().join();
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
    deployment.machines.stream().limit(3).forEach(machine -> twin.add(machine.id).start());
    kernel.sleep(SECONDS.toNanos(random.nextInt(2, 12)));
    twin.close();
  }

  /** The cluster is made anew, and the old nodes come back. None of them may serve its old data. */
  void leaveVolumesOver() {
    kernel.note("FAULT left-over volumes");
    kernel.count("fault: left-over volumes");
    deployment.close();
    Deployment anew = deployment.makeAnew();
    anew.machines.forEach(Machine::start);
    anew.awaitHealthy(HEALING);
    deployment.machines.forEach(Machine::start);
    for (int i = 0; i < 20; i++) {
      kernel.sleep(SECONDS.toNanos(1) / 2);
      for (Machine old : deployment.machines) {
        if (old.call(node -> node.ready().isYes()).exceptionally(stopped -> false).join()) {
          throw new AssertionError(old + " is ready with the data of an earlier cluster");
        }
      }
    }
    deployment.close();
    anew.awaitHealthy(HEALING);
    anew.close();
  }

  /** A node is lost for good. The first of two new nodes cannot make the folder of any replica. */
  void refuseCopies() {
    kernel.note("FAULT copy refused");
    kernel.count("fault: copy refused");
    Machine lost = deployment.any();
    Machine refusing = deployment.add();
    refusing.start();
    while (refusing.node() == null) {
      kernel.sleep(SECONDS.toNanos(1) / 100);
    }
    try {
      Path groups = Files.createDirectories(refusing.directory().resolve("groups"));
      for (String group : deployment.shape.groupNames()) {
        if (!Files.exists(groups.resolve(group))) {
          Files.createFile(groups.resolve(group));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    deployment.add().start();
    lost.crash(true);
    deployment.machines.remove(lost);
    deployment.awaitHealthy(HEALING);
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
    var _ =
        tool.spawn(
                "main",
                () -> {
                  try (Recovery recovery =
                      SimulatedStart.recovery(
                          left.directory(),
                          tool.scheduler("tool"),
                          deployment.hostFor(new Endpoint(left.name, tool), left.disk))) {
                    recovery.begin(deployment.cluster, left.address);
                  }
                  return true;
                })
            .join();
    growFrom(left, key);
  }

  /**
   * Backs a cluster up that has a drained node and a group without keys, loses all disks, and
   * restores it. The new cluster must have the data, and neither the mark nor the group.
   */
  void restore() {
    byte[] key = "before the restore".getBytes(UTF_8);
    Path backup = kernel.folder().resolve("backup");
    Machine drained = deployment.add();
    drained.start();
    deployment.awaitHealthy(HEALING);
    boolean _ =
        deployment.insist(
            "a backup",
            node -> {
              node.cluster().createGroup("empty", HEALING);
              node.cluster().drain(drained.id, HEALING);
              node.awaitApplied(node.kv().put(key, key).position().index(), HEALING);
              try (OutputStream out = Files.newOutputStream(backup)) {
                BackupStreams.write(node, out);
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
              return true;
            });
    deployment.close();
    Machine first = deployment.any();
    kernel.note("OPERATOR restores into " + first);
    kernel.count("procedure: restore");
    deployment.cluster = "restored";
    deployment.ledger = new Ledger();
    first.replaceDisk(null);
    SimProcess tool = kernel.process("kv restore");
    KvNode.Builder builder =
        SimulatedStart.node(
                tool.scheduler("tool"),
                deployment.hostFor(new Endpoint(first.name, tool), first.disk))
            .dataDir(first.directory())
            .cluster(deployment.cluster)
            .peer(first.id, first.address)
            .insecureTransport();
    var _ = tool.spawn("main", () -> builder.restore(backup)).join();
    growFrom(first, key);
    ClusterStatus status = first.call(node -> node.cluster().status()).join();
    if (status.groups().size() > 1
        || status.nodes().stream().anyMatch(ClusterStatus.Node::isDrained)) {
      throw new AssertionError("a restore has brought the old placement: " + status);
    }
  }

  /* Starts the only node with data, and then the others on empty disks. */
  private void growFrom(Machine left, byte[] key) {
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
        throw new AssertionError(machine + " is ready in the new cluster, and lacks the data");
      }
    }
  }
}
