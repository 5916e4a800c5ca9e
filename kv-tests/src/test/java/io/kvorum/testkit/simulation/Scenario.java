// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import io.kvorum.testkit.simulation.world.Ledger;
import io.kvorum.testkit.simulation.world.SimNetwork;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * The scenario that {@code .ci/simulate} runs for each seed: a cluster forms, and then goes through
 * a few storms under load. After each storm it must heal within a bound. At the end the histories
 * are judged.
 */
final class Scenario {

  private static final Duration HEALING = Duration.ofMinutes(2);

  private static final Duration MAX_PREPARED = Duration.ofMillis(1_500);

  /** The longest stall of a call site, in a storm and between storms. */
  private static final long LONG_STALL_NANOS = SECONDS.toNanos(2);

  private static final long SHORT_STALL_NANOS = MILLISECONDS.toNanos(5);

  private final Kernel kernel;
  private final Random random;
  private final Deployment deployment;
  private final Clients clients;
  private final Load load;
  private final Operator operator;
  private final Faults faults;
  private final BadDays badDays;
  private final Replicas replicas;
  private final FailingMoves moves = new FailingMoves();
  private boolean mayStrike;

  private Scenario(Kernel kernel) {
    this.kernel = kernel;
    this.random = kernel.random();
    this.deployment =
        new Deployment(Shape.draw(random), Limits.draw(random), new SimNetwork(kernel));
    deployment.localReadsPercent = List.of(0, 70, 100).get(random.nextInt(3));
    deployment.driftPerMille = List.of(0, 10).get(random.nextInt(2));
    this.clients = new Clients(deployment, deployment.callers);
    this.load = new Load(kernel, deployment.callers, deployment.limits);
    this.operator = new Operator(deployment, load.splitKeys(), load.maySplitAnywhere);
    this.faults =
        new Faults(
            deployment,
            clients,
            machine -> {
              operator.askWhatCanStop(machine);
              load.burst(false);
            });
    this.replicas = new Replicas(deployment);
    this.badDays = new BadDays(deployment);
  }

  static void run(Kernel kernel) {
    RarePaths.list(kernel);
    new Scenario(kernel).run();
  }

  private void run() {
    kernel.note(
        deployment.shape
            + ", "
            + deployment.limits
            + ", localReads="
            + deployment.localReadsPercent
            + "%");
    Limits.drawSizes(kernel);
    kernel.stalls().pick(List.of(0, 2, 3, 6).get(random.nextInt(4)));
    meetSteps();
    form();
    boolean isSpreadEarly = random.nextInt(3) > 0;
    if (isSpreadEarly) {
      operator.spread();
    }
    heal();

    clients.start();
    kernel.sleep(SECONDS.toNanos(1));
    load.quiet(true);
    load.start();
    load.checkPromises();
    long quietUntil =
        kernel.nanos()
            + MILLISECONDS.toNanos(random.nextInt(random.nextInt(4) == 0 ? 10_000 : 2_000));
    CompletableFuture<Boolean> tour =
        SimProcess.current()
            .spawn(
                "tour",
                () -> {
                  load.readBacks.tour();
                  return true;
                });
    stayQuiet(() -> kernel.nanos() < quietUntil || !tour.isDone());
    var _ = tour.join();
    load.quiet(false);
    if (random.nextInt(4) == 0) {
      faults.fillAllDisks();
    }
    if (!isSpreadEarly) {
      operator.spread();
    }
    if (deployment.shape.groups() > 0 && random.nextInt(3) > 0) {
      repeatMoveAfterWrites();
    }
    for (int storms = random.nextInt(4) == 0 ? 2 : 1; storms > 0; storms--) {
      kernel.stalls().limit(LONG_STALL_NANOS);
      for (int sprints = load.isAlone ? 3 : 2; sprints > 0; sprints--) {
        load.sprint(borders -> moves.failNowAndThen(() -> operator.stir(borders)));
      }
      storm();
    }
    if (deployment.shape.groups() > 0 && random.nextInt(4) == 0) {
      retireGroup();
    }
    if (random.nextInt(5) == 0) {
      endWithBrokenMinority();
    } else {
      endHealthy();
    }
    kernel.note("STOP");
    deployment.close();
  }

  private void form() {
    operator.setUp();
    strike(random.nextInt(4), () -> {});
    faults.endAll();
    operator.finish();
    heal();
    operator.configure();
  }

  private void repeatMoveAfterWrites() {
    ReadBacks keys = load.readBacks;
    moves.failOnce(
        () -> operator.move(ReadBacks.RANGE), keys.prepareWrites(), keys.prepareWrites());
    load.anywhere(keys::checkAll);
  }

  private void retireGroup() {
    load.mayLoseOldVersions();
    operator.beginToRetire();
    strike(random.nextInt(4), () -> {});
    faults.endAll();
    operator.finish();
    operator.retire();
    heal();
  }

