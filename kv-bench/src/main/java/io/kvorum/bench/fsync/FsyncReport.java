// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.fsync;

import io.kvorum.bench.driver.Machine;
import io.kvorum.bench.plot.LineChart;
import io.kvorum.bench.plot.LineChart.Series;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * A run.
 *
 * @param deviceBytes what the bytes are, or why there are none
 * @param rounds of each case, of which the round with the median throughput is reported
 * @param seconds of each round
 */
record FsyncReport(
    Machine machine, String deviceBytes, int rounds, int seconds, List<FsyncResult> results) {

  /** Two drawings, one below the other in the same order: the name of the file and its text. */
  Map<String, String> plots() {
    Map<String, String> plots = new LinkedHashMap<>();
    plots.put("writes.svg", chart("writes/s", FsyncResult::writesPerSecond).svg());
    if (results.stream().anyMatch(result -> result.deviceBytes() != null)) {
      plots.put("bytes.svg", chart("device bytes/user byte", FsyncResult::bytesPerUserByte).svg());
    }
    return plots;
  }

  /** A line for each mode and number of replicas, over the numbers of writers. */
  private LineChart chart(String unit, ToDoubleFunction<FsyncResult> value) {
    Map<String, List<Double>> lines = new LinkedHashMap<>();
    for (FsyncResult result : results) {
      String name = result.what().mode().text() + ", replicas: " + result.what().replicas();
      lines.computeIfAbsent(name, first -> new ArrayList<>()).add(value.applyAsDouble(result));
    }
    List<Series> series = new ArrayList<>();
    lines.forEach((name, values) -> series.add(new Series(name, values)));
    Stream<String> steps = results.stream().map(result -> result.what().writers() + " writers");
    return new LineChart("By FSM_SYNC_MODE", unit, steps.distinct().toList(), series);
  }
}
