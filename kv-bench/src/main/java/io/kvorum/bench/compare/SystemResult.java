// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.driver.CaseResult;
import io.kvorum.bench.driver.LoadCase;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The results of one system.
 *
 * @param settings the configuration of the system
 * @param results of the cases that the system offers; a case is missing when it could not be
 *     measured
 * @param costs of the same cases
 * @param delays that the system really had
 */
record SystemResult(
    String system,
    Map<String, String> settings,
    List<CaseResult> results,
    List<CaseCost> costs,
    MeasuredDelays delays) {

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
