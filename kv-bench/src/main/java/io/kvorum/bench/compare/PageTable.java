// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.driver.CaseResult;
import io.kvorum.bench.driver.Latency;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.RoundResult;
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

  private final CompareReport report;
  private final List<PeerSystem> systems;
  private final List<String> lines = new ArrayList<>();
  private final Set<String> legend = new LinkedHashSet<>();

  PageTable(String corner, CompareReport report, PagePart part) {
    this(corner, report, columns(report, part));
  }

  private PageTable(String corner, CompareReport report, List<PeerSystem> systems) {
    this.report = report;
    this.systems = systems;
    line(corner, systems.stream().map(String::valueOf).toList());
    lines.add("|---".repeat(systems.size() + 1) + "|");
  }

  /** The systems that have a column. */
  static List<PeerSystem> columns(CompareReport report, PagePart part) {
    return all(report, part).stream().filter(system -> !VARIANTS.contains(system)).toList();
  }

  private static List<PeerSystem> all(CompareReport report, PagePart part) {
    Stream<PeerSystem> earlier =
        Stream.of(PeerSystem.KVORUM_EARLIER).filter(system -> report.of(system).isPresent());
    return Stream.concat(part.systems().stream(), earlier).toList();
  }

  /** How warm all systems of a part were, and what disturbed their rounds. */
  static PageTable warmth(CompareReport report, PagePart part) {
    PageTable table = new PageTable("warm-up and disturbances", report, all(report, part));
    table.texts(
        "warm-up, s",
        s -> Optional.ofNullable(s.warmUp()).map(w -> format("%.0f", w.seconds()) + table.cold(s)));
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
    return table;
  }

  private static Optional<String> worst(SystemResult system, ToDoubleFunction<Disturbance> time) {
    return system.disturbances().stream()
        .map(round -> 100 * time.applyAsDouble(round) / round.seconds())
        .max(Double::compare)
        .map(percent -> format("%.0f", percent));
  }

  void perSecond(LoadCase load) {
    row(load + ", a second", load, true, rate(load));
    firstMinute(load);
    variants(load, true, rate(load));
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

  void latencies(LoadCase load) {
    latencies(load, "");
  }

  void latencies(LoadCase load, String unit) {
    Figure median = s -> s.of(load).map(r -> millis(r, Latency::p50));
    row(load + ", median" + unit, load, false, median);
    variants(load, false, median);
    row(load + ", 99 %" + unit, load, false, s -> s.of(load).map(r -> millis(r, Latency::p99)));
  }

  void cost(LoadCase load, Cost cost) {
    row(load + ", " + cost.text(), load, false, s -> s.of(load, cost));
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
                      s -> s.first(load).map(RoundResult::perSecond),
                      s -> failed(s.first(load).filter(r -> r.errors() > 0).isPresent())));
    }
  }

  private void variants(LoadCase load, boolean moreIsBetter, Figure figure) {
    for (PeerSystem variant : VARIANTS) {
      if (report.of(variant).flatMap(figure).isPresent()) {
        List<String> cells = new ArrayList<>(Collections.nCopies(systems.size(), ""));
        cells.set(0, cell(variant, moreIsBetter, figure, s -> marks(s, load)));
        line(variant.hasClient() ? "- from a client" : "- with TLS", cells);
      }
    }
  }

  private void row(String name, LoadCase load, boolean moreIsBetter, Figure figure) {
    row(name, moreIsBetter, figure, system -> marks(system, load));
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

  private String marks(SystemResult system, LoadCase load) {
    // A sender that wakes late leaves a few calls unsent, however fast the system is.
    Predicate<CaseResult> behind =
        r -> r.rounds().stream().anyMatch(one -> one.unsent() > one.operations() / 100);
    return mark(
            system.of(load).filter(behind).isPresent(),
            "+",
            "over 1 % of the calls of a round were never sent")
        + failed(system.of(load).filter(r -> r.errors() > 0).isPresent())
        + mark(
            system.disturbances(load).stream().anyMatch(Disturbance::disturbed),
            "?",
            "a round was disturbed")
        + cold(system);
  }

  private String failed(boolean applies) {
    return mark(applies, "!", "some calls failed");
  }

  private String cold(SystemResult system) {
    WarmUp warmUp = system.warmUp();
    return mark(warmUp == null || !warmUp.warm(), "^", "the system was not warm");
  }

  private String mark(boolean applies, String sign, String meaning) {
    if (!applies) {
      return "";
    }
    legend.add("`" + sign + "`: " + meaning + ".");
    return " " + sign;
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
