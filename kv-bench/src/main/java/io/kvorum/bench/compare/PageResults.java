// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static java.util.stream.Collectors.joining;

import io.kvorum.bench.driver.Json;
import io.kvorum.bench.jmh.BenchmarkFailedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The saved results of one published comparison.
 *
 * @param part for the methods on systems and rows, one that has {@link PageRow}s. Its last two
 *     systems are Kvorum with local reads and the peer
 */
record PageResults(PagePart part, Origin origin, Figures figures) {

  /**
   * What a part was measured with. It is saved before the part's results.
   *
   * @param release such as 0.10
   */
  record Origin(String commit, String command, String release) {

    static final String FILE = "origin.json";

    private static final Pattern RELEASE = Pattern.compile("Measured on release ([^,]+),");

    /** The sentence below the table of a part. */
    String sentence(PagePart part) {
      List<PagePart> parts =
          PagePart.COMPARISONS.contains(part) ? PagePart.COMPARISONS : List.of(part);
      return "Measured on release "
          + release
          + (", commit " + commit + ". To repeat it, run `./kv bench page --parts ")
          + parts.stream().map(String::valueOf).collect(joining(","))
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
    if (!exist(results, part)) {
      throw new BenchmarkFailedException(
          results + " has no results for " + part + "; measure them with --parts " + part, null);
    }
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

  CompareReport report() {
    return figures.report();
  }

  PeerSystem kvorum(boolean localReads) {
    return part.systems().get(localReads ? part.systems().size() - 2 : 0);
  }

  PeerSystem peer() {
    return part.systems().get(part.systems().size() - 1);
  }

  String peerName() {
    return peer() == PeerSystem.POSTGRES ? "PostgreSQL" : "RheaKV";
  }

  /** The earlier release, if it was measured. */
  Optional<PeerSystem> earlier() {
    return Stream.of(PeerSystem.values())
        .filter(system -> system.isEarlier() && report().of(system).isPresent())
        .findFirst();
  }

  /** The settings of local reads with which a row is measured. */
  List<Boolean> localReads(PageRow row) {
    if (kvorum(false) == kvorum(true)) {
      return List.of(true);
    }
    return part.cases().of(kvorum(true)).contains(row.load())
        ? List.of(false, true)
        : List.of(false);
  }

  Optional<Spread> toPeer(PageRow row, boolean localReads) {
    return figures.ratio(kvorum(localReads), peer(), row.load());
  }

  /** The part's table, with its origin. */
  String table() {
    String table =
        switch (part) {
          case LISTS -> new ListFigures(figures).table();
          case SYNC_MODES -> new SyncModeFigures(this).table();
          default -> peerTable();
        };
    return table + "\n\n" + origin.sentence(part);
  }

  private String peerTable() {
    PageTable table =
        new PageTable("calls a second", "Kvorum", peerName(), "ratio", "ratio by the busiest host");
    for (PageRow row : PageRow.of(part)) {
      for (boolean localReads : localReads(row)) {
        PeerSystem kvorum = kvorum(localReads);
        table.row(
            row.title(localReads),
            figures.rate(kvorum, row.load()),
            figures.rate(peer(), row.load()),
            toPeer(row, localReads).map(Spread::asRatio),
            figures.ratio(peer(), kvorum, row.load(), Cost.BUSIEST_PROCESSOR).map(Spread::asRatio));
      }
    }
    return table.toString();
  }

  /** The titles of the rows that lack a figure. */
  List<String> missing() {
    return switch (part) {
      case LISTS -> new ListFigures(figures).missing();
      case SYNC_MODES -> new SyncModeFigures(this).missing();
      default -> lackingRatios().stream().map(PageRow::title).toList();
    };
  }

  /** The rows that lack a ratio to the peer, or to the earlier release. */
  private List<PageRow> lackingRatios() {
    return PageRow.of(part).stream()
        .filter(
            row ->
                localReads(row).stream().anyMatch(local -> toPeer(row, local).isEmpty())
                    || earlier()
                        .filter(
                            release -> figures.ratio(kvorum(false), release, row.load()).isEmpty())
                        .isPresent())
        .toList();
  }
}
