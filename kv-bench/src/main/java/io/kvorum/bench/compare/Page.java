// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static java.util.stream.Collectors.joining;

import io.kvorum.bench.driver.LoadCase;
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
 * stays as it is, and so do the figures of a part without results.
 *
 * @param comparisons those of {@link PagePart#COMPARISONS}, or none: they share the summary and the
 *     chart
 */
record Page(
    List<PageResults> comparisons, @Nullable PageResults lists, @Nullable ApplyFigures apply) {

  static final String FILE = "docs/benchmarks.md";
  static final String CHART = "ratios.svg";

  private static final String END = "<!-- end -->";

  private static final List<PageRow> HEADLINES =
      List.of(PageRow.ROW_BY_KEY, PageRow.YCSB_B, PageRow.MANY_PUTS, PageRow.TATP);

  /** From the folders that {@link PageCommand} has left. */
  static Page read(Path results, boolean isDraft) throws IOException {
    PageResults lists =
        PageResults.exist(results, PagePart.LISTS)
            ? PageResults.read(results, PagePart.LISTS, isDraft)
            : null;
    List<PageResults> comparisons = new ArrayList<>();
    if (lists == null || hasComparisons(results)) {
      for (PagePart part : PagePart.COMPARISONS) {
        comparisons.add(PageResults.read(results, part, isDraft));
      }
    }
    return new Page(comparisons, lists, ApplyFigures.read(results).orElse(null));
  }

  static boolean hasComparisons(Path results) {
    return PagePart.COMPARISONS.stream().allMatch(part -> PageResults.exist(results, part));
  }

  /** Takes the documents from one tree and writes them into another, or into the same. */
  void write(Path source, Path target) throws IOException {
    Map<String, String> files = new LinkedHashMap<>();
    Map<String, String> readme = new HashMap<>();
    Map<String, String> page = new HashMap<>();
    Map<String, String> method = new HashMap<>();
    readme.put("speed", headlines(Files.readString(source.resolve("README.md"))));
    if (!comparisons.isEmpty()) {
      readme.put(
          "contended",
          clause(
                  "Contended transactions, derived from TPC-C and measured without local reads, run at %s.",
                  PageRow.TPCC, false)
              .map(
                  text ->
                      text
                          + clause(" With local reads, they run at %s.", PageRow.TPCC, true)
                              .orElse(""))
              .orElse(""));
      page.put(
          "summary", summary() + "\n\n![Kvorum's rates, divided by its peers'](" + CHART + ")");
      comparisons.forEach(part -> page.put(part.part().toString(), table(part)));
      method.putAll(new MethodPage(comparisons).blocks());
      files.put("docs/" + CHART, chart().svg());
    }
    if (lists != null) {
      readme.put("total", new ListFigures(lists.figures()).headline().orElse(""));
      page.put("lists", new ListFigures(lists.figures()).table());
      method.put("lists", new MethodPage(List.of(lists)).run());
    }
    if (apply != null) {
      readme.put("apply", apply.quote());
      page.put("apply", apply.table());
    }
    files.put("README.md", fill(source.resolve("README.md"), readme));
    files.put(FILE, fill(source.resolve(FILE), page));
    files.put(MethodPage.FILE, fill(source.resolve(MethodPage.FILE), method));
    Files.createDirectories(target.resolve(MethodPage.FILE).getParent());
    for (Map.Entry<String, String> file : files.entrySet()) {
      Files.writeString(target.resolve(file.getKey()), file.getValue());
    }
  }

  /** The rows that lack a figure. */
  List<PageRow> missing() {
    return comparisons.stream().flatMap(part -> part.missing().stream()).toList();
  }

  List<LoadCase> missingLists() {
    return lists == null ? List.of() : new ListFigures(lists.figures()).missing();
  }

  private PageResults of(PageRow row) {
    return comparisons.get(PagePart.COMPARISONS.indexOf(row.part()));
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
        .map(ratio -> form.replace("%s", inWords(ratio, of(row).peerName())));
  }

  private static String inWords(Spread ratio, String peer) {
    if (ratio.tie().isPresent()) {
      return ratio.tie().get().equals(Spread.ABOUT_EQUAL)
          ? "a rate **about equal** to " + peer + "'s"
          : "an **inconclusive** " + ratio + " of " + peer + "'s rate";
    }
    String figure = "**" + ratio.text(ratio.median()) + "**";
    return (ratio.median() < 1 ? "only " + figure + " of " : figure + " times ") + peer + "'s rate";
  }

  /** The table of the README. Like its example, each row has local reads. */
  private String headlines(String readme) {
    PageTable table = new PageTable("load", "Kvorum, calls a second", "peer", "ratio to the peer");
    for (PageRow row : HEADLINES) {

      if (comparisons.isEmpty()) {
        table.keep(title(row, true), readme);
      } else {
        headline(table, row);
      }
    }
    return table.toString();
  }

  private void headline(PageTable table, PageRow row) {
    PageResults part = of(row);
    part.toPeer(row, true)
        .ifPresent(
            ratio ->
                table.row(
                    title(row, true),
                    part.figures()
                        .rate(part.kvorum(true), row.load())
                        .map(rate -> rate.text(rate.median())),
                    part.peerName(),
                    ratio.asRatio()));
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
            part.toPeer(row, localReads).map(Spread::asRatio),
            figures
                .ratio(part.peer(), kvorum, row.load(), Cost.BUSIEST_PROCESSOR)
                .map(Spread::asRatio));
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
                        ratio.tie().orElse(ratio.text(ratio.median())),
                        ratio.median(),
                        ratio.lowest(),
                        ratio.highest()))
            .ifPresent(bars::add);
      }
    }
    return new RatioChart("Kvorum's rate, divided by the peer's: median and range", bars);
  }
}
