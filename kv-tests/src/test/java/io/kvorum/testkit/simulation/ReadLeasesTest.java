// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Counter;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvException;
import io.kvorum.api.KvListing;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.SyncMode;
import io.kvorum.api.internal.ReadCounts;
import io.kvorum.records.Table;
import io.kvorum.testkit.history.Latin;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import io.kvorum.testkit.simulation.kernel.SimulationJvm;
import io.kvorum.testkit.simulation.world.SimNetwork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Every node reads locally while a counter rises and values expire. A lease matters only for
 * moments, which few seeds of {@link Scenario} hit, so these scenarios aim at them.
 */
@Tag("slow")
final class ReadLeasesTest {
  private static final int SEEDS = 3;
  private static final int SEEDS_OF_A_CONTROL = 12;
  private static final String STALE = "a local read is stale";

  @Test
  @Tag("gate")
  void noReadIsStale() {
    SimulationJvm.Run run = SimulationJvm.of(UnderFaults.class).run(1, SEEDS);
    assertThat(run.hasPassed()).as(run.output()).isTrue();
  }

  @Test
  @Tag("gate")
  void aLostOrSlowHolderCostsLittle() {
    SimulationJvm.Run run = SimulationJvm.of(Costs.class).run(1, 2);
    assertThat(run.hasPassed()).as(run.output()).isTrue();
  }

  @Test
  void aHolderIsJudgedByTheTimeThatItCostsWrites() {
    SimulationJvm.Run run = SimulationJvm.of(Pauses.class).run(1, 2);
    assertThat(run.hasPassed()).as(run.output()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "leases_wrong_commits_unconfirmed",
        "leases_wrong_ignores_floor",
        "leases_wrong_notes_late",
        "leases_wrong_does_not_wait",
        "leases_wrong_ignores_drift",
        "LeaseNeverEnds",
        "RequestProlongsLease",
        "ReadIgnoresExpiry"
      })
  void aPlantedFaultIsFound(String plant) {
    SimulationJvm.Run run =
        SimulationJvm.of(UnderFaults.class).plant("targeted/" + plant).run(1, SEEDS_OF_A_CONTROL);
    assertThat(run.output()).contains(STALE);
  }

  @Test
  @Tag("gate")
  void aListingByAnIndexWaitsOnlyForItsOwnRows() {
    SimulationJvm.Run run = SimulationJvm.of(Listings.class).run(1, 2);
    assertThat(run.hasPassed()).as(run.output()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"ListingIgnoresRows", "ListingIgnoresLaterBatches"})
  void aStaleListingIsFound(String plant) {
    SimulationJvm.Run run = SimulationJvm.of(Listings.class).plant("targeted/" + plant).run(1, 2);
    assertThat(run.output()).contains(STALE);
  }

  /** The leader rewrites a row, and a follower lists rows by an index right afterwards. */
  static final class Listings {
    private static final int ROWS = 70; // more than a batch of a stream

    record Row(int id, String owner, int value) {}

