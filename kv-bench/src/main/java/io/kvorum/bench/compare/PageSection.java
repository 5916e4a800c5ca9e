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
 * One block of docs/benchmarks.md. It names its own commit and machine, so it can be measured
 * without the rest of the {@link Page}.
 */
record PageSection(PagePart part, String commit, CompareReport report) {

  /** Reads the parts that have results, and refuses those of inconsistent tables. */
  static List<PageSection> read(Path results) throws IOException {
    List<PageSection> sections = new ArrayList<>();
    for (PagePart part : PagePart.SECTIONS) {
      if (Page.hasResults(results, part)) {
        CompareReport report = Page.read(results, part, "compare.json", CompareReport.class);
        report.requireConsistency();
        sections.add(new PageSection(part, Page.commit(results, part), report));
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
    return part.isComplete(report);
  }

  private String text() {
    PageTable table = new PageTable("a second", report, part);
    String method;
    if (PagePart.TPCC.contains(part)) {
      report.cases().forEach(table::terminals);
      table.tpccTotals();
      String scale = distinct(system -> Optional.ofNullable(system.tpcc()).map(TpccResult::scale));
      method = scale + ". " + report.method() + " All consistency conditions held.";
    } else {
      report.cases().forEach(table::throughput);
      method = report.method();
    }
    String origin =
        String.format(
            Locale.ROOT,
            "Commit %s; %s. Versions: %s. ",
            commit,
            report.machine().withoutDate(),
            distinct(system -> Optional.ofNullable(system.settings().get("version"))));
    return String.join("\n\n", origin + method, table.text(), Page.notes(report));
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
