// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.RoundResult;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * One attempt at one round of one system. The systems' samples of the same round were measured one
 * after the other, so their ratio is free of the machine's drift.
 *
 * @param round from 1
 * @param costs of one operation
 */
record Sample(int round, RoundResult result, Map<Cost, Double> costs, Disturbance disturbance) {

  /** A case needs this many attempts to show that it causes steal itself. */
  private static final int ATTEMPTS_FOR_OWN_STEAL = 7;

  /**
   * The first attempt of each round of a case that was undisturbed and had no failed or unsent
   * call.
   */
  static SortedMap<Integer, Sample> clean(List<Sample> all, LoadCase load) {
    SortedMap<Integer, Sample> clean = new TreeMap<>();
    double ownSteal = ownSteal(all, load);
    for (Sample sample : all) {
      if (sample.disturbance.load().equals(load) && sample.isClean(ownSteal)) {
        clean.putIfAbsent(sample.round, sample);
      }
    }
    return clean;
  }

  /**
   * The share of the time that a case loses to steal in every attempt, beyond what the system's
   * calmest case loses. A host may serve the fsyncs of a virtual machine on that machine's
   * processors.
   */
  static double ownSteal(List<Sample> all, LoadCase load) {
    DoubleSummaryStatistics ofCase =
        steal(all.stream().filter(each -> each.disturbance.load().equals(load)));
    return ofCase.getCount() < ATTEMPTS_FOR_OWN_STEAL
        ? 0
        : ofCase.getMin() - steal(all.stream()).getMin();
  }

  private static DoubleSummaryStatistics steal(Stream<Sample> samples) {
    return samples.mapToDouble(each -> each.disturbance.stolenShare()).summaryStatistics();
  }

  private boolean isClean(double ownSteal) {
    return !disturbance.disturbed(ownSteal)
        && result.errors() == 0
        && result.unsent() == 0
        && result.operations() > 0;
  }
}
