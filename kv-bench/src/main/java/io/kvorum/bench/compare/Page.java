// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The measured blocks of docs/benchmarks.md and of the README. All other text stays as it is, and
 * so do the figures of a part without results.
 */
record Page(List<PageResults> comparisons, @Nullable ApplyFigures apply) {

  static final String FILE = "docs/benchmarks.md";

  private static final String README = "README.md";

  /** From the folders that {@link PageCommand} has left. */
  static Page read(Path results, boolean isDraft) throws IOException {
    List<PageResults> comparisons = new ArrayList<>();
    for (PagePart part : PagePart.values()) {
      if (part != PagePart.APPLY && PageResults.exist(results, part)) {
        comparisons.add(PageResults.read(results, part, isDraft));
      }
    }
    return new Page(comparisons, ApplyFigures.read(results).orElse(null));
  }

  /** Takes the documents from one tree and writes them into another, or into the same. */
  void write(Path source, Path target) throws IOException {
    MarkedDocument readme = new MarkedDocument(source.resolve(README));
    MarkedDocument page = new MarkedDocument(source.resolve(FILE));
    for (PageResults part : comparisons) {
      String name = part.part().toString();
      page.fill(name, part.table());
      if (part.part() == PagePart.SYNC_MODES) {
        readme.fill(name, new SyncModeFigures(part).quote());
      }
    }
    if (apply != null) {
      readme.fill("apply", apply.quote());
      page.fill("apply", apply.table());
    }
    readme.fill("speed", new Headlines(page).table());
    Files.createDirectories(target.resolve(FILE).getParent());
    Files.writeString(target.resolve(README), readme.toString());
    Files.writeString(target.resolve(FILE), page.toString());
  }

  /** The titles of the rows that lack a figure, for each part that has such rows. */
  Map<PagePart, List<String>> missing() {
    Map<PagePart, List<String>> missing = new EnumMap<>(PagePart.class);
    comparisons.forEach(part -> missing.put(part.part(), part.missing()));
    missing.values().removeIf(List::isEmpty);
    return missing;
  }
}
