// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import java.util.List;

/**
 * How a comparison treats the JVM's compilers.
 *
 * @param jvmOptions of every process of every system
 * @param firstSeconds of the round with which a warm-up begins
 * @param insists whether a disturbed round is attempted again, and rounds are added to replace it
 * @param limitSeconds from the start of the run, after which few rounds are added: see {@link
 *     Schedule}
 */
record Plan(List<String> jvmOptions, double firstSeconds, boolean insists, double limitSeconds) {

  static final int MAX_STEAL_RETRIES = 100;

  /** That of {@code kv bench compare}. */
  static final Plan USUAL = new Plan(List.of(), WarmUp.MINUTE, false, Double.POSITIVE_INFINITY);

  /**
   * For figures that are published. The options are those that the manual recommends for two cores.
   * There is no first minute, because code that is compiled for one case alone is discarded when
   * the next case comes.
   */
  static Plan undisturbed(double limitSeconds) {
    return new Plan(
        List.of("-XX:FreqInlineSize=50", "-XX:InlineSmallCode=1000"), 1, true, limitSeconds);
  }

  /** Whether a round gets another attempt, given the best of its attempts so far. */
  boolean repeats(Disturbance best, int attempts, int stealRetries) {
    return best.disturbed() && attempts < (insists ? 3 : 1) + (best.stolen() ? stealRetries : 0);
  }

  /** The number of the last round that may be added to these planned ones. */
  int lastRound(int planned) {
    return insists ? 4 * planned : planned;
  }
}
