// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.driver.CaseResult;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.RoundResult;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The results of one system.
 *
 * @param settings the configuration of the system
 * @param results of the cases that the system offers; a case is missing when it could not be
 *     measured
 * @param costs of the same cases
 * @param delays that the system really had
 * @param warmUp null if it had a fixed length, or failed
 * @param compileSeconds of a replica, from its start to the end of the run; null if one has ended
 * @param disturbances of each round
 * @param tpcc null if the system did not run that workload, or the run has not ended
 * @param samples every attempt at a round, also those that were repeated
 */
record SystemResult(
    String system,
    Map<String, String> settings,
    List<CaseResult> results,
    List<CaseCost> costs,
    MeasuredDelays delays,
    @Nullable WarmUp warmUp,
    @Nullable Double compileSeconds,
    List<Disturbance> disturbances,
    @Nullable TpccResult tpcc,
    List<Sample> samples) {

  /** The first minute, if it had this load. */
  Optional<RoundResult> first(LoadCase load) {
    return Optional.ofNullable(warmUp).filter(it -> it.firstLoad().equals(load)).map(WarmUp::first);
  }

  List<Disturbance> disturbances(LoadCase load) {
    return disturbances.stream().filter(round -> round.load().equals(load)).toList();
  }

  /** Its warm-up, compile time and disturbed rounds, in one line. */
  String warmth() {
    return (warmUp == null ? "" : warmUp + "; ")
        + (compileSeconds == null
            ? ""
            : String.format(Locale.ROOT, "a replica compiled for %.1f s in all; ", compileSeconds))
        + disturbances.stream().filter(Disturbance::disturbed).count()
        + " of "
        + disturbances.size()
        + " rounds were disturbed";
  }

  Optional<CaseResult> of(LoadCase load) {
    return results.stream().filter(result -> result.load().equals(load)).findFirst();
  }

  Optional<Double> of(LoadCase load, Cost cost) {
    return costs.stream()
        .filter(each -> each.load().equals(load))
        .flatMap(each -> Optional.ofNullable(each.anOperation().get(cost)).stream())
        .findFirst();
  }

  /**
   * The operations per second of one core of the busiest replica. This rate limits three hosts
   * whose network and disks are fast enough.
   */
  Optional<Double> ofOneCore(LoadCase load) {
    return Stream.of(Cost.LEADER_PROCESSOR, Cost.FOLLOWER_PROCESSOR)
        .flatMap(cost -> of(load, cost).stream())
        .max(Double::compare)
        .filter(micros -> micros > 0)
        .map(micros -> 1e6 / micros);
  }
}
