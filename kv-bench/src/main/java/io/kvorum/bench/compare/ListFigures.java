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

  /**
   * The one case with rounds of full length. A tight loop would hide what the counts cost to keep.
   */
  static final LoadCase FULL_LENGTH = LoadCase.of(new ListCase(ListRead.TOTAL, true));

  String table() {
    PageTable table = new PageTable("ms for a call", "Kvorum", "PostgreSQL", "ratio of the rates");
    for (LoadCase load : PagePart.LISTS.cases().all()) {
      table.row(
          load, figures.millis(LOCAL_SYNC, load), figures.millis(POSTGRES, load), ratio(load));
    }
    return table.toString();
  }

  /** The cases that lack a ratio. */
  List<String> missing() {
    return PagePart.LISTS.cases().all().stream()
        .filter(load -> ratio(load).isEmpty())
        .map(LoadCase::toString)
        .toList();
  }

  private Optional<String> ratio(LoadCase load) {
    return figures.ratio(LOCAL_SYNC, POSTGRES, load).map(Spread::asRatio);
  }
}
