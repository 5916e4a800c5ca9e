// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.RoundResult;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * One attempt at one round of one system. The systems' samples of the same round were measured one
 * after the other, so their ratio is free of the machine's drift.
 *
 * @param round from 1
 * @param costs of one operation
 */
record Sample(int round, RoundResult result, Map<Cost, Double> costs, Disturbance disturbance) {

  /** The samples of a case that were undisturbed and had no failed call, by round. */
  static SortedMap<Integer, Sample> clean(List<Sample> all, LoadCase load) {
    SortedMap<Integer, Sample> clean = new TreeMap<>();
    for (Sample sample : all) {
      if (sample.disturbance.load().equals(load) && sample.isClean()) {
        clean.put(sample.round, sample);
      }
    }
    return clean;
  }

  private boolean isClean() {
    return !disturbance.disturbed() && result.errors() == 0 && result.operations() > 0;
  }
}
