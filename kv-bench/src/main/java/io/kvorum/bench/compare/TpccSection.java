// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * One block of docs/benchmarks.md about the workload derived from TPC-C. It names its own commit
 * and machine, so it can be measured without the rest of the {@link Page}.
 */
record TpccSection(PagePart part, String commit, CompareReport report) {

  /** Reads the parts that have results, and refuses those of inconsistent tables. */
  static List<TpccSection> read(Path results) throws IOException {
    List<TpccSection> sections = new ArrayList<>();
    for (PagePart part : PagePart.TPCC) {
      if (Page.hasResults(results, part)) {
        CompareReport report = Page.read(results, part, "compare.json", CompareReport.class);
        report.requireConsistency();
        sections.add(new TpccSection(part, Page.commit(results, part), report));
      }
    }
    return sections;
  }

  /** Takes the document from one tree and writes it into another, or into the same. */
  void write(Path source, Path target) throws IOException {
    String document = Page.fill(source.resolve(Page.FILE), Map.of(part.toString(), text()));
    Files.createDirectories(target.resolve("docs"));
    Files.writeString(target.resolve(Page.FILE), document);
  }

  boolean isComplete() {
    return part.systems().stream()
        .map(system -> report.of(system).map(it -> it.results().size()).orElse(0))
        .allMatch(measured -> measured == report.cases().size());
  }

  private String text() {
    PageTable table = new PageTable("a second", report, part);
    report.cases().forEach(table::terminals);
    table.tpccTotals();
    String method =
        String.format(
            Locale.ROOT,
            "Commit %s; %s. Versions: %s. %s. %s All consistency conditions held.",
            commit,
            report.machine().withoutDate(),
            distinct(system -> Optional.ofNullable(system.settings().get("version"))),
            distinct(system -> Optional.ofNullable(system.tpcc()).map(TpccResult::scale)),
            report.method());
    return String.join("\n\n", method, table.text(), Page.notes(report));
  }

  private String distinct(Function<SystemResult, Optional<?>> fact) {
    return report.systems().stream()
        .map(fact)
        .flatMap(Optional::stream)
        .map(Object::toString)
        .distinct()
        .collect(joining("; "));
  }
}
