// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.world.SimNetwork;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/**
 * The scenario that {@code .ci/simulate} runs for each seed: a cluster forms, and then goes through
 * a few storms under load. After each storm it must heal within a bound. At the end the histories
 * are judged.
 */
final class Scenario {

  private static final Duration HEALING = Duration.ofSeconds(120);

  private final Kernel kernel;
  private final Random random;
  private final Deployment deployment;

  private Scenario(Kernel kernel) {
    this.kernel = kernel;
    this.random = kernel.random();
    this.deployment = new Deployment(Shape.draw(random), new SimNetwork(kernel));
  }

  static void run(Kernel kernel) {
    new Scenario(kernel).run();
  }

  private void run() {
    kernel.note(deployment.shape.toString());
    Operator operator =
        new Operator(deployment, List.of(new byte[] {'a'}, new byte[] {'m'}, new byte[] {'z'}));
    Faults faults = new Faults(deployment, List::of);
    BadDays badDays = new BadDays(deployment);

    operator.setUp();
    strike(faults, random.nextInt(4), () -> {});
    heal(faults);
    operator.configure();
    deployment.awaitHealthy(HEALING);
    operator.spread();

    for (int storms = random.nextInt(1, 4); storms > 0; storms--) {
      if (random.nextBoolean()) {
        badDays.begin();
      }
      strike(
          faults,
          random.nextInt(5, 25),
          () -> {
            if (random.nextInt(3) == 0) {
              operator.begin();
            } else if (random.nextInt(6) == 0 && deployment.shape.isPlaced()) {
              operator.askWhatCanStop();
            }
          });
      faults.endAll();
      operator.finish();
      heal(faults);
    }

    if (deployment.shape.isPlaced() && deployment.shape.groups() == 0 && random.nextBoolean()) {
      badDays.recover();
    }
    kernel.note("STOP");
    deployment.close();
  }

  private void strike(Faults faults, int count, Runnable between) {
    int longestPause = List.of(300, 1_500, 3_000).get(random.nextInt(3));
    for (int i = 0; i < count; i++) {
      faults.strike();
      kernel.sleep(MILLISECONDS.toNanos(random.nextInt(longestPause)));
      between.run();
    }
  }

  private void heal(Faults faults) {
    faults.endAll();
    deployment.awaitHealthy(HEALING);
    kernel.note("HEALED");
  }
}
