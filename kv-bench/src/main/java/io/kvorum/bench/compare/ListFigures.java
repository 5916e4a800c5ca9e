// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static io.kvorum.bench.compare.PeerSystem.LOCAL_SYNC;
import static io.kvorum.bench.compare.PeerSystem.POSTGRES;

import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.lists.ListCase;
import io.kvorum.bench.lists.ListRead;
import java.util.List;
import java.util.Optional;

/** The results of {@link PagePart#LISTS}, as parts of the documents. */
record ListFigures(Figures figures) {

  /** The case of the README. A tight loop would hide what the counts cost to keep. */
  static final LoadCase HEADLINE = LoadCase.of(new ListCase(ListRead.TOTAL, true));

  static final String HEADLINE_TITLE = "a list's total beside writes, local reads";

  String table() {
    PageTable table = new PageTable("ms for a call", "Kvorum", "PostgreSQL", "ratio of the rates");
    for (LoadCase load : PagePart.LISTS.cases().all()) {
      table.row(
          load, figures.millis(LOCAL_SYNC, load), figures.millis(POSTGRES, load), ratio(load));
    }
    return table.toString();
  }

  void headline(PageTable table) {
    Optional<String> calls =
        figures
            .millis(LOCAL_SYNC, HEADLINE)
            .map(millis -> "one, in " + millis.text(millis.median()) + " ms");
    ratio(HEADLINE).ifPresent(ratio -> table.row(HEADLINE_TITLE, calls, "PostgreSQL", ratio));
  }

  /** The cases that lack a ratio. */
  List<LoadCase> missing() {
    return PagePart.LISTS.cases().all().stream().filter(load -> ratio(load).isEmpty()).toList();
  }

  private Optional<String> ratio(LoadCase load) {
    return figures.ratio(LOCAL_SYNC, POSTGRES, load).map(Spread::asRatio);
  }
}