    static void run(Kernel kernel) {
      Nodes nodes = new Nodes(3, 0);
      Machine leader = nodes.leader();
      Machine follower = nodes.followers().get(0);
      Table<Integer, Row> atLeader = leader.call(node -> open(node.kv())).join();
      Table<Integer, Row> atFollower = follower.call(node -> open(node.kv())).join();
      Consumer<Row> write =
          row ->
              leader
                  .call(node -> {
                    atLeader.put(row);
                    return true;
                  })
                  .join();
      write.accept(new Row(-1, "quiet", 0));
      write.accept(new Row(-2, "idle", 0));
      write.accept(new Row(-3, "still", 0));
      IntStream.range(0, ROWS).forEach(id -> write.accept(new Row(id, "busy", 0)));
      nodes.isOver = true;
      nodes.sleep(100);

      KvListing<Row> all = atFollower.entriesBy("owner").map(KvEntry::getValue);
      for (int value = 1; value <= 10; value++) {
        Row first = new Row(0, "busy", value);
        write.accept(first);
        long asked = nodes.reads(follower, ReadCounts.Way.ASKED);
        assertThat(follower.call(node -> all.under("quiet").page(null, 5).items()).join())
            .hasSize(1);
        assertThat(nodes.reads(follower, ReadCounts.Way.ASKED)).isEqualTo(asked);
        assertThat(follower.call(node -> all.under("busy").page(null, 5).items()).join())
            .as(STALE)
            .startsWith(first);

        write.accept(new Row(ROWS, "new" + value, 0)); // its entry lies between the merged ones
        KvListing<Row> quiet = all.under("quiet");
        KvListing<Row> merged = all.underAny(List.of("idle", "quiet"));
        asked = nodes.reads(follower, ReadCounts.Way.ASKED);
        assertThat(
                follower
                    .call(node ->
                        List.of(
                            quiet.count(),
                            merged.count(),
                            all.from("idle").to("j").counts().count(),
                            (long) all.from("p").skip(1).page(null, 5).items().size(),
                            (long) merged.page(null, 5).items().size(),
                            (long) merged.skip(1).page(null, 5).items().size()))
                    .join())
            .containsExactly(1L, 2L, 1L, 1L, 2L, 1L);
        assertThat(nodes.reads(follower, ReadCounts.Way.ASKED)).isEqualTo(asked);

        Row second = new Row(1, "busy", value);
        write.accept(second);
        assertThat(follower.call(node -> all.under("busy").skip(1).first()).join())
            .as(STALE)
            .isEqualTo(second);
        write.accept(new Row(ROWS + value, "more", 0));
        assertThat(follower.call(node -> all.under("more").count()).join())
            .as(STALE)
            .isEqualTo(value);

        Row last = new Row(ROWS - 1, "busy", value);
        write.accept(last);
        assertThat(follower.call(node -> all.under("busy").stream().toList()).join())
            .as(STALE)
            .hasSize(ROWS)
            .endsWith(last);
      }
      nodes.close();
    }

    private static Table<Integer, Row> open(ReplicatedKv kv) {
      return Table.builder("rows", Row.class, "id", Integer.class).index("owner", "owner").open(kv);
    }
  }

  /** The nodes, their readers, and one writer. */
  private static final class Nodes {
    final Kernel kernel = Kernel.current();
    final Deployment cluster;
    private final Map<Machine, Integer> readLives = new HashMap<>();
    private final List<CompletableFuture<Boolean>> readers = new ArrayList<>();
    private final List<Throwable> violations = new ArrayList<>();
    private boolean isOver;
    private long highest; // that was acknowledged or read
    private long expiring; // the number of the newest value that expires
    private long expired; // the number of the newest value that a read has found gone

    Nodes(int count, int driftPerMille) {
      cluster =
          new Deployment(
              new Shape(count, 0, 0, 0, 0, SyncMode.NOWAL, 1_000, Duration.ofSeconds(30)),
              new SimNetwork(kernel));
      cluster.localReadsPercent = 100;
      cluster.driftPerMille = driftPerMille;
      new Operator(cluster).setUp();
      settle();
    }

    /** Waits until all nodes are ready and read, and those that may have leases have them. */
    void settle() {
      cluster.awaitHealthy(Duration.ofMinutes(2));
      for (Machine machine : cluster.machines) {
        if (!Objects.equals(readLives.put(machine, machine.lives()), machine.lives())) {
          int life = machine.lives();
          readers.add(
              machine.call(node ->
                  read(
                      node.kv().withTimeout(Duration.ofMillis(50)),
                      () -> machine.runs() && machine.lives() == life)));
        }
      }
      sleep(600);
    }

    private boolean read(ReplicatedKv kv, BooleanSupplier runs) {
      Counter counter = kv.counter("c");
      while (!isOver && runs.getAsBoolean()) {
        try {
          long before = highest;
          long value = kernel.random().nextBoolean() ? counter.get() : kv.transact(counter::get);
          highest = Math.max(highest, value);
          assertThat(value).as(STALE).isGreaterThanOrEqualTo(before);
          readExpiring(kv);
        } catch (KvException e) {
          kernel.count("reads without a leader");
        } catch (AssertionError e) {
          violations.add(e);
        }
        sleep(1 + kernel.random().nextInt(12));
      }
      return true;
    }

