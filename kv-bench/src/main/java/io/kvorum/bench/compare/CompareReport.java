// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.delay.Delays;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.Machine;
import io.kvorum.bench.jmh.BenchmarkFailedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A whole run, as it is written as JSON.
 *
 * @param replicas of every system that replicates
 * @param keys loaded before the first round
 * @param rounds of each case on each system
 * @param seconds of a round
 * @param warmupSeconds of each case on each system before the first round
 * @param warmupLimit in seconds, of a {@link WarmUp} for each system instead; 0 for none
 * @param heap the options of each system's JVM, of which the heap is the first
 * @param delays that were asked for
 * @param spread whether callers were distributed over all replicas
 * @param cases all cases that were requested
 * @param briefCases those with shorter rounds: see {@link Cases}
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
    double warmupLimit,
    String heap,
    Delays delays,
    boolean spread,
    List<LoadCase> cases,
    List<LoadCase> briefCases,
    String device,
    List<SystemResult> systems,
    List<String> notes) {

  static final String FILE = "compare.json";

  /** The results of a system; empty if it was skipped. */
  Optional<SystemResult> of(PeerSystem system) {
    return systems.stream().filter(each -> each.system().equals(system.toString())).findFirst();
  }

  /** The rounds and the warm-up, in sentences. */
  String method() {
    String length = plain(seconds) + " s";
    if (!briefCases.isEmpty()) {
      List<String> full =
          cases.stream()
              .filter(load -> !briefCases.contains(load))
              .map(load -> "\"" + load + "\"")
              .toList();
      length +=
          " for "
              + String.join(" and ", full)
              + ", and of "
              + plain(seconds / Cases.BRIEFER)
              + " s for the other cases";
    }
    String warmUp =
        warmupLimit > 0
            ? "Each system was warmed until its compilers were nearly idle, for at most "
                + plain(warmupLimit)
                + " s."
            : "Each system was warmed for " + plain(warmupSeconds) + " s with each case.";
    return "Medians of "
        + rounds
        + (rounds == 1 ? " round of " : " rounds of ")
        + length
        + ". "
        + warmUp;
  }

  private static String plain(double seconds) {
    return String.format(Locale.ROOT, "%.1f", seconds).replaceFirst("\\.0$", "");
  }

  /** The name of the row of a first minute; empty if no system had one with this load. */
  Optional<String> firstName(LoadCase load) {
    return systems.stream()
        .flatMap(system -> Stream.ofNullable(system.warmUp()))
        .filter(warmUp -> warmUp.firstLoad().equals(load))
        .map(WarmUp::firstName)
        .findFirst();
  }

  /** How warm each system was: a heading, then a line each. */
  List<String> warmth() {
    List<String> lines = new ArrayList<>(List.of("a round is disturbed if " + Disturbance.RULE));
    systems.forEach(system -> lines.add("  " + system.system() + ": " + system.warmth()));
    return lines;
  }

  /**
   * The load and the consistency of each system that ran terminals: a heading, then a line each.
   */
  List<String> tpccChecks() {
    List<String> lines = new ArrayList<>();
    for (SystemResult system : systems) {
      if (system.tpcc() != null) {
        lines.add("  " + system.system() + ": " + system.tpcc());
      }
    }
    if (!lines.isEmpty()) {
      lines.add(0, TpccResult.DISCLAIMER);
    }
    return lines;
  }

  /** Throws if the tables of a system did not pass their check. */
  void requireConsistency() {
    for (SystemResult system : systems) {
      TpccResult tpcc = system.tpcc();
      if (tpcc != null && !tpcc.violations().isEmpty()) {
        throw new BenchmarkFailedException(
            system.system() + " failed the consistency check: " + tpcc.violations().get(0), null);
      }
    }
  }

  /** The requested delays, then the delays that each system really had: a line each. */
  List<String> conditions() {
    List<String> lines = new ArrayList<>();
    lines.add(
        String.format(
            Locale.ROOT,
            "delays: %.2f ms added to a round trip, %.2f ms to an fsync%s%s%s",
            delays.roundTripMillis(),
            delays.fsyncMillis(),
            delays.readMillis() > 0
                ? String.format(Locale.ROOT, ", %.2f ms to a read", delays.readMillis())
                : "",
            delays.withoutPageCache() ? "; data files without the page cache" : "",
            spread ? "; callers at all replicas" : ""));
    systems.forEach(system -> lines.add("  " + system.system() + ": " + system.delays()));
    return lines;
  }

  /** The table, between the machine and the conditions of the run. */
  String text() {
    List<String> lines = new ArrayList<>(conditions());
    lines.add(method());
    lines.addAll(warmth());
    lines.addAll(tpccChecks());
    lines.addAll(notes);
    return machine + "\n\n" + CompareTable.of(this) + device + "\n" + String.join("\n", lines);
  }
}
