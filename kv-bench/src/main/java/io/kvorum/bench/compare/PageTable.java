// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static java.util.stream.Collectors.joining;

import io.kvorum.bench.delay.Held;
import io.kvorum.bench.driver.CaseResult;
import io.kvorum.bench.driver.Latency;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.RoundResult;
import io.kvorum.bench.tpcc.Kind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * A table of the {@link Page}, with a column for each system. Each figure is followed by the ratio
 * by which the first system is better. TLS and a client are rows under the first system.
 */
final class PageTable {

  private static final List<PeerSystem> VARIANTS =
      List.of(PeerSystem.KVORUM_TLS, PeerSystem.KVORUM_CLIENT);

  /** A figure of a system, if it has one. */
  private interface Figure extends Function<SystemResult, Optional<Double>> {}

  /** A reason to distrust a figure. */
  private enum Flaw {
    BEHIND("+", "overloaded", "over 1 % of the calls of a round were never sent"),
    FAILED("!", "with errors", "some calls failed"),
    DISTURBED("?", "noisy run", "a round was disturbed"),
    COLD("^", "not warmed up", "the system was not warm");

    final String sign;
    final String brief;
    final String meaning;

    Flaw(String sign, String brief, String meaning) {
      this.sign = sign;
      this.brief = brief;
      this.meaning = meaning;
    }

    List<Flaw> when(boolean applies) {
      return applies ? List.of(this) : List.of();
    }
  }

  private final CompareReport report;
  private final List<PeerSystem> systems;
  private final List<String> lines = new ArrayList<>();
  private final Set<String> legend = new LinkedHashSet<>();

  PageTable(String corner, CompareReport report, PagePart part) {
    this(corner, report, columns(report, part));
  }

  private PageTable(String corner, CompareReport report, List<PeerSystem> systems) {
    this(corner, report, systems, systems.stream().map(String::valueOf).toList());
  }

  private PageTable(
      String corner, CompareReport report, List<PeerSystem> systems, List<String> titles) {
    this.report = report;
    this.systems = systems;
    line(corner, titles);
    lines.add("|---".repeat(systems.size() + 1) + "|");
  }

  /** The systems that have a column. */
  static List<PeerSystem> columns(CompareReport report, PagePart part) {
    return all(report, part).stream().filter(system -> !VARIANTS.contains(system)).toList();
  }

  private static List<PeerSystem> all(CompareReport report, PagePart part) {
    Stream<PeerSystem> measured =
        Stream.of(PeerSystem.values()).filter(system -> report.of(system).isPresent());
    return Stream.concat(part.systems().stream(), measured).distinct().toList();
  }

  /** How warm all systems of a part were, and what disturbed their rounds. */
  static PageTable warmth(CompareReport report, PagePart part) {
    PageTable table = new PageTable("warm-up and disturbances", report, all(report, part));
    table.texts(
        "warm-up, s",
        s ->
            Optional.ofNullable(s.warmUp())
                .map(w -> format("%.0f", w.seconds()) + table.marks(cold(s))));
    table.row(
        "compile time of a replica, s",
        false,
        s -> Optional.ofNullable(s.compileSeconds()),
        s -> "");
    table.texts(
        "compiling in the worst round, % of a core", s -> worst(s, Disturbance::compileSeconds));
    table.texts("stolen in the worst round, %", s -> worst(s, Disturbance::stealSeconds));
    table.texts(
        "disturbed rounds",
        s ->
            Optional.of(
                s.disturbances().stream().filter(Disturbance::disturbed).count()
                    + " of "
                    + s.disturbances().size()));
    if (part == PagePart.STANDARD) {
      table.texts("mean delay of a packet, ms", s -> meanMillis(s.delays().packets()));
      table.texts("mean delay of an fsync, ms", s -> meanMillis(s.delays().fsyncs()));
    }
    return table;
  }

  private static Optional<String> meanMillis(Held held) {
    return Optional.of(format("%.2f", held.meanMillis()));
  }

