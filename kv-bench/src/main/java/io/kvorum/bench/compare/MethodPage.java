// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static java.util.stream.Collectors.joining;

import io.kvorum.bench.delay.Held;
import io.kvorum.bench.driver.LoadCase;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The measured parts of the page on the method: how the published comparisons went. */
record MethodPage(List<PageResults> parts) {

  static final String FILE = "docs/design/benchmarking.md";

  private static final double NOTABLE_STEAL = 0.02;

  Map<String, String> blocks() {
    return Map.of("run", run(), "earlier", earlier());
  }

  /** The facts that several parts share, and then each part's own. */
  String run() {
    List<String> shared = new ArrayList<>(parts.size() > 1 ? facts(parts.get(0)) : List.of());
    parts.forEach(part -> shared.retainAll(facts(part)));
    List<String> paragraphs = new ArrayList<>(List.of(bullets(shared.stream())));
    for (PageResults part : parts) {
      paragraphs.add("### The part `" + part.part() + "`");
      paragraphs.add(bullets(facts(part).stream().filter(fact -> !shared.contains(fact))));
      paragraphs.add(warmth(part.report()).toString());
    }
    return String.join("\n\n", paragraphs);
  }

  private static String bullets(Stream<String> facts) {
    return facts.map(fact -> "- " + fact).collect(joining("\n"));
  }

  private static List<String> facts(PageResults part) {
    CompareReport report = part.report();
    String versions =
        report.systems().stream()
            .flatMap(system -> Stream.ofNullable(system.settings().get("version")))
            .distinct()
            .collect(joining("; "));
    List<String> facts =
        new ArrayList<>(
            List.of(
                "`" + part.origin().command() + "`, on commit " + part.origin().commit() + ".",
                "Machine: " + report.machine().platform() + ".",
                "Options of all JVMs: `" + report.heap() + "`.",
                String.format(
                    Locale.ROOT,
                    "%d planned rounds of %.1f s, or of %.1f s for light cases.",
                    report.rounds(),
                    report.seconds(),
                    report.seconds() / Cases.BRIEFER),
                "Versions: " + versions + ".",
                String.format(
                    Locale.ROOT,
                    "Warm-up limit: %.0f s. Median fsync of the disk: %.0f us.",
                    report.warmupLimit(),
                    report.machine().fsyncMicros())));
    notes(report.notes()).forEach(note -> facts.add("Note: " + note + "."));
    report.systems().forEach(system -> ownSteal(system, report.cases()).ifPresent(facts::add));
    return facts;
  }

  private static Optional<String> ownSteal(SystemResult system, List<LoadCase> loads) {
    List<LoadCase> stealing =
        loads.stream()
            .filter(load -> Sample.ownSteal(system.samples(), load) >= NOTABLE_STEAL)
            .toList();
    String names =
        stealing.stream()
            .map(load -> "`" + load.workload() + "`")
            .distinct()
            .collect(joining(", "));
    return system.samples().stream()
        .map(Sample::disturbance)
        .filter(each -> stealing.contains(each.load()))
        .map(Disturbance::stolenShare)
        .min(Double::compare)
        .map(
            least ->
                String.format(
                    Locale.ROOT,
                    "In cases of %s, %s lost at least %.0f %% of every attempt to steal.",
                    names,
                    system.system(),
                    100 * least));
  }

  /** Notes that differ only in their first word, the name of a system, become one. */
  static List<String> notes(List<String> notes) {
    Map<String, List<String>> systems = new LinkedHashMap<>();
    for (String note : notes) {
      int end = note.split("[ ,:]", 2)[0].length();
      systems
          .computeIfAbsent(note.substring(end), text -> new ArrayList<>())
          .add(note.substring(0, end));
    }
    return systems.entrySet().stream()
        .map(item -> String.join(", ", item.getValue()) + item.getKey().replace('\n', ' '))
        .toList();
  }

  private static PageTable warmth(CompareReport report) {
    PageTable table =
        new PageTable(
            "system",
            "warm-up, s",
            "compile time of a replica, s",
            "disturbed attempts",
            "added to a round trip, ms",
            "added to an fsync, ms");
    for (SystemResult system : report.systems()) {
      long disturbed =
          system.samples().stream()
              .map(Sample::disturbance)
              .filter(each -> each.disturbed(Sample.ownSteal(system.samples(), each.load())))
              .count();
      table.row(
          system.system(),
          Optional.ofNullable(system.warmUp()).map(it -> Math.round(it.seconds())),
          Optional.ofNullable(system.compileSeconds()).map(Math::round),
          disturbed + " of " + system.samples().size(),
          millis(system.delays().packets(), 2),
          millis(system.delays().fsyncs(), 1));
    }
    return table;
  }

  private static String millis(Held held, int times) {
    return held.count() == 0 ? "0" : String.format(Locale.ROOT, "%.1f", times * held.meanMillis());
  }

  private String earlier() {
    if (parts.stream().allMatch(part -> part.earlier().isEmpty())) {
      return "";
    }
    PageTable table = new PageTable("load", "rate", "processor time of a call, all hosts");
    for (PageResults part : parts) {
      PeerSystem now = part.kvorum(false);
      for (PageRow row : PageRow.of(part.part())) {
        part.earlier()
            .ifPresent(
                release ->
                    table.row(
                        row.title(),
                        part.figures().ratio(now, release, row.load()).map(Spread::asRatio),
                        part.figures()
                            .ratio(now, release, row.load(), Cost.TOTAL_PROCESSOR)
                            .map(Spread::asRatio)));
      }
    }
    return "### Compared with the earlier release\n\n"
        + "The figures of the measured commit are divided by those of that release, both without"
        + " local reads.\n\n"
        + table;
  }
}
