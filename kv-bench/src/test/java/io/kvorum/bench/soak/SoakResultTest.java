// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class SoakResultTest {

  @Test
  void onlyGrowthFromTheSecondFifthToTheLastCounts() {
    Map<String, List<Double>> series = new LinkedHashMap<>();
    series.put("warms up", fifths(1, 100, 100, 100, 100));
    series.put("has a peak", fifths(100, 100, 900, 900, 125));
    series.put("leaks", fifths(100, 100, 100, 100, 126));

    SoakResult result = new SoakResult(30, 1, 0, series);

    assertThat(result.growing()).containsExactly("leaks");
    assertThat(result.toString()).endsWith("more than a quarter: leaks");
    assertThat(result.html()).contains("<title>has a peak</title>", "day 30");
  }

  private static List<Double> fifths(double... values) {
    return IntStream.range(0, SoakResult.SAMPLES)
        .mapToObj(i -> values[5 * i / SoakResult.SAMPLES])
        .toList();
  }
}
