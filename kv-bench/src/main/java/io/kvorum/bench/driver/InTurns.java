// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import java.util.Locale;

/**
 * The same load without and with a feature, in alternating rounds, so that other activity on the
 * machine affects both. The order changes from pair to pair.
 *
 * @param without requests in a second without the feature, at the median
 * @param with requests in a second with the feature, at the median
 * @param cost the cost of the feature in percent: the median over the pairs
 */
public record InTurns(double without, double with, double cost) {

  /** One round of the load. */
  @FunctionalInterface
  public interface Round {
    /** Runs the round, and returns the number of responses per second. */
    double perSecond(boolean with) throws InterruptedException;
  }

  /** Runs this number of pairs of rounds. */
  public static InTurns run(int pairs, Round round) throws InterruptedException {
    double[] without = new double[pairs];
    double[] with = new double[pairs];
    double[] costs = new double[pairs];
    for (int pair = 0; pair < pairs; pair++) {
      boolean firstWith = pair % 2 == 0;
      double first = round.perSecond(firstWith);
      double second = round.perSecond(!firstWith);
      with[pair] = firstWith ? first : second;
      without[pair] = firstWith ? second : first;
      costs[pair] = 100 - 100 * with[pair] / without[pair];
    }
    return new InTurns(Median.of(without), Median.of(with), Median.of(costs));
  }

  /** In words, such as "1,000 a second without TLS, 900 with; the cost is 10.0 %". */
  public String told(String what) {
    return String.format(
        Locale.ROOT,
        "%,.0f a second without %s, %,.0f with; the cost is %.1f %%",
        without,
        what,
        with,
        cost);
  }
}
