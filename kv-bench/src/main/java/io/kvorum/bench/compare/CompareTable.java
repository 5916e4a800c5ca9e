// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.driver.CaseResult;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.RoundResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;

/**
 * A run as text: medians, under each median the throughput ratio of the first system, and the cost
 * of an operation.
 */
final class CompareTable {

  static final String ONE_CORE = "a second, by a core of the busiest";

  private static final int NAME_WIDTH = 38;

  private CompareTable() {}

  static String of(CompareReport report) {
    StringBuilder table = new StringBuilder();
    List<String> head = new ArrayList<>(List.of("operations/s"));
    report.systems().forEach(system -> head.add(system.system()));
    line(table, head);
    for (LoadCase load : report.cases()) {
      if (report.systems().stream().noneMatch(system -> system.of(load).isPresent())) {
        continue;
      }
      List<String> rates = new ArrayList<>(List.of(load.toString()));
      List<String> ratios = new ArrayList<>(List.of("  " + name(report) + "/it"));
      for (SystemResult system : report.systems()) {
        rates.add(system.of(load).map(CompareTable::rate).orElse("-"));
        ratios.add(ratio(report, system, load));
      }
      line(table, rates);
      if (report.systems().size() > 1) {
        line(table, ratios);
      }
      if (load.hasRate()) {
        latencies(table, report, load);
      }
      unsent(table, report, load);
      if (load.workload().hasTerminals()) {
        line(table, "  failed calls", report, s -> s.of(load).map(r -> (double) r.errors()));
        line(table, "  us, median", report, s -> s.of(load).map(r -> r.latency().p50()));
        line(table, "  us, 99 %", report, s -> s.of(load).map(r -> r.latency().p99()));
      }
      line(table, "  " + ONE_CORE, report, system -> system.ofOneCore(load));
      for (Cost cost : Cost.values()) {
        line(table, "  " + cost.text(), report, system -> system.of(load, cost));
      }
      firstMinute(table, report, load);
      disturbances(table, report, load);
    }
    if (table.indexOf("!") >= 0) {
      table.append("! some requests ended with an error\n");
    }
    return table.toString();
  }

  private static void firstMinute(StringBuilder table, CompareReport report, LoadCase load) {
    String name = "  " + report.firstName(load).orElse("");
    line(table, name + ", a second", report, s -> s.first(load).map(RoundResult::perSecond));
    line(table, name + ", us, median", report, s -> s.first(load).map(r -> r.latency().p50()));
    line(table, name + ", us, 99 %", report, s -> s.first(load).map(r -> r.latency().p99()));
  }

  private static void disturbances(StringBuilder table, CompareReport report, LoadCase load) {
    line(
        table,
        "  ms of compiling, worst round",
        report,
        s -> s.disturbances(load).stream().map(d -> 1e3 * d.compileSeconds()).max(Double::compare));
    line(
        table,
        "  ms stolen, worst round",
        report,
        s -> s.disturbances(load).stream().map(d -> 1e3 * d.stealSeconds()).max(Double::compare));
    line(
        table,
        "  disturbed rounds",
        report,
        s ->
            s.disturbances(load).stream()
                .filter(Disturbance::disturbed)
                .map(d -> 1.0)
                .reduce(Double::sum));
  }

  /**
   * At a fixed rate every system that keeps up completes the same number of operations, so only the
   * latency differs.
   */
  private static void latencies(StringBuilder table, CompareReport report, LoadCase load) {
    line(
        table,
        "  us since due, median",
        report,
        system -> system.of(load).map(r -> r.latency().p50()));
    line(
        table,
        "  us since due, 99 %",
        report,
        system -> system.of(load).map(r -> r.latency().p99()));
    line(
        table,
        "  us since due, 99.9 %",
        report,
        system -> system.of(load).map(r -> r.latency().p999()));
  }

  private static void unsent(StringBuilder table, CompareReport report, LoadCase load) {
    line(
        table,
        "  due and never sent",
        report,
        system ->
            system
                .of(load)
                .map(r -> r.rounds().stream().mapToDouble(RoundResult::unsent).sum())
                .filter(unsent -> unsent > 0));
  }

  /**
   * The operations of the first system divided by those of this system; "-" if either completed
   * none.
   */
  private static String ratio(CompareReport report, SystemResult system, LoadCase load) {
    Optional<CaseResult> first = report.systems().get(0).of(load);
    Optional<CaseResult> it = system.of(load);
    if (first.isEmpty() || it.isEmpty() || it.get().perSecond() == 0) {
      return "-";
    }
    double ratio = first.get().perSecond() / it.get().perSecond();
    return String.format(Locale.ROOT, ratio < 0.1 ? "%.3f" : "%.2f", ratio);
  }

  /** A figure that not every system has. */
  private static String figure(Optional<Double> value) {
    return value.map(v -> String.format(Locale.ROOT, v < 100 ? "%.1f" : "%,.0f", v)).orElse("-");
  }

  private static String rate(CaseResult result) {
    String rate = String.format(Locale.ROOT, "%,.0f", result.perSecond());
    return result.errors() > 0 ? "!" + rate : rate;
  }

  private static String name(CompareReport report) {
    return report.systems().get(0).system();
  }

  private static void line(
      StringBuilder table,
      String name,
      CompareReport report,
      Function<SystemResult, Optional<Double>> value) {
    if (report.systems().stream().anyMatch(system -> value.apply(system).isPresent())) {
      List<String> cells = new ArrayList<>(List.of(name));
      report.systems().forEach(system -> cells.add(figure(value.apply(system))));
      line(table, cells);
    }
  }

  private static void line(StringBuilder table, List<String> cells) {
    table.append(String.format(Locale.ROOT, "%-" + NAME_WIDTH + "s", cells.get(0)));
    for (String cell : cells.subList(1, cells.size())) {
      table.append(String.format(Locale.ROOT, " %14s", cell));
    }
    table.append('\n');
  }
}
