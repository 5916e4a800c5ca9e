// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.Median;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * The cost of one operation of a case.
 *
 * @param anOperation medians over the rounds; a cost that was not counted is missing
 */
record CaseCost(LoadCase load, Map<Cost, Double> anOperation) {

  /** Summarises one or more rounds. */
  static CaseCost of(LoadCase load, List<Map<Cost, Double>> rounds) {
    Map<Cost, Double> medians = new EnumMap<>(Cost.class);
    for (Cost cost : Cost.values()) {
      double[] values =
          rounds.stream()
              .filter(round -> round.containsKey(cost))
              .mapToDouble(round -> round.getOrDefault(cost, Double.NaN))
              .toArray();
      if (values.length > 0) {
        medians.put(cost, Median.of(values));
      }
    }
    return new CaseCost(load, medians);
  }
}
