// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static java.util.stream.Collectors.toMap;

import io.kvorum.bench.driver.Latency;
import io.kvorum.bench.driver.LoadCase;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;

/**
 * The figures of a comparison that may be published. A figure comes from the clean rounds of a warm
 * system, and a ratio is the median of the ratios within such rounds. With too few there is none.
 *
 * @param isDraft whether any round will do, for pages that only show their form
 */
record Figures(CompareReport report, boolean isDraft) {

  /** Three rounds have shown a loss of a quarter that did not exist. */
  static final int MIN_ROUNDS = 7;

  /** Operations a second. */
  Optional<Spread> rate(PeerSystem system, LoadCase load) {
    return spread(rounds(system, load).values().stream().mapToDouble(Figures::rate));
  }

  /** The milliseconds of a percentile of a round's calls. */
  Optional<Spread> millis(PeerSystem system, LoadCase load, ToDoubleFunction<Latency> percentile) {
    return spread(
        rounds(system, load).values().stream()
            .mapToDouble(round -> percentile.applyAsDouble(round.result().latency()) / 1e3));
  }

  /** The cost of an operation. */
  Optional<Spread> cost(PeerSystem system, LoadCase load, Cost cost) {
    return spread(rounds(system, load).values().stream().mapToDouble(round -> costOf(round, cost)));
  }

  /** The rate of one system, divided by that of another. */
  Optional<Spread> ratio(PeerSystem system, PeerSystem other, LoadCase load) {
    return ratio(system, other, load, Figures::rate);
  }

  /** The cost of an operation on one system, divided by that on another. */
  Optional<Spread> ratio(PeerSystem system, PeerSystem other, LoadCase load, Cost cost) {
    return ratio(system, other, load, round -> costOf(round, cost));
  }

  private Optional<Spread> ratio(
      PeerSystem system, PeerSystem other, LoadCase load, ToDoubleFunction<Sample> figure) {
    Map<Integer, Sample> others = rounds(other, load);
    DoubleStream.Builder ratios = DoubleStream.builder();
    for (Sample one : rounds(system, load).values()) {
      Sample beside = others.get(one.round());
      if (beside != null) {
        ratios.add(figure.applyAsDouble(one) / figure.applyAsDouble(beside));
      }
    }
    return spread(ratios.build());
  }

  private static double rate(Sample round) {
    return round.result().perSecond();
  }

  private static double costOf(Sample round, Cost cost) {
    return round.costs().getOrDefault(cost, Double.NaN);
  }

  private Optional<Spread> spread(DoubleStream figures) {
    double[] rounds = figures.filter(figure -> Double.isFinite(figure) && figure > 0).toArray();
    return rounds.length < (isDraft ? 1 : MIN_ROUNDS)
        ? Optional.empty()
        : Optional.of(Spread.of(rounds));
  }

  private Map<Integer, Sample> rounds(PeerSystem name, LoadCase load) {
    SystemResult system = report.of(name).orElse(null);
    if (system == null) {
      return Map.of();
    }
    List<Sample> attempts =
        system.samples().stream().filter(each -> each.disturbance().load().equals(load)).toList();
    if (isDraft) {
      return attempts.stream().collect(toMap(Sample::round, each -> each, (first, last) -> last));
    }
    boolean isChecked = !load.workload().isTpcc() || system.tpcc() != null;
    return isChecked && isWarm(system, attempts) ? Sample.clean(system.samples(), load) : Map.of();
  }

  /*
   * One slow case can keep a warm-up from ending. Each case is then judged by the same rule, over
   * all its attempts: a few quiet rounds between bursts of compiling prove nothing.
   */
  private static boolean isWarm(SystemResult system, List<Sample> attempts) {
    WarmUp warmUp = system.warmUp();
    return (warmUp != null && warmUp.warm())
        || WarmUp.isIdle(
            attempts.stream().mapToDouble(each -> each.disturbance().compileSeconds()).sum(),
            attempts.stream().mapToDouble(each -> each.disturbance().seconds()).sum());
  }
}
