// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static io.kvorum.bench.compare.PeerSystem.KVORUM;
import static io.kvorum.bench.compare.PeerSystem.KVORUM_NOSYNC;
import static io.kvorum.bench.compare.PeerSystem.KVORUM_NOWAL;

import io.kvorum.bench.driver.Latency;
import io.kvorum.bench.driver.LoadCase;
import java.util.List;
import java.util.Optional;

/** The results of {@link PagePart#SYNC_MODES}, as parts of the documents. */
record SyncModeFigures(PageResults part) {

  private static final LoadCase LOAD = PageRow.PUT.load();

  String table() {
    PageTable table =
        new PageTable(
            "mode",
            "puts a second",
            "ratio to sync",
            "median latency, ms",
            "bytes written for a put, all replicas");
    row(table, "sync", KVORUM, "1");
    row(table, "nosync", KVORUM_NOSYNC, gain(KVORUM_NOSYNC).orElse("-"));
    row(table, "nowal", KVORUM_NOWAL, gain(KVORUM_NOWAL).orElse("-"));
    return table.toString();
  }

  private void row(PageTable table, String mode, PeerSystem system, String gain) {
    Figures figures = part.figures();
    table.row(
        mode,
        figures.rate(system, LOAD),
        gain,
        figures.millis(system, LOAD, Latency::p50),
        figures.cost(system, LOAD, Cost.DISK));
  }

  /** The sentence of the README; empty without clean rounds. */
  String quote() {
    if (!missing().isEmpty()) {
      return "";
    }
    return "With delays of 2 ms and 24 puts in flight, a cluster's ratio to `sync` is **"
        + gain(KVORUM_NOSYNC).orElseThrow()
        + "** in `nosync`, and **"
        + gain(KVORUM_NOWAL).orElseThrow()
        + "** in `nowal`"
        + part.origin().inBrackets()
        + ".";
  }

  /** The title of the case, if a mode lacks its ratio. */
  List<String> missing() {
    return gain(KVORUM_NOSYNC).isPresent() && gain(KVORUM_NOWAL).isPresent()
        ? List.of()
        : List.of(PageRow.PUT.title());
  }

  private Optional<String> gain(PeerSystem system) {
    return part.figures().ratio(system, KVORUM, LOAD).map(Spread::asRatio);
  }
}
