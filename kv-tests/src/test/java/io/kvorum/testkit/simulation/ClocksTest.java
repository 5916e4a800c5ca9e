// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Codec;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.SyncMode;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import io.kvorum.testkit.simulation.kernel.SimulationJvm;
import io.kvorum.testkit.simulation.world.Endpoint;
import io.kvorum.testkit.simulation.world.Ledger;
import io.kvorum.testkit.simulation.world.SimNetwork;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The promises of {@code docs/guide/failures.md}, on hosts that sleep and clocks that jump. */
@Tag("slow")
final class ClocksTest {

  private static final String UNNOTICED = "a suspend goes unnoticed";
  private static final String LOST = "a step of the clock costs a lock";
  private static final String KEPT = "a dead holder keeps its lock";
  private static final Duration LEASE = Duration.ofSeconds(4);

  @Test
  @Tag("gate")
  void aSuspendIsNoticedAndAStepCostsNoLockAndNoElection() {
    SimulationJvm.Run run = SimulationJvm.of(Hosts.class).run(1, 2);
    assertThat(run.hasPassed()).as(run.output()).isTrue();
  }

  @Test
  void theMonotonicClockAloneMissesASuspend() {
    assertThat(outputWith("targeted/SuspendIsNotCounted")).contains(UNNOTICED);
  }

  @Test
  void aLogThatFollowsAStepWithoutALeapEndsLocks() {
    assertThat(outputWith("return OutageGate.leapTo done")).contains(LOST);
  }

  @Test
  @Tag("gate")
  void aStepWithoutALeaderGivesNoLockTwoHoldersAndRestartsFreeADeadOne() {
    SimulationJvm.Run run = SimulationJvm.of(Leaderless.class).run(1, 2);
    assertThat(run.hasPassed()).as(run.output()).isTrue();
  }

  @Test
  void aNewLeaderThatTrustsItsClockEndsLocks() {
    assertThat(
            SimulationJvm.of(Leaderless.class)
                .plant("return OutageGate.takesOver false")
                .run(1, 2)
                .output())
        .contains(LOST);
  }

  @Test
  void restartsOfASilentLogKeepADeadHoldersLock() {
    assertThat(
            SimulationJvm.of(Leaderless.class)
                .plant("return OutageGate.needsEntry false")
                .run(1, 2)
                .output())
        .contains(KEPT);
  }

  /** Clocks are stepped while no replica leads. Odd seeds have three nodes, and even seeds one. */
  static final class Leaderless {
    private static final Duration LONG = Duration.ofSeconds(90);

    static void run(Kernel kernel) {
      Hosts hosts = new Hosts(kernel.seed() % 2 == 0 ? 1 : 3);
      List<Machine> all = hosts.cluster.machines;
      SimProcess owner = kernel.process("owner");
      Clients clients = new Clients(hosts.cluster, hosts.cluster.callers);
      KvorumClient client =
          owner.spawn("main", () -> clients.open(new Endpoint("owner", owner))).join();
      for (long millis : List.of(120_000L, 7_200_000L)) { // the latter looks like an outage
        owner.spawn("main", () -> step(hosts, client.kv(), all, millis)).join();
        owner
            .spawn("main", () -> step(hosts, client.kv(), List.of(hosts.machine(true)), millis))
            .join();
      }
      List<Lease> dead = owner.spawn("main", () -> lockTwice(client.kv())).join();
      owner.pause();
      for (int life = 0; life < 10; life++) {
        restart(hosts, all, 0);
        var _ = Hosts.at(all.get(0), kv -> Hosts.map(kv).put("k", 0L));
        hosts.sleep(12_000);
      }
      assertThat(List.of("dead", "dead too")).as(KEPT).allMatch(name -> isFree(hosts, name));
      owner.resume();
      owner
          .spawn(
              "main",
              () -> {
                dead.forEach(Lease::close);
                client.close();
                return true;
              })
          .join();
      hosts.cluster.close();
    }

    private static List<Lease> lockTwice(ReplicatedKv kv) {
      List<Lease> leases = List.of(Lease.open(kv, LONG), Lease.open(kv.guardedBy(any -> {}), LONG));
      var _ = leases.get(0).lock("dead", LEASE);
      var _ = leases.get(1).lock("dead too", LEASE);
      return leases;
    }

