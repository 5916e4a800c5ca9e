// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.bench.driver.CaseResult;
import io.kvorum.bench.driver.Json;
import io.kvorum.bench.driver.Latency;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.Workload;
import io.kvorum.bench.jmh.BenchmarkFailedException;
import io.kvorum.bench.plot.LineChart;
import io.kvorum.bench.plot.LineChart.Series;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * The measured parts of docs/benchmarks.md and of the README. Each stands between the lines {@code
 * <!-- measured: NAME -->} and {@code <!-- end -->}; all other text stays as it is.
 *
 * @param commits from which the parts were measured
 * @param apply the results of JMH
 */
record Page(Set<String> commits, CompareReport standard, CompareReport loopback, JsonNode apply) {

  /** A file in the folder of a part. It is written last, so results without it are incomplete. */
  static final String COMMIT_FILE = "commit";

  private static final String END = "<!-- end -->";
  private static final String MEDIAN_PLOT = "latency-median.svg";
  private static final String TAIL_PLOT = "latency-99.svg";
  private static final List<String> COLOURS = List.of("#1f5fa8", "#5b9bd5", "#d9541e", "#3a9a4e");
  private static final LoadCase QUOTED_RATE = LoadCase.atRate(Workload.PUT, 1_000);

  /** From the folders that {@link PageCommand} has left. */
  static Page read(Path results) throws IOException {
    Set<String> commits = new LinkedHashSet<>();
    for (PagePart part : PagePart.values()) {
      Path stamp = results.resolve(part.toString()).resolve(COMMIT_FILE);
      if (!Files.exists(stamp)) {
        throw new BenchmarkFailedException(
            results + " has no results of " + part + "; measure them with --parts " + part, null);
      }
      commits.add(Files.readString(stamp).strip());
    }
    return new Page(
        commits,
        read(results, PagePart.STANDARD, "compare.json", CompareReport.class),
        read(results, PagePart.LOOPBACK, "compare.json", CompareReport.class),
        read(results, PagePart.APPLY, "apply.json", JsonNode.class));
  }

  private static <T> T read(Path results, PagePart part, String file, Class<T> type)
      throws IOException {
    return Json.read(Files.readString(results.resolve(part.toString()).resolve(file)), type);
  }

  /** Takes the documents from one tree and writes them into another, or into the same. */
  void write(Path source, Path target) throws IOException {
    Map<String, String> files = new LinkedHashMap<>();
    files.put(
        "README.md",
        fill(source.resolve("README.md"), Map.of("standard", quote(), "apply", applyQuote())));
    files.put(
        "docs/benchmarks.md",
        fill(
            source.resolve("docs/benchmarks.md"),
            Map.of(
                "machine", machine(),
                "standard", standardCase(),
                "loopback", withoutDelays(),
                "apply", applyTable())));
    files.put("docs/" + MEDIAN_PLOT, plot("median", Latency::p50));
    files.put("docs/" + TAIL_PLOT, plot("99th percentile", Latency::p99));
    Files.createDirectories(target.resolve("docs"));
    for (Map.Entry<String, String> file : files.entrySet()) {
      Files.writeString(target.resolve(file.getKey()), file.getValue());
    }
  }

  /** The parts in which a system lacks a case that it offers. */
  List<PagePart> incomplete() {
    List<PagePart> parts = new ArrayList<>();
    if (!isComplete(standard, PagePart.STANDARD)) {
      parts.add(PagePart.STANDARD);
    }
    if (!isComplete(loopback, PagePart.LOOPBACK)) {
      parts.add(PagePart.LOOPBACK);
    }
    return parts;
  }

  private static boolean isComplete(CompareReport report, PagePart part) {
    for (PeerSystem system : part.systems()) {
      for (LoadCase load : part.cases()) {
        boolean offered = system != PeerSystem.RATIS || load.workload() == Workload.PUT;
        if (offered && find(report, system).flatMap(each -> each.of(load)).isEmpty()) {
          return false;
        }
      }
    }
    return true;
  }

  private static String fill(Path file, Map<String, String> blocks) throws IOException {
    String text = Files.readString(file);
    for (Map.Entry<String, String> block : blocks.entrySet()) {
      String mark = "<!-- measured: " + block.getKey() + " -->";
      int begin = text.indexOf(mark);
      int end = text.indexOf(END, begin);
      // Without its own end, a block would swallow the text up to the end of the next one.
      if (begin < 0 || end < 0 || text.lastIndexOf("<!-- measured: ", end) != begin) {
        throw new BenchmarkFailedException(file + " lacks " + mark + " or its " + END, null);
      }
      text =
          text.substring(0, begin)
              + (mark + "\n\n" + block.getValue().strip() + "\n\n")
              + text.substring(end);
    }
    return text;
  }

