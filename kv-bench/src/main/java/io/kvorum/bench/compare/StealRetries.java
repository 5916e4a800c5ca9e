// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import java.io.IOException;
import java.util.function.Function;
import picocli.CommandLine.Option;

/** The option that repeats a round from which the host has stolen processor time. */
final class StealRetries {

  static final int MAX = 100;

  @Option(
      names = "--steal-retries",
      paramLabel = "N",
      description =
          "Repeat a round that CPU steal has disturbed, up to N times. The attempt with the least"
              + " steal counts. Default: 0.")
  private int retries;

  /** Measures one round. */
  interface Attempt<T> {
    T run() throws IOException, InterruptedException;
  }

  int count() {
    return retries;
  }

  /** Chooses by steal alone, so that a system's own slow rounds still count. */
  <T> T leastStolen(Attempt<T> attempt, Function<T, Disturbance> disturbance)
      throws IOException, InterruptedException {
    T best = attempt.run();
    for (int i = 0; i < retries && disturbance.apply(best).stolen(); i++) {
      T next = attempt.run();
      if (disturbance.apply(next).stolenShare() < disturbance.apply(best).stolenShare()) {
        best = next;
      }
    }
    return best;
  }
}
