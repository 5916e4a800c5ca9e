// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.jmh.BenchmarkFailedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/**
 * The saved results of {@link PagePart#APPLY}, as parts of the documents.
 *
 * @param scores as JMH writes them
 */
record ApplyFigures(PageResults.Origin origin, JsonNode scores) {

  /** Empty if the part has no results. */
  static Optional<ApplyFigures> read(Path results) throws IOException {
    PagePart part = PagePart.APPLY;
    if (!PageResults.exist(results, part)) {
      return Optional.empty();
    }
    return Optional.of(
        new ApplyFigures(
            PageResults.read(results, part, PageResults.Origin.FILE, PageResults.Origin.class),
            PageResults.read(results, part, part.resultsFile(), JsonNode.class)));
  }

  String table() {
    PageTable table = new PageTable("entries a second", "sync", "nosync", "nowal");
    row(table, "raft family, single entries", "single");
    row(table, "raft family, batches of 64", "grouped");
    row(table, "direct family, fsynced in every mode", "direct");
    return table + "\n\nThese are JMH's means. " + origin.sentence(PagePart.APPLY);
  }

  private void row(PageTable table, String name, String method) {
    table.row(name, text(method, "SYNC"), text(method, "NOSYNC"), text(method, "NOWAL"));
  }

  String quote() {
    return String.format(
        Locale.ROOT,
        "The store alone applies %s single entries a second in `sync` and %s in `nosync`:"
            + " **about %.0f times as many**. For batches of 64 the factor is %.1f%s.",
        text("single", "SYNC"),
        text("single", "NOSYNC"),
        score("single", "NOSYNC") / score("single", "SYNC"),
        score("grouped", "NOSYNC") / score("grouped", "SYNC"),
        origin.inBrackets());
  }

  private String text(String method, String mode) {
    return String.format(Locale.ROOT, "%,.0f", score(method, mode));
  }

  private double score(String method, String mode) {
    for (JsonNode result : scores) {
      if (result.path("benchmark").asString().endsWith("." + method)
          && result.path("params").path("mode").asString().equals(mode)) {
        return result.path("primaryMetric").path("score").asDouble();
      }
    }
    throw new BenchmarkFailedException(
        "apply.json has no result for " + method + " in mode " + mode, null);
  }
}
