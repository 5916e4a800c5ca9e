// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.JsonNode;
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
import java.util.Set;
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

  static final String FILE = "docs/benchmarks.md";

  private static final String END = "<!-- end -->";
  private static final String MEDIAN_PLOT = "latency-median.svg";
  private static final String TAIL_PLOT = "latency-99.svg";
  private static final List<String> COLOURS = List.of("#1f5fa8", "#5b9bd5", "#d9541e", "#3a9a4e");
  private static final LoadCase QUOTED_RATE = LoadCase.atRate(Workload.PUT, 1_000);

  /** From the folders that {@link PageCommand} has left. */
  static Page read(Path results) throws IOException {
    Set<String> commits = new LinkedHashSet<>();
    for (PagePart part : PagePart.DEFAULT) {
      commits.add(commit(results, part));
    }
    return new Page(
        commits,
        read(results, PagePart.STANDARD, "compare.json", CompareReport.class),
        read(results, PagePart.LOOPBACK, "compare.json", CompareReport.class),
        read(results, PagePart.APPLY, "apply.json", JsonNode.class));
  }

  static boolean hasResults(Path results, PagePart part) {
    return Files.exists(results.resolve(part.toString()).resolve(COMMIT_FILE));
  }

  /** The commit from which a part was measured. */
  static String commit(Path results, PagePart part) throws IOException {
    if (!hasResults(results, part)) {
      throw new BenchmarkFailedException(
          results + " has no results for " + part + "; measure them with --parts " + part, null);
    }
    return Files.readString(results.resolve(part.toString()).resolve(COMMIT_FILE)).strip();
  }

  static <T> T read(Path results, PagePart part, String file, Class<T> type) throws IOException {
    return Json.read(Files.readString(results.resolve(part.toString()).resolve(file)), type);
  }

  /** Takes the documents from one tree and writes them into another, or into the same. */
  void write(Path source, Path target) throws IOException {
    Map<String, String> files = new LinkedHashMap<>();
    files.put(
        "README.md",
        fill(source.resolve("README.md"), Map.of("standard", quote(), "apply", applyQuote())));
    files.put(
        FILE,
        fill(
            source.resolve(FILE),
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

  /** The parts in which a system lacks one of its cases. */
  List<PagePart> incomplete() {
    List<PagePart> parts = new ArrayList<>();
    if (!PagePart.STANDARD.isComplete(standard)) {
      parts.add(PagePart.STANDARD);
    }
    if (!PagePart.LOOPBACK.isComplete(loopback)) {
      parts.add(PagePart.LOOPBACK);
    }
    return parts;
  }

  /** Returns the text of a document with some blocks replaced. */
  static String fill(Path file, Map<String, String> blocks) throws IOException {
    String text = Files.readString(file);
    for (Map.Entry<String, String> block : blocks.entrySet()) {
      String mark = "<!-- measured: " + block.getKey() + " -->";
      int begin = text.indexOf(mark);
      int end = text.indexOf(END, begin);
      // Without its own end, a block would swallow the text up to the end of the next one.
      if (begin < 0 || end < 0 || text.lastIndexOf("<!-- measured: ", end) != begin) {
        throw new BenchmarkFailedException(
            file + " lacks the marker " + mark + " or its end marker " + END, null);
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
    PageTable rates = new PageTable("a second", standard, PagePart.STANDARD);
    PageTable latencies = new PageTable("ms since due", standard, PagePart.STANDARD);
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
        warmth(standard, PagePart.STANDARD),
        notes(standard));
  }

  private String withoutDelays() {
    PageTable rates = new PageTable("a second", loopback, PagePart.LOOPBACK);
    PageTable costs = new PageTable("cost of a call", loopback, PagePart.LOOPBACK);
    for (LoadCase load : loopback.cases()) {
      rates.throughput(load);
      if (load.workload() == Workload.PUT) {
        costs.cost(load, Cost.LEADER_PROCESSOR);
        costs.cost(load, Cost.FOLLOWER_PROCESSOR);
        costs.cost(load, Cost.DISK);
      } else if (load.workload() == Workload.GET) {
        costs.cost(load, Cost.LEADER_PROCESSOR);
      }
    }
    return String.join(
        "\n\n",
        method(loopback),
        rates.text(),
        costs.text(),
        warmth(loopback, PagePart.LOOPBACK),
        notes(loopback));
  }

  private String quote() {
    return format(
        "Three replicas on %d shared cores, with a round trip of %.0f ms and an fsync of %.0f ms.\n\n%s",
        standard.machine().cores(),
        standard.delays().roundTripMillis(),
        standard.delays().fsyncMillis(),
        PageTable.summary(standard, QUOTED_RATE).text());
  }

  private static String method(CompareReport report) {
    return format(
        "%,d keys, callers at %s. %s",
        report.keys(), report.spread() ? "all replicas" : "the leader", report.method());
  }

  private static String warmth(CompareReport report, PagePart part) {
    return PageTable.warmth(report, part).text();
  }

  static String notes(CompareReport report) {
    return report.notes().isEmpty() ? "" : "Notes of the run:\n\n" + list(report.notes());
  }

  /** Notes that differ only in their first word, the name of a system, become one item. */
  static String list(List<String> notes) {
    Map<String, List<String>> systems = new LinkedHashMap<>();
    for (String note : notes) {
      int end = note.split("[ ,:]", 2)[0].length();
      systems
          .computeIfAbsent(note.substring(end), text -> new ArrayList<>())
          .add(note.substring(0, end));
    }
    return systems.entrySet().stream()
        .map(item -> "- " + String.join(", ", item.getValue()) + item.getKey().replace('\n', ' '))
        .collect(joining("\n"));
  }

  private String plot(String name, ToDoubleFunction<Latency> percentile) {
    List<LoadCase> loads =
        standard.cases().stream()
            .filter(load -> load.hasRate() && load.workload() == Workload.PUT)
            .toList();
    List<Series> lines = new ArrayList<>();
    for (PeerSystem column : PageTable.columns(standard, PagePart.STANDARD)) {
      SystemResult system = standard.of(column).orElse(null);
      if (system == null) {
        continue;
      }
      List<Double> millis =
          loads.stream()
              .map(
                  load ->
                      system.of(load).map(r -> PageTable.millis(r, percentile)).orElse(Double.NaN))
              .toList();
      lines.add(new Series(system.system(), millis, COLOURS.get(lines.size() % COLOURS.size())));
    }
    List<String> steps = loads.stream().map(load -> format("%,d", load.perSecond())).toList();
    return new LineChart("Latency of a put, " + name, "ms, by puts a second", steps, lines).svg();
  }

  private String applyTable() {
    return "| entries a second | sync | nosync | nowal |\n|---|---|---|---|\n"
        + applyRow("raft family, single entries", "single")
        + applyRow("raft family, batches of 64", "grouped")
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
    throw new BenchmarkFailedException(
        "apply.json has no result for " + method + " in mode " + mode, null);
  }

  private static String format(String format, Object... arguments) {
    return String.format(Locale.ROOT, format, arguments);
  }
}
