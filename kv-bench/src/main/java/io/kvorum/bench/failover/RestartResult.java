// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.failover;

import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/**
 * The cost of a rolling restart.
 *
 * @param system this tree, or the earlier release
 */
record RestartResult(String system, List<Restart> restarts) {

  private static final String ROW = "%-15s %8s %20s %20s %22s %16s%n";

  /**
   * The restart of one node.
   *
   * @param atStop the calls of the other nodes, while it closed
   * @param atStart the calls of the other nodes, until it had been ready for a while
   * @param before the calls of all nodes between the last restart and this one
   * @param firstPutMillis from the launch of its JVM
   */
  record Restart(
      String node, boolean led, Calls atStop, Calls atStart, Calls before, double firstPutMillis) {}

  /** All calls of the run. */
  Calls calls() {
    return restarts.stream()
        .map(one -> one.atStop().plus(one.atStart()).plus(one.before()))
        .reduce(Calls.NONE, Calls::plus);
  }

  static String header() {
    return String.format(
            Locale.ROOT, ROW, "", "", "longest call, ms", "longest call, ms", "first put, ms", "")
        + String.format(
            Locale.ROOT,
            ROW,
            "rolling restart",
            "restarts",
            "a leader stops",
            "a node starts",
            "after the launch",
            "failed calls");
  }

  String row() {
    return String.format(
        Locale.ROOT,
        ROW,
        system,
        restarts.size(),
        spread(
            restarts.stream().filter(Restart::led).toList(), one -> one.atStop().longestMillis()),
        spread(restarts, one -> one.atStart().longestMillis()),
        spread(restarts, Restart::firstPutMillis),
        String.format(Locale.ROOT, "%,d of %,d", calls().failed(), calls().count()));
  }

  private static String spread(List<Restart> some, ToDoubleFunction<Restart> figure) {
    return some.isEmpty() ? "-" : FaultResult.spread(some.stream().mapToDouble(figure).toArray());
  }
}
