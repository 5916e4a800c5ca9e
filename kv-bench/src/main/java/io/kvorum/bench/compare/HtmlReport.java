// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.driver.CaseResult;
import io.kvorum.bench.driver.Latency;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.Workload;
import io.kvorum.bench.plot.Html;
import io.kvorum.bench.plot.LineChart;
import io.kvorum.bench.plot.LineChart.Series;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/** A run as one self-contained page. */
final class HtmlReport {

  private static final String STYLE =
      """
      body { font: 15px/1.45 sans-serif; max-width: 1180px; margin: 2em auto; padding: 0 1em;
             color: #222; }
      svg { font: 12px sans-serif; margin: 0 1em 1em 0; }
      """;

  private final CompareReport report;
  private final StringBuilder page = new StringBuilder();

  HtmlReport(CompareReport report) {
    this.report = report;
  }

  String text() {
    line("<!DOCTYPE html>");
    line("<html lang=\"en\"><head><meta charset=\"utf-8\"><title>kv bench compare</title>");
    line("<style>\n%s</style></head><body>", STYLE);
    line("<h1>Kvorum beside its peers</h1>");

    line(
        "<p>%d replicas of each system on one machine, each in a process of its own (%s)%s.</p>",
        report.replicas(),
        report.heap(),
        report.cases().stream().allMatch(load -> load.workload().hasTerminals()) ? "" : keys());
    line("<pre>%s</pre>", Html.escape(report.text()));
    plots();
    settings();
    limits();
    return page.append("</body></html>\n").toString();
  }

  private String keys() {
    return String.format(
        Locale.ROOT,
        ", asked at %s. %,d keys of 24 bytes, values of 100",
        report.spread() ? "all replicas" : "the leader",
        report.keys());
  }

  private void plots() {
    for (Workload workload : Workload.values()) {
      List<LoadCase> loads = measured(load -> load.workload() == workload);
      if (!loads.isEmpty()) {
        line("<h2>%s</h2>", workload);
        overLoads(workload + ": throughput", "operations/s, by load", loads, r -> r.perSecond());
        overLoads(
            workload + ": latency, 99 %", "microseconds, by load", loads, r -> r.latency().p99());
        if (loads.get(0).hasRate()) {
          overLoads(
              workload + ": latency, median",
              "microseconds, by load",
              loads,
              r -> r.latency().p50());
        }
        LoadCase middle = loads.get(loads.size() / 2);
        percentiles(middle);
        chart(
            workload + ": one core",
            CompareTable.ONE_CORE + ", by load",
            steps(loads),
            system -> loads.stream().map(l -> system.ofOneCore(l).orElse(Double.NaN)).toList());
      }
    }
  }

  private void overLoads(
      String title, String unit, List<LoadCase> loads, Function<CaseResult, Double> value) {
    chart(title, unit, steps(loads), system -> values(system, loads, value));
  }

  private static List<String> steps(List<LoadCase> loads) {
    return loads.stream()
        .map(load -> load.hasRate() ? load.perSecond() + "/s" : "" + load.inFlight())
        .toList();
  }

  private void percentiles(LoadCase load) {
    chart(
        load + ": latency",
        "microseconds, by percentile",
        List.of("50", "90", "99", "99.9", "max"),
        system -> system.of(load).map(result -> values(result.latency())).orElse(List.of()));
  }

  private void chart(
      String title, String unit, List<String> steps, Function<SystemResult, List<Double>> values) {
    List<Series> series =
        report.systems().stream()
            .map(each -> new Series(each.system(), values.apply(each)))
            .toList();
    page.append(new LineChart(title, unit, steps, series).svg());
  }

  private static List<Double> values(
      SystemResult system, List<LoadCase> loads, Function<CaseResult, Double> value) {
    return loads.stream().map(load -> system.of(load).map(value).orElse(Double.NaN)).toList();
  }

  private static List<Double> values(Latency latency) {
    return List.of(latency.p50(), latency.p90(), latency.p99(), latency.p999(), latency.max());
  }

  private void settings() {
    line("<h2>How each was set up</h2>");
    for (SystemResult system : report.systems()) {
      line("<h3>%s</h3><ul>", Html.escape(system.system()));
      system.settings().forEach((n, v) -> line("<li>%s: %s</li>", Html.escape(n), Html.escape(v)));
      line("</ul>");
    }
  }

  private void limits() {
    line("<h2>What this does not prove</h2><ul>");
    Limits.SENTENCES.forEach(sentence -> line("<li>%s</li>", Html.escape(sentence)));
    line("</ul>");
  }

  private List<LoadCase> measured(Predicate<LoadCase> wanted) {
    return report.cases().stream()
        .filter(wanted)
        .filter(load ->
            report.systems().stream().map(system -> system.of(load)).anyMatch(Optional::isPresent))
        .toList();
  }

  @SuppressWarnings("AnnotateFormatMethod")
  private void line(String format, Object... arguments) {
    page.append(String.format(Locale.ROOT, format, arguments)).append('\n');
  }
}