  private static Optional<String> worst(SystemResult system, ToDoubleFunction<Disturbance> time) {
    return system.disturbances().stream()
        .map(round -> 100 * time.applyAsDouble(round) / round.seconds())
        .max(Double::compare)
        .map(percent -> format("%.0f", percent));
  }

  /** The table of the README, with units and words instead of ratios and signs. */
  static PageTable summary(CompareReport report, LoadCase paced) {
    PageTable table =
        new PageTable(
            "workload",
            report,
            List.of(PeerSystem.KVORUM, PeerSystem.KVORUM_NOWAL, PeerSystem.RHEAKV, PeerSystem.ETCD),
            List.of("Kvorum, `sync` mode (default)", "Kvorum, `nowal` mode", "RheaKV", "etcd"));
    String pace = format(" latency at %,d %ss/s", paced.perSecond(), paced.workload());
    table.plainRow("median" + pace, "ms", latency(paced, Latency::p50), s -> flaws(s, paced));
    table.plainRow("p99" + pace, "ms", latency(paced, Latency::p99), s -> flaws(s, paced));
    for (LoadCase load : report.cases()) {
      if (!load.hasRate()) {
        String name = format("%d concurrent %ss", load.inFlight(), load.workload());
        table.plainRow(name, "ops/s", rate(load), s -> flaws(s, load));
        report
            .firstName(load)
            .ifPresent(
                first ->
                    table.plainRow(
                        "the same, " + first + " after startup",
                        "ops/s",
                        firstRate(load),
                        s -> firstFlaws(s, load)));
      }
    }
    return table;
  }

  private void plainRow(
      String name, String unit, Figure figure, Function<SystemResult, List<Flaw>> flaws) {
    texts(
        name,
        system -> {
          String notes =
              flaws.apply(system).stream().map(flaw -> " (" + flaw.brief + ")").collect(joining());
          return figure
              .apply(system)
              .map(value -> CompareTable.figure(Optional.of(value)) + " " + unit + notes);
        });
  }

  /** With the spread of its rounds. */
  void throughput(LoadCase load) {
    row(load.toString(), load, true, rate(load));
    texts(
        "- slowest to fastest round",
        s -> s.of(load).map(it -> format("%,.0f-%,.0f", it.lowest(), it.highest())));
    firstMinute(load);
    variants(load, true, rate(load));
  }

  private static Figure rate(LoadCase load) {
    return system -> system.of(load).map(CaseResult::perSecond);
  }

  private static Figure firstRate(LoadCase load) {
    return system -> system.first(load).map(RoundResult::perSecond);
  }

  private static Figure latency(LoadCase load, ToDoubleFunction<Latency> percentile) {
    return system -> system.of(load).map(result -> millis(result, percentile));
  }

  void latencies(LoadCase load) {
    Figure median = latency(load, Latency::p50);
    row(load + ", median", load, false, median);
    variants(load, false, median);
    row(load + ", 99 %", load, false, latency(load, Latency::p99));
  }

  void cost(LoadCase load, Cost cost) {
    row(load + ", " + cost.text(), load, false, s -> s.of(load, cost));
  }

  /** The rate and the costs of one case of terminals. */
  void terminals(LoadCase load) {
    throughput(load);
    row("- median latency, ms", false, latency(load, Latency::p50), s -> "");
    for (Cost cost : List.of(Cost.TOTAL_PROCESSOR, Cost.RUNS)) {
      row("- " + cost.text(), false, s -> s.of(load, cost), s -> "");
    }
  }

  /** The initial load of the terminals' tables, and the failures of all rounds. */
  void tpccTotals() {
    Function<SystemResult, Optional<TpccResult>> tpcc = s -> Optional.ofNullable(s.tpcc());
    row("initial load, rows", true, s -> tpcc.apply(s).map(TpccResult::rowsPerSecond), s -> "");
    texts(
        "failed calls in the whole run",
        s -> tpcc.apply(s).map(it -> format("%,d", it.counts().of(Kind.values()).failures())));
  }