    private void readExpiring(ReplicatedKv kv) {
      long number = expiring;
      boolean wasGone = number <= expired;
      if (kv.get(Latin.bytes("e" + number)) == null) {
        expired = Math.max(expired, number);
      } else {
        assertThat(wasGone).as(STALE + ": an expired value is back").isFalse();
      }
    }

    /** Writes at a node for so long. Returns how long each write took, in milliseconds. */
    List<Long> write(Machine at, long millis) {
      List<Long> took =
          at.call(node -> write(node.kv(), kernel.nanos() + MILLISECONDS.toNanos(millis))).join();
      assertThat(violations).isEmpty();
      return took;
    }

    private List<Long> write(ReplicatedKv kv, long end) {
      List<Long> took = new ArrayList<>();
      while (kernel.nanos() < end) {
        long began = kernel.nanos();
        long value = kv.counter("c").increment();
        highest = Math.max(highest, value);
        if (expiring <= expired) {
          long number = expiring + 1;
          kv.put(Latin.bytes("e" + number), Latin.bytes("v"), Duration.ofMillis(60));
          expiring = number;
        }
        took.add(NANOSECONDS.toMillis(kernel.nanos() - began));
        sleep(kernel.random().nextInt(20));
      }
      return took;
    }

    void sleep(long millis) {
      kernel.sleep(MILLISECONDS.toNanos(millis));
    }

    Machine leader() {
      return cluster.machines.stream()
          .filter(machine ->
              machine.runs() && Objects.requireNonNull(machine.life()).host.leadsAGroup())
          .findFirst()
          .orElseThrow();
    }

    /** In a random order. */
    List<Machine> followers() {
      List<Machine> followers = new ArrayList<>(cluster.machines);
      followers.remove(leader());
      Collections.shuffle(followers, kernel.random());
      return followers;
    }

    Runnable isolate(Machine lost) {
      List<Runnable> repairs = new ArrayList<>();
      for (Machine other : cluster.machines) {
        repairs.add(cluster.network.cut(lost.name, other.name));
        repairs.add(cluster.network.cut(other.name, lost.name));
      }
      return () -> repairs.forEach(Runnable::run);
    }

    Runnable pause(Machine paused) {
      SimProcess process = Objects.requireNonNull(paused.life()).process;
      process.pause();
      return process::resume;
    }

    CompletableFuture<Boolean> handOver(Machine to) {
      return leader()
          .call(node -> {
            node.transferLeadership(to.id, Duration.ofSeconds(10));
            return true;
          });
    }

    long reads(Machine at, ReadCounts.Way way) {
      return at.call(node -> node.kv().internals().reads(way)).join();
    }

    void close() {
      isOver = true;
      readers.forEach(CompletableFuture::join);
      assertThat(violations).isEmpty();
      cluster.close();
    }
  }

  static final class UnderFaults {
    private final Nodes nodes = new Nodes(Kernel.current().random().nextInt(3) == 0 ? 5 : 3, 240);

    static void run(Kernel kernel) {
      UnderFaults scenario = new UnderFaults();
      List<Consumer<Machine>> episodes =
          new ArrayList<>(
              List.of(
                  scenario::cutOff,
                  scenario::handOverWithout,
                  scenario::pause,
                  scenario::restart,
                  scenario::slowLink));
      Collections.shuffle(episodes, kernel.random());
      for (Consumer<Machine> episode : episodes) {
        var _ = scenario.nodes.write(scenario.nodes.leader(), 300);
        episode.accept(scenario.nodes.followers().get(0));
        scenario.nodes.settle();
        scenario.nodes.sleep(1_500); // a holder that has held up writes gets no lease for a while
      }
      scenario.nodes.close();
    }

    /* Its wall clock falls back, so that only the monotonic one ends the lease. */
    private void cutOff(Machine holder) {
      Runnable repair = nodes.isolate(holder);
      holder.shiftClock(-400);
      var _ = nodes.write(nodes.leader(), 1_200);
      holder.shiftClock(400);
      repair.run();
    }