  /* The judges make calls on all keys, and fail the seed unless these succeed within a minute. */
  private void endWithBrokenMinority() {
    Runnable mend = faults.breakOne();
    strike(random.nextInt(6), () -> {});
    faults.endAll();
    load.stop();
    judge(faults.sound());
    clients.stop();
    mend.run();
    operator.finish();
  }

  private void endHealthy() {
    if (random.nextInt(8) == 0) { // nothing that the faults have left may hold a call up for long
      kernel.stalls().limit(0);
      load.quiet(true);
      kernel.sleep(Load.SETTLING_NANOS + SECONDS.toNanos(3));
      load.quiet(false);
    }
    load.stop();
    judge(deployment.machines);
    clients.stop();
    Leftovers.awaitNone(deployment.machines);
    replicas.compareAtOnePosition(deployment.machines);

    Shape shape = deployment.shape;
    if (shape.isPlaced() && shape.groups() == 0 && random.nextInt(4) > 0) {
      load.mayLoseCommits();
      load.start();
      if (random.nextBoolean()) {
        badDays.recover();
      } else {
        badDays.restore();
      }
      load.stop();
      judge(deployment.machines);
      replicas.compareAtOnePosition(deployment.machines);
    } else if (shape.isPlaced() && random.nextInt(4) == 0) {
      if (shape.groups() > 0 && random.nextBoolean()) {
        badDays.refuseCopies();
      } else {
        badDays.leaveVolumesOver();
      }
    } else {
      load.checkLargePromises();
    }
  }

  private void judge(List<Machine> sound) {
    long end = kernel.nanos() + HEALING.toNanos();
    Machine machine = sound.get(random.nextInt(sound.size()));
    KvNode node;
    while ((node = machine.node()) == null
        || !machine.call(started -> started.live().isYes()).join()) {
      if (kernel.nanos() > end) {
        throw new AssertionError(machine + " does not run, though a majority is sound");
      }
      kernel.sleep(MILLISECONDS.toNanos(500));
    }
    load.judge(node.kv());
  }

  /* Without a fault no transaction holds its locks for long, whatever its caller does. */
  private void stayQuiet(BooleanSupplier goesOn) {
    Map<TransactionId, Long> since = new HashMap<>();
    while (goesOn.getAsBoolean()) {
      kernel.sleep(MILLISECONDS.toNanos(250));
      for (Machine machine : deployment.machines) {
        for (TransactionId id : Objects.requireNonNull(machine.life()).host.prepared()) {
          if (kernel.nanos() - since.computeIfAbsent(id, first -> kernel.nanos())
              > MAX_PREPARED.toNanos()) {
            throw new AssertionError(
                "a transaction is prepared at "
                    + machine
                    + " for over "
                    + MAX_PREPARED
                    + ", although there was no fault");
          }
        }
      }
    }
  }

  private void storm() {
    String seeds = deployment.seeds();
    badDays.begin();
    if (!seeds.equals(deployment.seeds())) {
      clients.stop();
      clients.start();
    }
    kernel.stalls().renew();
    strike(
        random.nextInt(5, 22),
        () -> {
          if (random.nextBoolean()) {
            operator.begin();
          } else if (random.nextInt(3) == 0) {
            operator.askWhatCanStop(deployment.any());
          }
        });
    kernel.stalls().limit(SHORT_STALL_NANOS);
    faults.endAll();
    operator.finish();
    badDays.end();
    heal();
    replicas.compare(deployment.machines);
  }

  private void strike(int count, Runnable between) {
    int longestPause = List.of(300, 1_500, 2_500).get(random.nextInt(3));
    for (int i = 0; i < count; i++) {
      faults.strike();
      mayStrike = true;
      kernel.sleep(MILLISECONDS.toNanos(random.nextInt(longestPause)));
      mayStrike = false;
      between.run();
    }
  }

  /* A step of a few milliseconds would hardly ever meet a fault or a second call by chance. */
  private void meetSteps() {
    kernel.onCount(Ledger.ELECTED, () -> load.burst(true));
    at("a lease ends", "interpret.Leases.end", () -> load.burst(false));
    at("a move catches up", "RangeMigration.catchUp", () -> load.burst(true));
    at("a move has closed its range", "RangeMigration.give", () -> strikeOneIn(2));
    at("a move has a step", "RangeMigration.step", () -> load.burst(false));
    at(
        "a commit over groups is decided",
        "TwoPhaseCommit.sendDecision",
        () -> {
          strikeOneIn(100);
          load.burst(false);
        });
  }

  private void at(String step, String method, Runnable reaction) {
    SimProcess world = SimProcess.current();
    kernel.countCalls("step: " + step, method);
    kernel.onCount("step: " + step, () -> world.later(0, reaction));
  }

  private void strikeOneIn(int times) {
    if (mayStrike && random.nextInt(times) == 0) {
      faults.strike();
    }
  }

  private void heal() {
    deployment.awaitHealthy(HEALING);
    kernel.note("HEALED");
  }
}