  /* A system without the first case of the part spends its first minute on a load of its own. */
  private void firstMinute(LoadCase load) {
    if (load.equals(report.cases().get(0))) {
      report
          .firstName(load)
          .ifPresent(
              name ->
                  row(
                      "- in the " + name + " after a start",
                      true,
                      firstRate(load),
                      s -> marks(firstFlaws(s, load))));
    }
  }

  private void variants(LoadCase load, boolean moreIsBetter, Figure figure) {
    for (PeerSystem variant : VARIANTS) {
      if (report.of(variant).flatMap(figure).isPresent()) {
        List<String> cells = new ArrayList<>(Collections.nCopies(systems.size(), ""));
        cells.set(0, cell(variant, moreIsBetter, figure, s -> marks(flaws(s, load))));
        line(variant.hasClient() ? "- from a client" : "- with TLS", cells);
      }
    }
  }

  private void row(String name, LoadCase load, boolean moreIsBetter, Figure figure) {
    row(name, moreIsBetter, figure, system -> marks(flaws(system, load)));
  }

  private void row(
      String name, boolean moreIsBetter, Figure figure, Function<SystemResult, String> marks) {
    line(name, systems.stream().map(system -> cell(system, moreIsBetter, figure, marks)).toList());
  }

  private String cell(
      PeerSystem system,
      boolean moreIsBetter,
      Figure figure,
      Function<SystemResult, String> marks) {
    Optional<Double> first = report.of(systems.get(0)).flatMap(figure).filter(v -> v > 0);
    Optional<Double> value = report.of(system).flatMap(figure);
    String cell = CompareTable.figure(value);
    if (value.isEmpty()) {
      return cell;
    }
    if (system != systems.get(0) && first.isPresent() && value.get() > 0) {
      double ratio = first.get() / value.get();
      cell += format(" (%.2f)", moreIsBetter ? ratio : 1 / ratio);
    }
    return cell + report.of(system).map(marks).orElse("");
  }

  private static List<Flaw> flaws(SystemResult system, LoadCase load) {
    // A sender that wakes late leaves a few calls unsent, however fast the system is.
    Predicate<CaseResult> behind =
        r -> r.rounds().stream().anyMatch(one -> one.unsent() > one.operations() / 100);
    return Stream.of(
            Flaw.BEHIND.when(system.of(load).filter(behind).isPresent()),
            Flaw.FAILED.when(system.of(load).filter(r -> r.errors() > 0).isPresent()),
            Flaw.DISTURBED.when(
                system.disturbances(load).stream().anyMatch(Disturbance::disturbed)),
            cold(system))
        .flatMap(List::stream)
        .toList();
  }

  private static List<Flaw> firstFlaws(SystemResult system, LoadCase load) {
    return Flaw.FAILED.when(system.first(load).filter(r -> r.errors() > 0).isPresent());
  }

  private static List<Flaw> cold(SystemResult system) {
    WarmUp warmUp = system.warmUp();
    return Flaw.COLD.when(warmUp == null || !warmUp.warm());
  }

  private String marks(List<Flaw> flaws) {
    flaws.forEach(flaw -> legend.add("`" + flaw.sign + "`: " + flaw.meaning + "."));
    return flaws.stream().map(flaw -> " " + flaw.sign).collect(joining());
  }

  private void texts(String name, Function<SystemResult, Optional<String>> text) {
    line(
        name, systems.stream().map(system -> report.of(system).flatMap(text).orElse("-")).toList());
  }

  private void line(String name, List<String> cells) {
    lines.add("| " + name + " | " + String.join(" | ", cells) + " |");
  }

  String text() {
    return (String.join("\n", lines) + "\n\n" + String.join(" ", legend)).strip();
  }

  static double millis(CaseResult result, ToDoubleFunction<Latency> percentile) {
    return percentile.applyAsDouble(result.latency()) / 1e3;
  }

  private static String format(String format, Object... arguments) {
    return String.format(Locale.ROOT, format, arguments);
  }
}
