// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.delay.Delays;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.Machine;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * A whole run, as it is written as JSON.
 *
 * @param replicas of every system that replicates
 * @param keys loaded before the first round
 * @param rounds of each case on each system
 * @param seconds of a round
 * @param warmupSeconds of each case on each system before the first round
 * @param heap of each system's JVM, as the option says it
 * @param delays that were asked for
 * @param spread whether callers were distributed over all replicas
 * @param cases all cases that were requested
 * @param device whose bytes were counted, or why none were
 * @param systems that were measured
 * @param notes one sentence for each skip or failure
 */
record CompareReport(
    Machine machine,
    int replicas,
    int keys,
    int rounds,
    double seconds,
    double warmupSeconds,
    String heap,
    Delays delays,
    boolean spread,
    List<LoadCase> cases,
    String device,
    List<SystemResult> systems,
    List<String> notes) {

  /** The requested delays, then the delays that each system really had: a line each. */
  List<String> conditions() {
    List<String> lines = new ArrayList<>();
    lines.add(
        String.format(
            Locale.ROOT,
            "delays: %.2f ms added to a round trip, %.2f ms to an fsync%s",
            delays.roundTripMillis(),
            delays.fsyncMillis(),
            spread ? "; callers at all replicas" : ""));
    systems.forEach(system -> lines.add("  " + system.system() + ": " + system.delays()));
    return lines;
  }
}