    private void handOverWithout(Machine holder) {
      Machine successor =
          nodes.followers().stream().filter(each -> !each.equals(holder)).findFirst().orElseThrow();
      Runnable repair = nodes.isolate(holder);
      var _ = nodes.handOver(successor).join();
      var _ = nodes.write(successor, 1_000);
      repair.run();
    }

    private void pause(Machine holder) {
      Runnable resume = nodes.pause(holder);
      var _ = nodes.write(nodes.leader(), nodes.kernel.random().nextInt(1_500));
      resume.run();
    }

    private void restart(Machine holder) {
      holder.crash(nodes.kernel.random().nextBoolean());
      holder.start();
      var _ = nodes.write(nodes.leader(), 1_200);
    }

    /* Each new leader grants new leases, whose answers overtake the entries. */
    private void slowLink(Machine holder) {
      Runnable repair = nodes.cluster.network.delay(holder.name, MILLISECONDS.toNanos(25));
      for (int i = 0; i < 8; i++) {
        Machine successor =
            nodes.followers().stream()
                .filter(each -> !each.equals(holder))
                .findFirst()
                .orElseThrow();
        var _ = nodes.handOver(successor).join();
        var _ = nodes.write(successor, 600);
      }
      repair.run();
    }
  }

  /** Nodes stand still again and again, as in garbage collections. */
  static final class Pauses {
    private final Nodes nodes = new Nodes(3, 0);
    private final Machine leader = nodes.leader();

    static void run(Kernel kernel) {
      Pauses scenario = new Pauses();
      Machine holder = scenario.nodes.followers().get(0);
      scenario.writeWhilePausing(holder, 300, 4_000, 4);
      scenario.writeWhilePausing(scenario.leader, 160, 240, 50);
      assertThat(scenario.problems()).noneMatch(problem -> problem.contains(Costs.LOSES));

      scenario.writeWhilePausing(holder, 160, 240, 60);
      assertThat(scenario.problems())
          .filteredOn(problem -> problem.contains(Costs.LOSES))
          .singleElement()
          .asString()
          .startsWith(holder.id);
      long before = scenario.delayedMillis();
      scenario.writeWhilePausing(holder, 160, 240, 50);
      assertThat(scenario.delayedMillis() - before).isLessThan(50 * 240 / 4);
      scenario.nodes.close();
    }

    private void writeWhilePausing(Machine paused, long millis, long everyMillis, int times) {
      SimProcess timers = SimProcess.current();
      for (int i = 0; i < times; i++) {
        timers.later(
            MILLISECONDS.toNanos(i * everyMillis),
            () -> timers.later(MILLISECONDS.toNanos(millis), nodes.pause(paused)));
      }
      var _ = nodes.write(leader, times * everyMillis);
    }

    private long delayedMillis() {
      return NANOSECONDS.toMillis(
          leader.call(node -> node.kv().internals().delayedByHoldersNanos()).join());
    }

    private List<String> problems() {
      return leader.call(node -> node.cluster().diagnose().problems()).join();
    }
  }

  static final class Costs {
    private static final long QUICK_MILLIS = 150;
    private static final long LEASE_MILLIS = 800;
    private static final String LOSES = "keeps losing its read lease";

    private final Nodes nodes = new Nodes(5, 0);

    static void run(Kernel kernel) {
      Costs scenario = new Costs();
      scenario.readsNeedNoMessage();
      scenario.plannedStepsWaitForNoLease();
      scenario.aPausedLeaderBlamesNobody();
      scenario.aCrashHoldsWritesOnce();
      scenario.aSlowHolderStopsBeingOne();
      scenario.aRemovalWaitsForNoLease();
      scenario.nodes.close();
    }

