// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.testkit.simulation.kernel.Kernel;

/** The scenario that {@code .ci/simulate} runs for each seed. */
final class Scenario {

  private Scenario() {}

  static void run(Kernel kernel) {
    throw new UnsupportedOperationException("name a scenario with --scenario");
  }
}