  private String machine() {
    String versions =
        Stream.concat(standard.systems().stream(), loopback.systems().stream())
            .flatMap(system -> Stream.ofNullable(system.settings().get("version")))
            .distinct()
            .collect(joining("; "));
    return format(
        "- Commit: %s.\n- Machine: %s.\n- Versions: %s.",
        String.join(", ", commits), standard.machine().withoutDate(), versions);
  }

  private String standardCase() {
    Table rates = new Table("a second", standard, PagePart.STANDARD);
    Table latencies = new Table("ms since due", standard, PagePart.STANDARD);
    for (LoadCase load : standard.cases()) {
      if (load.hasRate()) {
        latencies.latencies(load);
      } else {
        rates.throughput(load);
      }
    }
    return String.join(
        "\n\n",
        method(standard),
        format(
            "![Median latency of puts against their rate](%s) ![Its 99th percentile](%s)",
            MEDIAN_PLOT, TAIL_PLOT),
        latencies.text(),
        rates.text(),
        "The delays that the systems had:",
        list(standard.systems().stream().map(each -> each.system() + ": " + each.delays())),
        notes(standard));
  }

  private String withoutDelays() {
    Table rates = new Table("a second", loopback, PagePart.LOOPBACK);
    Table costs = new Table("cost of a put", loopback, PagePart.LOOPBACK);
    for (LoadCase load : loopback.cases()) {
      rates.throughput(load);
      if (load.workload() == Workload.PUT) {
        Stream.of(Cost.LEADER_PROCESSOR, Cost.FOLLOWER_PROCESSOR, Cost.LEADER_ALLOCATED, Cost.DISK)
            .forEach(cost -> costs.cost(load, cost));
      }
    }
    return String.join("\n\n", method(loopback), rates.text(), costs.text(), notes(loopback));
  }

  private String quote() {
    Table table = new Table("", standard, PagePart.STANDARD);
    table.latencies(QUOTED_RATE, " in ms");
    standard.cases().stream().filter(load -> !load.hasRate()).forEach(table::perSecond);
    return format(
        "Three replicas on %d shared cores, with a round trip of %.0f ms and an fsync of %.0f ms."
            + " In brackets is the ratio by which `nowal` is better; below 1 it loses.\n\n%s",
        standard.machine().cores(),
        standard.delays().roundTripMillis(),
        standard.delays().fsyncMillis(),
        table.text());
  }

  private static String method(CompareReport report) {
    return format(
        "%,d keys, callers at %s. Medians of %d rounds of %.0f s, after a warm-up of %.0f s for"
            + " each system and case.",
        report.keys(),
        report.spread() ? "all replicas" : "the leader",
        report.rounds(),
        report.seconds(),
        report.warmupSeconds());
  }

  private static String notes(CompareReport report) {
    return report.notes().isEmpty() ? "" : "Notes of the run:\n\n" + list(report.notes().stream());
  }

  private static String list(Stream<String> items) {
    return items.map(item -> "- " + item.replace('\n', ' ')).collect(joining("\n"));
  }

  private String plot(String name, ToDoubleFunction<Latency> percentile) {
    List<LoadCase> loads =
        standard.cases().stream()
            .filter(load -> load.hasRate() && load.workload() == Workload.PUT)
            .toList();
    List<Series> lines = new ArrayList<>();
    for (SystemResult system : standard.systems()) {
      List<Double> millis =
          loads.stream()
              .map(load -> system.of(load).map(r -> millis(r, percentile)).orElse(Double.NaN))
              .toList();
      lines.add(new Series(system.system(), millis, COLOURS.get(lines.size() % COLOURS.size())));
    }
    List<String> steps = loads.stream().map(load -> format("%,d", load.perSecond())).toList();
    return new LineChart("Latency of a put, " + name, "ms, by puts a second", steps, lines).svg();
  }

  private String applyTable() {
    return "| entries a second | sync | nosync | nowal |\n|---|---|---|---|\n"
        + applyRow("raft family, single entries", "single")
        + applyRow("raft family, groups of 64", "grouped")
        + applyRow("direct family, fsynced in every mode", "direct");
  }

  private String applyRow(String name, String method) {
    return format(
        "| %s | %,.0f | %,.0f | %,.0f |\n",
        name, applied(method, "SYNC"), applied(method, "NOSYNC"), applied(method, "NOWAL"));
  }

