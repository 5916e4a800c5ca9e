// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import com.fasterxml.jackson.annotation.JsonInclude;

/**
 * One case: a workload and its intensity.
 *
 * @param inFlight closed loop: how many requests are under way at any time; open loop: the limit of
 *     requests under way, beyond which requests are sent late
 * @param perSecond open loop: how many requests are due in a second; 0 for a closed loop
 * @param firstCaller in a part of a {@link SharedRound}, the callers of all earlier parts;
 *     otherwise 0
 */
public record LoadCase(
    Workload workload,
    int inFlight,
    int perSecond,
    @JsonInclude(JsonInclude.Include.NON_DEFAULT) int firstCaller) {

  /** The limit of requests under way in an open loop. */
  private static final int OPEN_IN_FLIGHT = 1_024;

  /** A whole case. */
  public LoadCase(Workload workload, int inFlight, int perSecond) {
    this(workload, inFlight, perSecond, 0);
  }

  /** A closed loop. */
  public static LoadCase closed(Workload workload, int inFlight) {
    return new LoadCase(workload, inFlight, 0);
  }

  /** An open loop. */
  public static LoadCase atRate(Workload workload, int perSecond) {
    return new LoadCase(workload, OPEN_IN_FLIGHT, perSecond);
  }

  /** Whether requests are due at a rate. */
  public boolean hasRate() {
    return perSecond > 0;
  }

  /** In words, short. */
  @Override
  public String toString() {
    return hasRate()
        ? workload + ", " + perSecond + " a second"
        : workload + ", " + inFlight + (workload.hasTerminals() ? " terminals" : " in flight");
  }
}
