// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static java.util.stream.Collectors.joining;

import io.kvorum.bench.driver.Json;
import io.kvorum.bench.driver.Latency;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The saved results of one published comparison. */
record PageResults(PagePart part, Origin origin, Figures figures) {

  /**
   * What a part was measured with. It is saved before the part's results.
   *
   * @param release such as 0.10
   */
  record Origin(String commit, String release) {

    static final String FILE = "origin.json";

    private static final Pattern RELEASE = Pattern.compile("Measured on release ([^,]+),");

    /** The sentence below the table of a part. */
    String sentence(PagePart part) {
      return "Measured on release "
          + release
          + ", commit "
          + commit
          + ". To repeat it, run `./kv bench page --parts "
          + part
          + "`.";
    }

    /** The release that a {@link #sentence} in this text names. */
    static Optional<String> releaseIn(String text) {
      return RELEASE.matcher(text).results().map(found -> found.group(1)).findFirst();
    }

    /** The release, for the end of a sentence. */
    String inBrackets() {
      return " (release " + release + ")";
    }
  }

  /** Reads a part's folder, and refuses the figures of inconsistent tables. */
  static PageResults read(Path results, PagePart part, boolean isDraft) throws IOException {
    CompareReport report = read(results, part, part.resultsFile(), CompareReport.class);
    report.requireConsistency();
    return new PageResults(
        part, read(results, part, Origin.FILE, Origin.class), new Figures(report, isDraft));
  }

  static <T> T read(Path results, PagePart part, String file, Class<T> type) throws IOException {
    return Json.read(Files.readString(results.resolve(part.toString()).resolve(file)), type);
  }

  static boolean exist(Path results, PagePart part) {
    Path folder = results.resolve(part.toString());
    return Files.exists(folder.resolve(Origin.FILE))
        && Files.exists(folder.resolve(part.resultsFile()));
  }

  /** The part's table, with its origin. */
  String table() {
    CompareReport report = figures.report();
    String table =
        switch (part) {
          case SYNC_MODES -> new SyncModeFigures(this).table();
          case WHOLE -> wholeTable();
          default -> peerTable();
        };
    return table
        + ("\n\n" + origin.sentence(part))
        + (" Machine: " + report.machine().platform())
        + (". Versions: "
            + report.systems().stream()
                .flatMap(system -> Stream.ofNullable(system.settings().get("version")))
                .distinct()
                .collect(joining("; ", "", ".")));
  }

  private String peerTable() {
    PeerSystem peer = part.peer();
    PageTable table =
        new PageTable(
            "calls a second", "Kvorum", peer.title(), "ratio", "ratio by the busiest host");
    for (PageRow row : part.rows()) {
      for (PeerSystem kvorum : part.settings()) {
        table.row(
            row.title(kvorum),
            figures.rate(kvorum, row.load()),
            figures.rate(peer, row.load()),
            toPeer(kvorum, row).map(Spread::asRatio),
            figures.ratio(peer, kvorum, row.load(), Cost.BUSIEST_PROCESSOR).map(Spread::asRatio));
      }
    }
    return table.toString();
  }

  private String wholeTable() {
    PageTable table =
        new PageTable(
            "a second", "Kvorum", "PostgreSQL", "ratio", "Kvorum's 99 %, ms", "PostgreSQL's");
    for (PageRow row : part.rows()) {
      table.row(
          row.title(),
          figures.rate(PeerSystem.KVORUM, row.load()),
          figures.rate(PeerSystem.POSTGRES, row.load()),
          toPeer(PeerSystem.KVORUM, row).map(Spread::asRatio),
          figures.millis(PeerSystem.KVORUM, row.load(), Latency::p99),
          figures.millis(PeerSystem.POSTGRES, row.load(), Latency::p99));
    }
    return table.toString();
  }

  private Optional<Spread> toPeer(PeerSystem kvorum, PageRow row) {
    return figures.ratio(kvorum, part.peer(), row.load());
  }

  /** The titles of the rows that lack a figure. */
  List<String> missing() {
    return part == PagePart.SYNC_MODES
        ? new SyncModeFigures(this).missing()
        : part.rows().stream()
            .flatMap(row ->
                part.settings().stream()
                    .filter(kvorum -> toPeer(kvorum, row).isEmpty())
                    .map(row::title))
            .toList();
  }
}