  private String applyQuote() {
    double sync = applied("single", "SYNC");
    double nosync = applied("single", "NOSYNC");
    return format(
        "The store alone applies %,.0f single entries a second in `sync` and %,.0f in `nosync`:"
            + " **about %.0f times as many**.",
        sync, nosync, nosync / sync);
  }

  private double applied(String method, String mode) {
    for (JsonNode result : apply) {
      if (result.path("benchmark").asText().endsWith("." + method)
          && result.path("params").path("mode").asText().equals(mode)) {
        return result.path("primaryMetric").path("score").asDouble();
      }
    }
    throw new BenchmarkFailedException("apply.json has no result of " + method + " " + mode, null);
  }

  private static Optional<SystemResult> find(CompareReport report, PeerSystem system) {
    return report.systems().stream().filter(s -> s.system().equals(system.toString())).findFirst();
  }

  private static double millis(CaseResult result, ToDoubleFunction<Latency> percentile) {
    return percentile.applyAsDouble(result.latency()) / 1e3;
  }

  private static String format(String format, Object... arguments) {
    return String.format(Locale.ROOT, format, arguments);
  }

  /**
   * A column for each system. Each figure is followed by the ratio by which the first system is
   * better.
   */
  private static final class Table {

    private final CompareReport report;
    private final List<PeerSystem> systems;
    private final List<String> lines = new ArrayList<>();
    private final Set<String> legend = new LinkedHashSet<>();

    Table(String corner, CompareReport report, PagePart part) {
      this.report = report;
      this.systems = part.systems();
      line(corner, systems.stream().map(String::valueOf).toList());
      lines.add("|---".repeat(systems.size() + 1) + "|");
    }

    void perSecond(LoadCase load) {
      row(load + ", a second", load, true, system -> system.of(load).map(CaseResult::perSecond));
    }

    /** With the spread of its rounds. */
    void throughput(LoadCase load) {
      row(load.toString(), load, true, system -> system.of(load).map(CaseResult::perSecond));
      line(
          "- slowest to fastest round",
          systems.stream()
              .map(system -> result(system, load))
              .map(r -> r.map(it -> format("%,.0f-%,.0f", it.lowest(), it.highest())).orElse("-"))
              .toList());
    }

    void latencies(LoadCase load) {
      latencies(load, "");
    }

    void latencies(LoadCase load, String unit) {
      row(load + ", median" + unit, load, false, s -> s.of(load).map(r -> millis(r, Latency::p50)));
      row(load + ", 99 %" + unit, load, false, s -> s.of(load).map(r -> millis(r, Latency::p99)));
    }

    void cost(LoadCase load, Cost cost) {
      row(load.inFlight() + " in flight, " + cost.text(), load, false, s -> s.of(load, cost));
    }

    private void row(
        String name,
        LoadCase load,
        boolean moreIsBetter,
        Function<SystemResult, Optional<Double>> figure) {
      Optional<Double> first = find(report, systems.get(0)).flatMap(figure).filter(v -> v > 0);
      List<String> cells = new ArrayList<>();
      for (PeerSystem system : systems) {
        Optional<Double> value = find(report, system).flatMap(figure);
        String cell = CompareTable.figure(value);
        if (!cells.isEmpty() && first.isPresent() && value.isPresent() && value.get() > 0) {
          double ratio = first.get() / value.get();
          cell += format(" (%.2f)", moreIsBetter ? ratio : 1 / ratio);
        }
        cells.add(cell + marks(system, load));
      }
      line(name, cells);
    }

    private String marks(PeerSystem system, LoadCase load) {
      // A sender that wakes late leaves a few calls unsent, however fast the system is.
      Predicate<CaseResult> behind =
          r -> r.rounds().stream().anyMatch(one -> one.unsent() > one.operations() / 100);
      String marks = "";
      if (result(system, load).filter(behind).isPresent()) {
        legend.add("`+`: over 1 % of the calls of a round were never sent.");
        marks += " +";
      }
      if (result(system, load).filter(r -> r.errors() > 0).isPresent()) {
        legend.add("`!`: some calls failed.");
        marks += " !";
      }
      return marks;
    }

    private Optional<CaseResult> result(PeerSystem system, LoadCase load) {
      return find(report, system).flatMap(each -> each.of(load));
    }

    private void line(String name, List<String> cells) {
      lines.add("| " + name + " | " + String.join(" | ", cells) + " |");
    }

    String text() {
      return (String.join("\n", lines) + "\n\n" + String.join(" ", legend)).strip();
    }
  }
}
