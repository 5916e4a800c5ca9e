// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.groups;

import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.LoadFailedException;
import io.kvorum.bench.driver.RoundResult;
import io.kvorum.bench.driver.SharedRound;
import io.kvorum.bench.driver.Workload;
import io.kvorum.bench.peer.kvorum.KvorumRing;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;

/**
 * The processor time of the busiest node for each put of the whole cluster, with three nodes and
 * three groups and with six of each. Each group gets the same load, and each node sends puts to all
 * groups.
 *
 * @param perGroup puts in a second
 */
record PutCost(int perGroup, Busiest three, Busiest six) {

  private static final int KEYS = 60_000;
  private static final int IN_FLIGHT = 16; // of a node

  /**
   * One cluster.
   *
   * @param perSecond puts that all its groups have carried out
   */
  record Busiest(double microsPerPut, double perSecond, long errors) {}

  /**
   * @param logs receives the output of the processes
   */
  static PutCost measure(Path folder, Path logs, int perGroup, Schedule schedule)
      throws IOException, InterruptedException {
    return new PutCost(
        perGroup,
        measure(3, folder, logs, perGroup, schedule),
        measure(6, folder, logs, perGroup, schedule));
  }

  private static Busiest measure(int count, Path folder, Path logs, int perGroup, Schedule schedule)
      throws IOException, InterruptedException {
    try (NodeProcesses nodes = new NodeProcesses()) {
      nodes.start(KvorumRing.class, count, KEYS, folder, logs);
      nodes.awaitReady();
      LoadCase load = new LoadCase(Workload.PUT, IN_FLIGHT * count, perGroup * count);
      if (schedule.warmup() > 0) {
        SharedRound _ =
            nodes.run(LoadCase.closed(Workload.PUT, count), count * schedule.warmup() / 2, null);
        var _ = nodes.run(load, schedule.warmup(), null);
      }
      NodeProcesses.Used before = nodes.used();
      RoundResult result = nodes.run(load, schedule.rounds() * schedule.seconds(), null).sum();
      double most = nodes.used().since(before).busiest();
      if (result.operations() == 0) {
        throw new LoadFailedException("no put has succeeded: " + result.firstError(), null);
      }
      return new Busiest(most / result.operations(), result.perSecond(), result.errors());
    }
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "processor time of the busiest node for a put: %,.0f us with six nodes and groups at %,.0f/s, %,.0f us with"
            + " three at %,.0f/s; ratio %.2f; failed calls: %d",
        six.microsPerPut(),
        six.perSecond(),
        three.microsPerPut(),
        three.perSecond(),
        six.microsPerPut() / three.microsPerPut(),
        six.errors() + three.errors());
  }
}
