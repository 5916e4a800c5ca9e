// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.driver.LoadCase;
import java.util.Locale;

/**
 * What took processor time from a system in one round.
 *
 * @param seconds of the round
 * @param compileSeconds of the system's process that compiled most
 * @param stealSeconds of a processor of the machine: see {@link StealMeter}
 */
record Disturbance(LoadCase load, double seconds, double compileSeconds, double stealSeconds) {

  /** When a round counts as disturbed, in words. */
  static final String RULE =
      "a process compiled for a tenth of the time or more, or a twentieth of it was stolen";

  private static final double STOLEN_SHARE = 0.05;

  boolean disturbed() {
    return disturbed(0);
  }

  /**
   * Without the share that the case {@linkplain Sample#ownSteal causes itself}, a twentieth at
   * most.
   */
  boolean disturbed(double ownSteal) {
    return !WarmUp.isIdle(compileSeconds, seconds)
        || stolenShare() - Math.min(ownSteal, STOLEN_SHARE) >= STOLEN_SHARE;
  }

  boolean stolen() {
    return stolenShare() >= STOLEN_SHARE;
  }

  boolean isMilderThan(Disturbance other) {
    return disturbed() == other.disturbed() ? stolenShare() < other.stolenShare() : !disturbed();
  }

  double stolenShare() {
    return stealSeconds / seconds;
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "compile %.2f s, steal %.2f s%s",
        compileSeconds,
        stealSeconds,
        disturbed() ? ", disturbed" : "");
  }
}