    private static boolean step(
        Hosts hosts, ReplicatedKv kv, List<Machine> restarted, long millis) {
      try (Lease lease = Lease.open(kv, LONG);
          HeldLock lock = lease.lock("lock", LEASE);
          Lease ofGuarded = Lease.open(kv.guardedBy(any -> {}), LONG);
          HeldLock guarded = ofGuarded.lock("guarded", LEASE)) {
        restart(hosts, restarted, millis);
        for (int i = 0; i < 40; i++) {
          assertThat(List.of(lock, guarded))
              .as(LOST)
              .allMatch(held -> !isFree(hosts, held.name()) && held.isHeld());
          hosts.sleep(1_000);
        }
      }
      return true;
    }

    private static void restart(Hosts hosts, List<Machine> restarted, long stepMillis) {
      restarted.forEach(machine -> machine.crash(false));
      hosts.cluster.machines.forEach(machine -> machine.shiftClock(stepMillis));
      hosts.sleep(1_500);
      restarted.forEach(Machine::start);
      hosts.settle();
    }

    private static boolean isFree(Hosts hosts, String name) {
      return Hosts.at(
          hosts.cluster.machines.get(0),
          kv -> {
            try (Lease rival = Lease.open(kv, LEASE)) {
              return rival.tryLock(name) != null;
            }
          });
    }
  }

  private static String outputWith(String plant) {
    return SimulationJvm.of(Hosts.class).plant(plant).run(1, 2).output();
  }

  /** Odd seeds have three nodes, and even seeds one. */
  static final class Hosts {
    private final Kernel kernel = Kernel.current();
    private final Deployment cluster;
    private int elections;

    private Hosts(int nodes) {
      cluster =
          new Deployment(
              new Shape(nodes, 0, 0, 0, 0, SyncMode.NOWAL, 1_000, Duration.ofSeconds(30)),
              new SimNetwork(kernel));
      cluster.localReadsPercent = 100;
      kernel.onCount(Ledger.ELECTED, () -> elections++);
      new Operator(cluster).setUp();
      settle();
    }

    static void run(Kernel kernel) {
      Hosts hosts = new Hosts(kernel.seed() % 2 == 0 ? 1 : 3);
      if (hosts.cluster.machines.size() > 1) {
        hosts.suspend(hosts.machine(true));
        hosts.suspend(hosts.machine(false));
        hosts.stepAndReturn(hosts.machine(true), 3_600_000);
        hosts.stepAndReturn(hosts.machine(false), -3_600_000);
        hosts.suspendAll();
        hosts.suspendAndCutOff(hosts.machine(false));
      }
      hosts.step(hosts.cluster.machines, 60_000);
      hosts.step(hosts.cluster.machines, 7_200_000);
      hosts.step(hosts.cluster.machines, -60_000);
      hosts.cluster.close();
    }

    /* The calls begin at the wake, and the news of the other nodes arrives a moment later. */
    private void suspend(Machine sleeper) {
      ReadOptions recent = ReadOptions.stale(Duration.ofSeconds(2));
      Lease lease = at(sleeper, kv -> Lease.open(kv, LEASE));
      HeldLock lock = at(sleeper, kv -> lease.lock("lock", LEASE));
      KvMirror<String, Long> mirror = at(sleeper, kv -> map(kv).mirror(10, LEASE));
      for (int i = 0; i < 10; i++) {
        sleep(100);
        Operator.at(sleeper, node -> map(node.kv()).get("k"));
      }
      process(sleeper).suspend();
      Runnable mend = cutOff(sleeper);
      long written = kernel.nanos();
      Machine other =
          cluster.machines.stream().filter(each -> !each.equals(sleeper)).findFirst().orElseThrow();
      Operator.at(
          other,
          node -> {
            map(node.kv()).put("k", written);
            try (Lease rival = Lease.open(node.kv(), LEASE)) {
              rival.lock("lock", Duration.ofSeconds(30)).close();
            }
          });
      sleep(3_000);
      List<CompletableFuture<Object>> answers =
          List.of(
              sleeper.call(node -> map(node.kv()).getOrDefault("k", 0L)),
              sleeper.call(node -> Objects.requireNonNullElse(map(node.kv()).get("k", recent), 0L)),
              sleeper.call(node -> lock.isHeld() ? "held" : "lost"),
              sleeper.call(node -> mirror.age().toSeconds() < 3 ? "new" : "old"));
      process(sleeper).resume();
      sleep(100);
      mend.run();
      assertThat(answers)
          .map(CompletableFuture::join)
          .as(UNNOTICED)
          .containsExactly(written, written, "lost", "old");
      Operator.at(
          sleeper,
          node -> {
            mirror.close();
            lease.close();
          });
      settle();
    }

