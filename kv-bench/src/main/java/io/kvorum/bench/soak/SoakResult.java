// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.soak;

import io.kvorum.bench.plot.LineChart;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * The figures of a soak.
 *
 * @param series each has {@link #SAMPLES} values, at equal distances
 * @param failed calls
 */
record SoakResult(int days, long rounds, long failed, Map<String, List<Double>> series) {

  static final int SAMPLES = 25;

  private static final int FIFTH = SAMPLES / 5;
  private static final double MAX_GROWTH = 1.25;

  /** The figures that grow by more than a quarter from the second fifth to the last. */
  List<String> growing() {
    return series.keySet().stream()
        .filter(name -> mean(name, 4) > MAX_GROWTH * mean(name, 1))
        .toList();
  }

  private double mean(String name, int fifth) {
    return series.getOrDefault(name, List.of()).stream()
        .skip((long) fifth * FIFTH)
        .limit(FIFTH)
        .mapToDouble(value -> value)
        .average()
        .orElseThrow();
  }

  /** A page with a chart for each figure. */
  String html() {
    List<String> steps =
        IntStream.rangeClosed(1, SAMPLES)
            .mapToObj(i -> i % FIFTH == 0 ? "day " + days * i / SAMPLES : "")
            .toList();
    StringBuilder page =
        new StringBuilder("<!DOCTYPE html>\n<meta charset=\"utf-8\">\n<title>Soak</title>\n");
    series.forEach((name, values) ->
        page.append(
            new LineChart(name, "", steps, List.of(new LineChart.Series("", values))).svg()));
    return page.toString();
  }

  @Override
  public String toString() {
    StringBuilder text =
        new StringBuilder(
            String.format(
                Locale.ROOT,
                "%d days in %d rounds, %d calls failed%n%-32s%14s%12s%8s%n",
                days,
                rounds,
                failed,
                "",
                "second fifth",
                "last fifth",
                "ratio"));
    for (String name : series.keySet()) {
      text.append(
          String.format(
              Locale.ROOT,
              "%-32s%14.1f%12.1f%8.2f%n",
              name,
              mean(name, 1),
              mean(name, 4),
              mean(name, 4) / mean(name, 1)));
    }
    return text.append("grown by more than a quarter: ")
        .append(growing().isEmpty() ? "nothing" : String.join("; ", growing()))
        .toString();
  }
}
