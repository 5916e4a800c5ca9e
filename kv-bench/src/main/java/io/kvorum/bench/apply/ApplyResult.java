// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.apply;

import io.kvorum.api.SyncMode;
import io.kvorum.bench.plot.LineChart;
import io.kvorum.bench.plot.LineChart.Series;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import org.openjdk.jmh.results.RunResult;

/**
 * One way to write, in each mode.
 *
 * @param name as it stands in the table
 * @param sync entries a second in sync mode
 * @param nosync entries a second in nosync mode
 * @param nowal entries a second in nowal mode, flushes of the memory included
 */
record ApplyResult(String name, Score sync, Score nosync, Score nowal) {

  /**
   * @param mean of all measured iterations
   * @param error half of the 99.9% confidence interval; NaN when there were too few iterations
   */
  record Score(double mean, double error) {

    private String text() {
      String text = String.format(Locale.ROOT, "%,.0f", mean);
      return Double.isNaN(error) ? text : text + String.format(Locale.ROOT, " +- %,.0f", error);
    }
  }

  /** Picks the rows of the table from the results of JMH. */
  static List<ApplyResult> of(Collection<RunResult> results) {
    return List.of(
        of("raft family, single entries", "single", results),
        of("raft family, groups of " + ApplyMutationsRaft.GROUP_ENTRIES, "grouped", results),
        of("direct family", "direct", results));
  }

  /** The whole table, ready to print. */
  static String table(List<ApplyResult> rows) {
    StringBuilder table = new StringBuilder();
    String format = "%-30s %22s %24s %24s %12s %12s%n";
    table.append(
        String.format(
            Locale.ROOT,
            format,
            "entries/s",
            "sync",
            "nosync",
            "nowal",
            "nosync/sync",
            "nowal/sync"));
    for (ApplyResult row : rows) {
      table.append(
          String.format(
              Locale.ROOT,
              format,
              row.name,
              row.sync.text(),
              row.nosync.text(),
              row.nowal.text(),
              String.format(Locale.ROOT, "%.2f", row.nosync.mean() / row.sync.mean()),
              String.format(Locale.ROOT, "%.2f", row.nowal.mean() / row.sync.mean())));
    }
    return table.toString();
  }

  /** The table as a line for each mode. */
  static LineChart chart(String title, List<ApplyResult> rows) {
    return new LineChart(
        title,
        "entries/s",
        rows.stream().map(ApplyResult::name).toList(),
        List.of(
            new Series("sync", rows.stream().map(row -> row.sync.mean()).toList()),
            new Series("nosync", rows.stream().map(row -> row.nosync.mean()).toList()),
            new Series("nowal", rows.stream().map(row -> row.nowal.mean()).toList())));
  }

  private static ApplyResult of(String name, String method, Collection<RunResult> results) {
    return new ApplyResult(
        name,
        score(method, SyncMode.SYNC, results),
        score(method, SyncMode.NOSYNC, results),
        score(method, SyncMode.NOWAL, results));
  }

  private static Score score(String method, SyncMode mode, Collection<RunResult> results) {
    return results.stream()
        .filter(result -> result.getParams().getBenchmark().endsWith("." + method))
        .filter(result -> result.getParams().getParam("mode").equals(mode.name()))
        .map(RunResult::getPrimaryResult)
        .map(result -> new Score(result.getScore(), result.getScoreError()))
        .findFirst()
        .orElseThrow(() ->
            new IllegalStateException("there is no result for " + method + " in mode " + mode));
  }
}
