// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.plot.RatioChart;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The measured blocks of docs/benchmarks.md, of the {@link MethodPage} and of the README. All other
 * text stays as it is, and so do the figures of a part without results.
 *
 * @param comparisons those of {@link PagePart#COMPARISONS}, or none
 * @param independent those of {@link PagePart#INDEPENDENT} that have results
 */
record Page(
    List<PageResults> comparisons, List<PageResults> independent, @Nullable ApplyFigures apply) {

  static final String FILE = "docs/benchmarks.md";
  static final String CHART = "ratios.svg";

  private static final String README = "README.md";

  /** Written with its table, so that the page has no empty section. */
  private static final String WITH_DELAYS =
      """
      ### With delays

      Round trips and fsyncs are delayed as in [the standard case](#the-standard-case). Both \
      systems have their callers on the hosts of their three servers, as many on each. \
      PostgreSQL's all call the primary. *At the leader*, all callers are on the host of the \
      leader or the primary, which is the best case of both.

      """;

  /** From the folders that {@link PageCommand} has left. */
  static Page read(Path results, boolean isDraft) throws IOException {
    List<PageResults> independent = new ArrayList<>();
    for (PagePart part : PagePart.INDEPENDENT) {
      if (PageResults.exist(results, part)) {
        independent.add(PageResults.read(results, part, isDraft));
      }
    }
    List<PageResults> comparisons = new ArrayList<>();
    if (independent.isEmpty() || hasComparisons(results)) {
      for (PagePart part : PagePart.COMPARISONS) {
        comparisons.add(PageResults.read(results, part, isDraft));
      }
    }
    return new Page(comparisons, independent, ApplyFigures.read(results).orElse(null));
  }

  static boolean hasComparisons(Path results) {
    return PagePart.COMPARISONS.stream().allMatch(part -> PageResults.exist(results, part));
  }

  /** Takes the documents from one tree and writes them into another, or into the same. */
  void write(Path source, Path target) throws IOException {
    MarkedDocument readme = new MarkedDocument(source.resolve(README));
    MarkedDocument page = new MarkedDocument(source.resolve(FILE));
    MarkedDocument method = new MarkedDocument(source.resolve(MethodPage.FILE));
    Map<String, String> files = new LinkedHashMap<>();
    if (!comparisons.isEmpty()) {
      comparisons.forEach(part -> page.fill(part.part().toString(), part.table()));
      new MethodPage(comparisons).blocks().forEach(method::fill);
      files.put("docs/" + CHART, chart().svg());
    }
    for (PageResults part : independent) {
      String name = part.part().toString();
      page.fill(name, (part.part() == PagePart.TABLES_STANDARD ? WITH_DELAYS : "") + part.table());
      method.fill(name, new MethodPage(List.of(part)).run());
      if (part.part() == PagePart.SYNC_MODES) {
        readme.fill(name, new SyncModeFigures(part).quote());
      }
    }
    if (apply != null) {
      readme.fill("apply", apply.quote());
      page.fill("apply", apply.table());
    }
    readme.fill("speed", new Headlines(page).table());
    files.put(README, readme.toString());
    files.put(FILE, page.toString());
    files.put(MethodPage.FILE, method.toString());
    Files.createDirectories(target.resolve(MethodPage.FILE).getParent());
    for (Map.Entry<String, String> file : files.entrySet()) {
      Files.writeString(target.resolve(file.getKey()), file.getValue());
    }
  }

  /** The titles of the rows that lack a figure, for each part that has such rows. */
  Map<PagePart, List<String>> missing() {
    Map<PagePart, List<String>> missing = new EnumMap<>(PagePart.class);
    Stream.concat(comparisons.stream(), independent.stream())
        .forEach(part -> missing.put(part.part(), part.missing()));
    missing.values().removeIf(List::isEmpty);
    return missing;
  }

  private RatioChart chart() {
    List<RatioChart.Bar> bars = new ArrayList<>();
    for (PageResults part : comparisons) {
      String group =
          part.peerName() + (part.part() == PagePart.STANDARD ? ", with delays" : ", on loopback");
      for (PageRow row : PageRow.of(part.part())) {
        for (boolean localReads : part.localReads(row)) {
          part.toPeer(row, localReads)
              .ifPresent(ratio -> bars.add(bar(group, row.title(localReads), ratio)));
        }
      }
    }
    return new RatioChart("Kvorum's rate, divided by the peer's: median and range", bars);
  }

  private static RatioChart.Bar bar(String group, String title, Spread ratio) {
    String label = ratio.tie().orElse(ratio.text(ratio.median()));
    return new RatioChart.Bar(group, title, label, ratio.median(), ratio.lowest(), ratio.highest());
  }
}
