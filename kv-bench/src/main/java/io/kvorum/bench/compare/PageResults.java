// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.driver.Json;
import io.kvorum.bench.jmh.BenchmarkFailedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The saved results of one published comparison.
 *
 * @param part for the methods on systems and rows, one of {@link PagePart#COMPARISONS}
 */
record PageResults(PagePart part, Origin origin, Figures figures) {

  /** What a part was measured with. It is saved before the part's results. */
  record Origin(String commit, String command) {

    static final String FILE = "origin.json";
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
    return part.systems().get(localReads ? 1 : 0);
  }

  PeerSystem peer() {
    return part.systems().get(2);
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
    return part.cases().of(kvorum(true)).contains(row.load())
        ? List.of(false, true)
        : List.of(false);
  }

  Optional<Spread> toPeer(PageRow row, boolean localReads) {
    return figures.ratio(kvorum(localReads), peer(), row.load());
  }

  /** The rows that lack a ratio to the peer, or to the earlier release. */
  List<PageRow> missing() {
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