    private void readsNeedNoMessage() {
      for (Machine machine : nodes.cluster.machines) {
        long asked = nodes.reads(machine, ReadCounts.Way.ASKED);
        long local = nodes.reads(machine, ReadCounts.Way.LOCAL);
        nodes.sleep(700);
        assertThat(nodes.reads(machine, ReadCounts.Way.ASKED)).isEqualTo(asked);
        assertThat(nodes.reads(machine, ReadCounts.Way.LOCAL)).isGreaterThan(local + 100);
        var _ =
            machine
                .call(node -> node.kv().get(Latin.bytes("k"), ReadOptions.linearizable()))
                .join();
        assertThat(nodes.reads(machine, ReadCounts.Way.LINEARIZABLE)).isPositive();
      }
    }

    private void plannedStepsWaitForNoLease() {
      List<Machine> followers = nodes.followers();
      CompletableFuture<?> stopped = followers.get(0).stop();
      assertThat(nodes.write(followers.get(1), 300)).allMatch(millis -> millis < QUICK_MILLIS);
      var _ = stopped.join();
      CompletableFuture<Boolean> moved = nodes.handOver(followers.get(2));
      assertThat(nodes.write(followers.get(1), 1_500)).allMatch(millis -> millis < QUICK_MILLIS);
      assertThat(moved).isCompletedWithValue(true);
      followers.get(0).start();
      nodes.settle();
    }

    private void aPausedLeaderBlamesNobody() {
      Machine leader = nodes.leader();
      for (int i = 0; i < 4; i++) {
        SimProcess.current()
            .later(
                MILLISECONDS.toNanos(100),
                () -> SimProcess.current().later(MILLISECONDS.toNanos(450), nodes.pause(leader)));
        var _ = nodes.write(leader, 1_800);
      }
      assertThat(problems()).noneMatch(problem -> problem.contains(LOSES));
    }

    private void aCrashHoldsWritesOnce() {
      Machine holder = nodes.followers().get(0);
      holder.crash(true);
      assertThat(nodes.write(nodes.leader(), 2_500))
          .filteredOn(millis -> millis >= QUICK_MILLIS)
          .singleElement()
          .matches(millis -> millis < LEASE_MILLIS + QUICK_MILLIS);
      assertThat(nodes.leader().call(node -> node.kv().internals().delayedByHoldersNanos()).join())
          .isGreaterThan(MILLISECONDS.toNanos(LEASE_MILLIS / 2));
      holder.start();
      nodes.settle();
    }

    private void aSlowHolderStopsBeingOne() {
      Machine holder = nodes.followers().get(0);
      for (int i = 0; i < 3; i++) {
        nodes.sleep(4_500);
        Runnable resume = nodes.pause(holder);
        var _ = nodes.write(nodes.leader(), 1_000);
        resume.run();
      }
      nodes.sleep(500);
      assertThat(problems())
          .filteredOn(problem -> problem.contains(LOSES))
          .singleElement()
          .asString()
          .startsWith(holder.id);
      Machine far =
          nodes.followers().stream().filter(each -> !each.equals(holder)).findFirst().orElseThrow();
      Runnable repair = nodes.cluster.network.delay(far.name, MILLISECONDS.toNanos(250));
      var _ = nodes.write(nodes.leader(), 2_000);
      assertThat(
              nodes.write(nodes.leader(), 3_000).stream()
                  .filter(millis -> millis >= 50)
                  .mapToLong(Long::longValue)
                  .sum())
          .isLessThan(1_000);
      repair.run();
      nodes.settle();
    }

    private void aRemovalWaitsForNoLease() {
      Machine leaving = nodes.followers().get(0);
      leaving.isLeaving = true;
      CompletableFuture<Long> removed =
          nodes
              .leader()
              .call(node -> {
                long began = nodes.kernel.nanos();
                node.removeMember(leaving.id, Duration.ofSeconds(10));
                return NANOSECONDS.toMillis(nodes.kernel.nanos() - began);
              });
      assertThat(nodes.write(nodes.leader(), 1_500)).allMatch(millis -> millis < QUICK_MILLIS);
      assertThat(removed.join()).isLessThan(LEASE_MILLIS / 2);
    }

    private List<String> problems() {
      return nodes.leader().call(node -> node.cluster().diagnose().problems()).join();
    }
  }
}