    /* The lease is long, so only the bound on the doubt ends the wait. */
    private void suspendAndCutOff(Machine sleeper) {
      Lease lease = at(sleeper, kv -> Lease.open(kv, Duration.ofSeconds(30)));
      CompletableFuture<Boolean> told = new CompletableFuture<>();
      Operator.at(sleeper, node -> lease.lock("lock", LEASE).onLost(() -> told.complete(true)));
      process(sleeper).suspend();
      Runnable mend = cutOff(sleeper);
      sleep(25_000);
      process(sleeper).resume();
      sleep(11_500);
      assertThat(told).as(UNNOTICED).isDone();
      mend.run();
      settle();
      Operator.at(sleeper, node -> lease.close());
    }

    private void suspendAll() {
      cluster.machines.forEach(machine -> process(machine).suspend());
      sleep(60_000);
      cluster.machines.forEach(machine -> process(machine).resume());
      sleep(700);
      long ts = at(machine(true), kv -> map(kv).put("k", 0L)).timestamp();
      assertThat(kernel.epochMillis() - LogTime.millisOf(ts)).as(UNNOTICED).isLessThan(1_000);
    }

    private void stepAndReturn(Machine machine, long millis) {
      step(List.of(machine), millis);
      step(List.of(machine), -millis);
    }

    private void step(List<Machine> stepped, long millis) {
      int before = elections;
      Operator.at(
          stepped.get(0),
          node -> {
            try (Lease lease = Lease.open(node.kv(), LEASE);
                HeldLock lock = lease.lock("lock", LEASE);
                Lease ofGuarded = Lease.open(node.kv().guardedBy(any -> {}), LEASE);
                HeldLock guarded = ofGuarded.lock("guarded", LEASE)) {
              stepped.forEach(machine -> machine.shiftClock(millis));
              for (int i = 0; i < 30; i++) { // the group follows the step after ten seconds at most
                long began = kernel.nanos();
                assertThat(lock.isHeld()).as(LOST).isTrue();
                assertThat(guarded.isHeld()).as(LOST).isTrue();
                assertThat(lease.tryLock("lock")).as(LOST).isNull();
                assertThat(map(node.kv()).get("none")).isNull();
                assertThat(kernel.nanos() - began).isLessThan(MILLISECONDS.toNanos(200));
                sleep(450);
              }
              if (millis > 0 && stepped.equals(cluster.machines)) {
                assertThat(LogTime.millisOf(node.kv().readTimestamp()))
                    .as("log time")
                    .isGreaterThan(System.currentTimeMillis() - 2_000);
              }
            }
          });
      assertThat(elections).isEqualTo(before);
    }

    private Runnable cutOff(Machine machine) {
      List<Runnable> mends =
          cluster.machines.stream()
              .map(other -> cluster.network.cut(other.name, machine.name))
              .toList();
      return () -> mends.forEach(Runnable::run);
    }

    private void settle() {
      cluster.awaitHealthy(Duration.ofMinutes(2));
      sleep(2_000);
    }

    private void sleep(long millis) {
      kernel.sleep(MILLISECONDS.toNanos(millis));
    }

    private Machine machine(boolean leads) {
      return cluster.machines.stream()
          .filter(each -> Objects.requireNonNull(each.life()).host.leadsAGroup() == leads)
          .findFirst()
          .orElseThrow();
    }

    private static SimProcess process(Machine machine) {
      return Objects.requireNonNull(machine.life()).process;
    }

    private static <T> T at(Machine machine, Function<ReplicatedKv, T> call) {
      return machine.call(node -> call.apply(node.kv())).join();
    }

    private static KvMap<String, Long> map(ReplicatedKv kv) {
      return kv.map("m/", Codec.utf8(), Codec.int64());
    }
  }
}
