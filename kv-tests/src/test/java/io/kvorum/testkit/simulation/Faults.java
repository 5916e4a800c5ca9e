// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.kvorum.api.Commit;
import io.kvorum.api.TryLaterException;
import io.kvorum.testkit.history.Latin;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import io.kvorum.testkit.simulation.world.SimNetwork;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The faults that may overlap in any way, also at a majority. Each one ends by itself, or at {@link
 * #endAll}.
 */
final class Faults {

  private record Kind(String name, int weight, Function<Machine, Runnable> strike) {}

  private final Kernel kernel = Kernel.current();
  private final Random random = kernel.random();
  private final Deployment deployment;
  private final Clients clients;
  private final Consumer<Machine> afterFault;
  private final List<Kind> kinds = new ArrayList<>();

  /** These replace a leader without its knowledge, if they last for an election. */
  private final List<Kind> deposing = new ArrayList<>();

  private final List<Runnable> ends = new ArrayList<>();
  private boolean hasWrongClock;
  private @Nullable Machine broken;

  /**
   * Draws the kinds of this seed. A seed with few kinds strikes each of them often.
   *
   * @param afterFault gets the machine whose fault has ended; must not block
   */
  Faults(Deployment deployment, Clients clients, Consumer<Machine> afterFault) {
    this.afterFault = afterFault;
    this.deployment = deployment;
    this.clients = clients;
    SimNetwork network = deployment.network;
    kernel.expect("fault: a minority stays broken");
    for (Kind kind :
        List.of(
            new Kind("crash", 3, machine -> down(machine, () -> machine.crash(false))),
            new Kind("power loss", 2, machine -> down(machine, () -> machine.crash(true))),
            new Kind(
                "restart",
                2,
                machine ->
                    down(
                        machine,
                        () -> {
                          var _ = machine.stop();
                        })),
            new Kind("crash of a client", 1, machine -> crashClient()),
            new Kind("pause", 2, machine -> hold(machine, SimProcess::pause)),
            new Kind("suspend", 2, machine -> hold(machine, SimProcess::suspend)),
            new Kind("suspend of a client", 1, machine -> clients.suspendOne()),
            new Kind("isolation", 2, machine -> cut(machine, others(machine), true, true)),
            new Kind("nothing reaches", 2, machine -> cut(machine, others(machine), true, false)),
            new Kind("nothing leaves", 1, machine -> cut(machine, others(machine), false, true)),
            new Kind("stale address", 2, machine -> network.hide(machine.name)),
            new Kind(
                "one-way cut",
                2,
                machine -> cut(machine, List.of(deployment.any().name), false, true)),
            new Kind(
                "late messages",
                1,
                machine ->
                    network.delay(machine.name, MILLISECONDS.toNanos(1L << random.nextInt(3, 11)))),
            new Kind(
                "lost and repeated messages",
                1,
                machine -> network.garble(machine.name, random.nextInt(5, 40))),
            new Kind("reset connections", 2, this::reset),
            new Kind("stalled disk", 1, this::stallDisk),
            new Kind(
                "full disk",
                1,
                machine -> machine.disk.fill(random.nextLong(deployment.limits.diskReserve()))),
            new Kind("failing disk", 1, machine -> machine.disk.fail()),
            new Kind("failing call sites", 1, machine -> machine.disk.failSomeSites()),
            new Kind("wrong clock", 1, this::shiftClock))) {
      kernel.expect("fault: " + kind.name);
      if (List.of("pause", "suspend", "isolation").contains(kind.name)) {
        deposing.add(kind);
      }
      if (kinds.isEmpty() || random.nextInt(3) > 0) {
        kinds.addAll(Collections.nCopies(kind.weight, kind));
      }
    }
  }

  /** Begins one fault. Half of them meet a leader. */
  void strike() {
    boolean deposes = random.nextInt(6) == 0;
    Kind kind =
        deposes
            ? deposing.get(random.nextInt(deposing.size()))
            : kinds.get(random.nextInt(kinds.size()));
    Machine machine = victim(deposes || random.nextBoolean());
    if (machine.equals(broken)) {
      return;
    }
    long drawn = random.nextInt(100, List.of(1_000, 3_000, 3_000, 12_000).get(random.nextInt(4)));
    long millis = deposes ? 2L * deployment.limits.electionMaxMillis() + drawn % 500 : drawn;
    kernel.note("FAULT " + kind.name + ": " + machine + ", for " + millis + " ms");
    kernel.count("fault: " + kind.name);

    Runnable end = kind.strike.apply(machine);
    endIn(
        millis,
        () -> {
          kernel.note("END of " + kind.name + ": " + machine);
          end.run();
          afterFault.accept(machine);
        });
  }

  /** Lets all disks fall below their reserve for a moment. No caller may then get a put through. */
  void fillAllDisks() {
    kernel.note("FAULT all disks are full");
    List<Runnable> frees =
        deployment.machines.stream()
            .map(machine -> machine.disk.fill(deployment.limits.diskReserve() - 1))
            .toList();
    kernel.sleep(MILLISECONDS.toNanos(100));
    byte[] key = Latin.bytes("full");
    for (Callers.Caller caller : List.copyOf(deployment.callers.live())) {
      try {
        Commit taken = Session.join(caller.process.spawn("load", () -> caller.kv.put(key, key)));
        throw new AssertionError("no disk has room, and a put is answered with " + taken);
      } catch (TryLaterException refused) {
        kernel.count("load: puts refused by all disks");
      }
    }
    frees.forEach(Runnable::run);
    kernel.sleep(MILLISECONDS.toNanos(100));
  }

  private Machine victim(boolean isLeader) {
    List<Machine> leaders = deployment.machines.stream().filter(Faults::leads).toList();
    return leaders.isEmpty() || !isLeader
        ? deployment.any()
        : leaders.get(random.nextInt(leaders.size()));
  }

  /** Breaks a machine of a healthy cluster in one way, until the result is run. */
  Runnable breakOne() {
    Machine machine = victim(random.nextBoolean());
    broken = machine;
    int way = random.nextInt(5);
    kernel.note("FAULT for good, of kind " + way + ": " + machine);
    kernel.count("fault: a minority stays broken");
    if (way == 0) {
      machine.crash(random.nextBoolean());
      return machine::start;
    }
    return way == 1 ? machine.disk.fail() : cut(machine, others(machine), way != 2, way != 3);
  }

  /** The machines that {@link #breakOne} has spared. */
  List<Machine> sound() {
    return deployment.machines.stream().filter(machine -> !machine.equals(broken)).toList();
  }

  private void endIn(long millis, Runnable once) {
    ends.add(once);
    SimProcess.current()
        .later(
            MILLISECONDS.toNanos(millis),
            () -> {
              if (ends.remove(once)) {
                once.run();
              }
            });
  }

  /** Ends the faults that last. */
  void endAll() {
    while (!ends.isEmpty()) {
      ends.remove(0).run();
    }
  }

  private static boolean leads(Machine machine) {
    Machine.Life life = machine.life();
    return life != null && life.host.leadsAGroup();
  }

  /* The others may find the new process only some time after its start. */
  private Runnable down(Machine machine, Runnable how) {
    how.run();
    return () -> {
      if (random.nextBoolean()) {
        kernel.note("FAULT stale address: " + machine + ", after its start");
        kernel.count("fault: stale address");

        endIn(random.nextInt(100, 3_000), deployment.network.hide(machine.name));
      }
      machine.start();
    };
  }

  private Runnable crashClient() {
    List<String> all = clients.machines();
    if (all.isEmpty()) {
      return () -> {};
    }
    String machine = all.get(random.nextInt(all.size()));
    clients.crash(machine);
    return () -> clients.start(machine);
  }

  private Runnable hold(Machine machine, Consumer<SimProcess> how) {
    Machine.Life life = machine.life();
    if (life == null) {
      return () -> {};
    }
    how.accept(life.process);
    return life.process::resume;
  }

  private List<String> others(Machine machine) {
    List<String> others = new ArrayList<>(random.nextBoolean() ? clients.machines() : List.of());
    deployment.machines.stream()
        .filter(other -> !other.equals(machine))
        .forEach(other -> others.add(other.name));
    return others;
  }

  private Runnable cut(Machine machine, List<String> others, boolean inward, boolean outward) {
    List<Runnable> mends = new ArrayList<>();
    for (String other : others) {
      if (inward) {
        mends.add(deployment.network.cut(other, machine.name));
      }
      if (outward && !other.equals(machine.name)) {
        mends.add(deployment.network.cut(machine.name, other));
      }
    }
    return () -> mends.forEach(Runnable::run);
  }

  private Runnable reset(Machine machine) {
    deployment.network.reset(machine.name);
    return () -> {};
  }

  private Runnable stallDisk(Machine machine) {
    machine.disk.stall(MILLISECONDS.toNanos(random.nextInt(100, 5_000)));
    return () -> {};
  }

  /* The guarantees hold while a majority of the clocks is right. */
  private Runnable shiftClock(Machine machine) {
    if (hasWrongClock) {
      return () -> {};
    }
    hasWrongClock = true;
    long millis = (random.nextBoolean() ? 1L : -1L) << random.nextInt(8, 22);
    machine.shiftClock(millis);
    if (machine.life() != null && random.nextBoolean()) { // the new process cannot know of the step
      machine.crash(false);
      machine.start();
    }
    return () -> {
      machine.shiftClock(-millis);
      hasWrongClock = false;
    };
  }
}
