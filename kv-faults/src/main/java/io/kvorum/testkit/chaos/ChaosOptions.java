// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import io.kvorum.api.InvalidArgumentException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;

/**
 * The duration, folder and faults of a chaos run.
 *
 * <p>Example: {@link Chaos}.
 *
 * @param folder for the data and logs of the replicas; new or empty
 * @param time after which no new fault is injected
 * @param seed determines the faults
 * @param callsPerSecond the maximum rate of all clients together
 * @param faults the faults that may be injected
 */
public record ChaosOptions(
    Path folder, Duration time, long seed, int callsPerSecond, Set<Fault> faults) {

  /** The highest rate: histories of more calls take too long to check. */
  public static final int MOST_CALLS_PER_SECOND = 1_000;

  public ChaosOptions {
    faults = Set.copyOf(faults);
    if (faults.isEmpty()) {
      throw new InvalidArgumentException("the list of faults is empty; specify at least one");
    }
    if (time.isNegative() || time.isZero()) {
      throw new InvalidArgumentException("time is " + time + "; it must be positive");
    }
    if (callsPerSecond < 1 || callsPerSecond > MOST_CALLS_PER_SECOND) {
      throw new InvalidArgumentException(
          "callsPerSecond is "
              + callsPerSecond
              + "; it must be between 1 and "
              + MOST_CALLS_PER_SECOND);
    }
  }
}
