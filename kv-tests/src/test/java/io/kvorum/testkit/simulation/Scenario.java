// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import io.kvorum.testkit.simulation.world.SimNetwork;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;

/**
 * The scenario that {@code .ci/simulate} runs for each seed: a cluster forms, and then goes through
 * a few storms under load. After each storm it must heal within a bound. At the end the histories
 * are judged.
 */
final class Scenario {

  private static final Duration HEALING = Duration.ofMinutes(2);

  private static final Duration MAX_PREPARED = Duration.ofMillis(1_500);

  private final Kernel kernel;
  private final Random random;
  private final Deployment deployment;
  private final Clients clients;
  private final Load load;
  private final Operator operator;
  private final Faults faults;
  private final BadDays badDays;
  private boolean mayStrike;

  private Scenario(Kernel kernel) {
    this.kernel = kernel;
    this.random = kernel.random();
    this.deployment = new Deployment(Shape.draw(random), new SimNetwork(kernel));
    this.clients = new Clients(deployment, deployment.callers);
    this.load = new Load(kernel, deployment.callers);
    this.operator = new Operator(deployment);
    this.faults = new Faults(deployment, clients, operator::askWhatCanStop);
    this.badDays = new BadDays(deployment);
  }

  static void run(Kernel kernel) {
    RarePaths.list(kernel);
    new Scenario(kernel).run();
  }

  private void run() {
    kernel.note(deployment.shape.toString());
    strikeAt("step: a move has closed its range", "RangeMigration.give");
    operator.setUp();
    strike(random.nextInt(4), () -> {});
    faults.endAll();
    operator.finish();
    heal();
    operator.configure();
    boolean isSpreadEarly = random.nextInt(3) > 0;
    if (isSpreadEarly) {
      operator.spread();
    }
    heal();

    clients.start();
    kernel.sleep(SECONDS.toNanos(1));
    load.quiet(true);
    load.start();
    stayQuiet(MILLISECONDS.toNanos(random.nextInt(12_000)));
    load.quiet(false);
    if (!isSpreadEarly) {
      operator.spread();
    }
    for (int storms = random.nextInt(1, 4); storms > 0; storms--) {
      storm();
    }
    if (random.nextInt(8) == 0) { // nothing that the faults have left may hold a call up for long
      load.quiet(true);
      kernel.sleep(Load.SETTLING_NANOS + SECONDS.toNanos(3));
    }
    load.stop();
    load.judge(Objects.requireNonNull(deployment.any().node()).kv());
    clients.stop();

    if (deployment.shape.isPlaced() && deployment.shape.groups() == 0 && random.nextBoolean()) {
      badDays.recover();
    } else if (deployment.shape.isPlaced() && random.nextInt(3) == 0) {
      if (random.nextInt(3) == 0) {
        badDays.leaveVolumesOver();
      } else if (deployment.shape.groups() > 0) {
        badDays.refuseCopies();
      } else {
        badDays.restore();
      }
    }
    kernel.note("STOP");
    deployment.close();
  }

  /* Without a fault no transaction holds its locks for long, whatever its caller does. */
  private void stayQuiet(long nanos) {
    Map<TransactionId, Long> since = new HashMap<>();
    for (long end = kernel.nanos() + nanos; kernel.nanos() < end; ) {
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
    if (random.nextBoolean()) {
      String seeds = deployment.seeds();
      badDays.begin();
      if (!seeds.equals(deployment.seeds())) {
        clients.stop();
        clients.start();
      }
    }
    strike(
        random.nextInt(5, 30),
        () -> {
          if (random.nextInt(3) == 0) {
            operator.begin();
          } else if (random.nextInt(3) == 0) {
            operator.askWhatCanStop(deployment.any());
          }
        });
    faults.endAll();
    operator.finish();
    heal();
  }

  private void strike(int count, Runnable between) {
    int longestPause = List.of(300, 1_500, 3_000).get(random.nextInt(3));
    for (int i = 0; i < count; i++) {
      faults.strike();
      mayStrike = true;
      kernel.sleep(MILLISECONDS.toNanos(random.nextInt(longestPause)));
      mayStrike = false;
      between.run();
    }
  }

  /* A step of a few milliseconds would hardly ever meet a fault by chance. */
  private void strikeAt(String step, String method) {
    SimProcess world = SimProcess.current();
    kernel.countCalls(step, method);
    kernel.onCount(
        step,
        () ->
            world.later(
                0,
                () -> {
                  if (mayStrike) {
                    faults.strike();
                  }
                }));
  }

  private void heal() {
    deployment.awaitHealthy(HEALING);
    kernel.note("HEALED");
  }
}
