// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static io.kvorum.testkit.simulation.Load.SECOND;

import io.kvorum.raft.BackupStreams;
import io.kvorum.raft.Recovery;
import io.kvorum.raft.SimulatedStart;
import io.kvorum.store.DurableFiles;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import io.kvorum.testkit.simulation.world.Endpoint;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/**
 * What can happen to one group of a sharded store while the other nodes and the clients run on.
 * Each event begins and ends in a healthy cluster.
 */
final class GroupDays {

  static final String GROUP = "g1";

  private static final Duration HEALING = Duration.ofMinutes(2);

  private final Kernel kernel = Kernel.current();
  private final Random random = kernel.random();
  private final Deployment deployment;
  private final Operator operator;
  private final Runnable writes;

  /**
   * @param writes makes or awaits some commits, which a restore or a recovery then loses
   */
  GroupDays(Deployment deployment, Operator operator, Runnable writes) {
    this.operator = operator;
    this.deployment = deployment;
    this.writes = writes;
  }

  /** Runs one of the events. Numbers in a row give all of them. */
  void run(long number) {
    List<Runnable> events = List.of(this::restore, this::recover, this::changeMembers, this::stop);
    events.get(Math.floorMod(number, events.size())).run();
    deployment.awaitHealthy(HEALING);
  }

  /** Moves the group to nodes that have no replica; with too few of them, some replicas stay. */
  void changeMembers() {
    List<Machine> old = members();
    kernel.note("OPERATOR moves " + GROUP + " away from " + old);
    if (deployment.shape.isPlaced()) {
      int spare = deployment.machines.size() - deployment.shape.replicas();
      List<Machine> drained = old.stream().limit(spare).toList();
      drained.forEach(machine ->
          operator.insist(
              "draining " + machine, node -> node.cluster().drain(machine.id, HEALING)));
      drained.forEach(machine ->
          operator.insist("undraining " + machine, node -> node.cluster().undrain(machine.id)));
      return;
    }
    List<Machine> others = new ArrayList<>(deployment.machines);
    others.removeAll(old);
    List<Machine> next = others.isEmpty() ? old : others;
    next = List.copyOf(next.subList(0, random.nextInt(1, Math.min(3, next.size()) + 1)));
    for (Machine machine : next) {
      Operator.at(machine, node -> node.groups().join(GROUP));
      deployment.awaitHealthy(HEALING);
    }
    old.removeAll(next);
    for (Machine machine : old) {
      Operator.at(next.get(0), node -> node.groups().get(GROUP).removeMember(machine.id, HEALING));
      long end = kernel.nanos() + HEALING.toNanos();
      while (machine.call(node -> node.groups().get(GROUP).failure().isEmpty()).join()) {
        if (kernel.nanos() > end) {
          throw new AssertionError("the removed replica at " + machine + " runs on");
        }
        kernel.sleep(SECOND / 5);
      }
      Operator.at(machine, node -> node.groups().remove(GROUP, true));
    }
  }

  /** All members are away for a while. */
  private void stop() {
    List<Machine> members = members();
    kernel.note("FAULT " + GROUP + " is down with " + members);
    members.forEach(machine -> machine.crash(random.nextBoolean()));
    kernel.sleep(random.nextLong(30 * SECOND));
    members.forEach(Machine::start);
  }

  private void restore() {
    Path backup = kernel.folder().resolve("group-" + kernel.nanos());
    Operator.at(
        members().get(0),
        node -> {
          try (OutputStream out = Files.newOutputStream(backup)) {
            BackupStreams.write(node.groups().get(GROUP), out);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
    writes.run();
    List<Machine> lost = members();
    lose(lost);
    lost.forEach(Machine::start);
    operator.insist("restoring " + GROUP, node -> node.groups().restore(GROUP, backup));
  }

  private void recover() {
    Machine left = members().get(0);
    var _ = left.stop().join();
    writes.run();
    List<Machine> lost = members();
    lose(lost);
    kernel.note("OPERATOR recovers " + GROUP + " at " + left);
    SimProcess tool = kernel.process("kv recover");
    var _ =
        tool.spawn(
                "main",
                () -> {
                  try (Recovery recovery =
                      SimulatedStart.recovery(
                          left.directory(),
                          GROUP,
                          tool.scheduler("tool"),
                          deployment.hostFor(new Endpoint(left.name, tool), left.disk))) {
                    recovery.begin();
                  }
                  return true;
                })
            .join();
    left.start();
    lost.forEach(Machine::start);
  }

  /** Kills these nodes, deletes their replicas of the group, and lets some time pass. */
  private void lose(List<Machine> machines) {
    kernel.note("FAULT " + machines + " lose " + GROUP);
    for (Machine machine : machines) {
      machine.crash(random.nextBoolean());
      try {
        DurableFiles.deleteTree(machine.directory().resolve("groups").resolve(GROUP));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    deployment.ledger.forget(GROUP);
    kernel.sleep(random.nextBoolean() ? 0 : random.nextLong(30 * SECOND));
  }

  /** The running nodes that have a replica, in random order. */
  private List<Machine> members() {
    List<Machine> members = new ArrayList<>(deployment.machines);
    members.removeIf(machine ->
        machine.node() == null
            || !machine.call(node -> node.groups().all().containsKey(GROUP)).join());
    Collections.shuffle(members, random);
    return members;
  }
}
