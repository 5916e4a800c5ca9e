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

  String table() {
    PageTable table = new PageTable("ms for a call", "Kvorum", "PostgreSQL", "ratio of the rates");
    for (LoadCase load : PagePart.LISTS.cases().all()) {
      table.row(
          load, figures.millis(LOCAL_SYNC, load), figures.millis(POSTGRES, load), ratio(load));
    }
    return table.toString();
  }

  /** The sentence of the README; empty without clean rounds. */
  Optional<String> headline() {
    return figures
        .millis(LOCAL_SYNC, HEADLINE)
        .map(
            millis ->
                "With local reads, counting a list's rows during writes takes "
                    + millis.text(millis.median())
                    + " ms.")
        .flatMap(
            time ->
                ratio(HEADLINE).map(ratio -> time + " Its ratio to PostgreSQL is " + ratio + "."));
  }

  /** The cases that lack a ratio. */
  List<LoadCase> missing() {
    return PagePart.LISTS.cases().all().stream().filter(load -> ratio(load).isEmpty()).toList();
  }

  private Optional<String> ratio(LoadCase load) {
    return figures.ratio(LOCAL_SYNC, POSTGRES, load).map(Spread::asRatio);
  }
}
