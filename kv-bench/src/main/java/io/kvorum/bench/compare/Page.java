// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static java.util.stream.Collectors.joining;

import io.kvorum.bench.jmh.BenchmarkFailedException;
import io.kvorum.bench.plot.RatioChart;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The measured parts of docs/benchmarks.md, of the {@link MethodPage} and of the README. Each
 * stands between the lines {@code <!-- measured: NAME -->} and {@code <!-- end -->}; all other text
 * stays as it is.
 *
 * @param apply null if it was not measured; its parts then stay too
 */
record Page(PageResults standard, PageResults tables, @Nullable ApplyFigures apply) {

  static final String FILE = "docs/benchmarks.md";
  static final String CHART = "ratios.svg";

  private static final String END = "<!-- end -->";

  /** From the folders that {@link PageCommand} has left. */
  static Page read(Path results, boolean isDraft) throws IOException {
    return new Page(
        PageResults.read(results, PagePart.STANDARD, isDraft),
        PageResults.read(results, PagePart.TABLES, isDraft),
        ApplyFigures.read(results).orElse(null));
  }

  /** Takes the documents from one tree and writes them into another, or into the same. */
  void write(Path source, Path target) throws IOException {
    Map<String, String> readme = new HashMap<>(Map.of("speed", headlines()));
    Map<String, String> page = new HashMap<>();
    page.put("summary", summary() + "\n\n![Kvorum's rates, divided by its peers'](" + CHART + ")");
    parts().forEach(part -> page.put(part.part().toString(), table(part)));
    if (apply != null) {
      readme.put("apply", apply.quote());
      page.put("apply", apply.table());
    }
    Map<String, String> files = new LinkedHashMap<>();
    files.put("README.md", fill(source.resolve("README.md"), readme));
    files.put(FILE, fill(source.resolve(FILE), page));
    files.put(
        MethodPage.FILE, fill(source.resolve(MethodPage.FILE), new MethodPage(parts()).blocks()));
    files.put("docs/" + CHART, chart().svg());
    Files.createDirectories(target.resolve(MethodPage.FILE).getParent());
    for (Map.Entry<String, String> file : files.entrySet()) {
      Files.writeString(target.resolve(file.getKey()), file.getValue());
    }
  }

  /** The rows that lack a figure. */
  List<PageRow> missing() {
    return parts().stream().flatMap(part -> part.missing().stream()).toList();
  }

  private List<PageResults> parts() {
    return List.of(standard, tables);
  }

  private PageResults of(PageRow row) {
    return row.part() == PagePart.TABLES ? tables : standard;
  }

  /** Returns the text of a document with some blocks replaced. */
  private static String fill(Path file, Map<String, String> blocks) throws IOException {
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

  /** Three sentences. Their rows are fixed, so a loss is told like a win. */
  private String summary() {
    return Stream.of(
            sentence(
                "With local reads, Kvorum",
                clause("gets a row at %s", PageRow.ROW_BY_KEY, true),
                clause("runs YCSB B at %s", PageRow.YCSB_B, true)),
            sentence(
                "Its puts reach",
                clause("%s with 192 in flight", PageRow.MANY_PUTS, false),
                clause("%s with 24", PageRow.PUT, false)),
            sentence(
                "On tables, it",
                clause("runs a read-mostly mix with local reads at %s", PageRow.TATP, true),
                clause("runs contended transactions at %s", PageRow.TPCC, false)))
        .flatMap(Optional::stream)
        .collect(joining(" "));
  }

  private static Optional<String> sentence(
      String subject, Optional<String> first, Optional<String> second) {
    return Stream.concat(first.stream(), second.stream())
        .reduce((one, other) -> one + ", and " + other)
        .map(clauses -> subject + " " + clauses + ".");
  }

  private Optional<String> clause(String form, PageRow row, boolean localReads) {
    return of(row)
        .toPeer(row, localReads)
        .map(
            ratio ->
                (ratio.median() < 1 ? "only **%s** of" : "**%s** times")
                    .replace("%s", ratio.text(ratio.median())))
        .map(ratio -> form.replace("%s", ratio + " " + of(row).peerName() + "'s rate"));
  }

  /** The table of the README. */
  private String headlines() {
    PageTable table = new PageTable("load", "Kvorum, calls a second", "peer", "ratio to the peer");
    headline(table, PageRow.ROW_BY_KEY, true);
    headline(table, PageRow.YCSB_B, true);
    headline(table, PageRow.MANY_PUTS, false);
    headline(table, PageRow.TATP, true);
    headline(table, PageRow.TPCC, false);
    return table.toString();
  }

  private void headline(PageTable table, PageRow row, boolean localReads) {
    PageResults part = of(row);
    part.toPeer(row, localReads)
        .ifPresent(
            ratio ->
                table.row(
                    title(row, localReads),
                    part.figures()
                        .rate(part.kvorum(localReads), row.load())
                        .map(rate -> rate.text(rate.median())),
                    part.peerName(),
                    ratio));
  }

  private static String title(PageRow row, boolean localReads) {
    return row.title() + (localReads ? ", local reads" : "");
  }

  private static String table(PageResults part) {
    Figures figures = part.figures();
    PageTable table =
        new PageTable(
            "calls a second", "Kvorum", part.peerName(), "ratio", "ratio by the busiest host");
    for (PageRow row : PageRow.of(part.part())) {
      for (boolean localReads : part.localReads(row)) {
        PeerSystem kvorum = part.kvorum(localReads);
        table.row(
            title(row, localReads),
            figures.rate(kvorum, row.load()),
            figures.rate(part.peer(), row.load()),
            part.toPeer(row, localReads),
            figures.ratio(part.peer(), kvorum, row.load(), Cost.BUSIEST_PROCESSOR));
      }
    }
    return table.toString();
  }

  private RatioChart chart() {
    List<RatioChart.Bar> bars = new ArrayList<>();
    for (PageRow row : PageRow.values()) {
      PageResults part = of(row);
      for (boolean localReads : part.localReads(row)) {
        part.toPeer(row, localReads)
            .map(
                ratio ->
                    new RatioChart.Bar(
                        "Beside " + part.peerName(),
                        title(row, localReads),
                        ratio.text(ratio.median()),
                        ratio.median(),
                        ratio.lowest(),
                        ratio.highest()))
            .ifPresent(bars::add);
      }
    }
    return new RatioChart("Kvorum's rate, divided by the peer's: median and range", bars);
  }
}
