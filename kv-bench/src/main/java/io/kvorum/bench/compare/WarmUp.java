// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.RoundResult;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.function.LongSupplier;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/**
 * The warm-up of one system. It begins with one round of the first case, usually a minute. Then all
 * cases take short turns, until the compilers of each process were nearly idle for a whole pass
 * over them. A case gets more of the next pass the more it has made them compile.
 *
 * @param firstLoad the case of the first minute
 * @param firstSeconds of that first round
 * @param seconds of the whole warm-up
 * @param limitSeconds after which it ends in any case
 * @param warm whether the compilers became nearly idle
 */
record WarmUp(
    LoadCase firstLoad,
    double firstSeconds,
    RoundResult first,
    double seconds,
    double limitSeconds,
    boolean warm) {

  static final double MINUTE = 60;
  private static final double IDLE_CORES = 0.1;

  /* Compilers work in bursts, so a short pass may miss them. */
  private static final double PASS_SECONDS = 12;

  /** A system that has just been started. */
  interface Subject {
    RoundResult round(LoadCase load, double seconds) throws IOException, InterruptedException;

    /** The compile time of each of its processes, up to the end of the latest round. */
    List<Double> compileSeconds();

    /**
     * A pass has ended, so long after the start. The busiest compilers worked for this share of it.
     */
    default void passed(double seconds, double share) {}
  }

  /**
   * Warms a system up. A turn that would end after the limit is not begun.
   *
   * @param cases one or more
   * @param nanos a clock
   */
  static WarmUp run(
      Subject system,
      List<LoadCase> cases,
      double wantedFirstSeconds,
      double limitSeconds,
      LongSupplier nanos)
      throws IOException, InterruptedException {
    long begin = nanos.getAsLong();
    double firstSeconds = Math.min(wantedFirstSeconds, limitSeconds);
    RoundResult first = system.round(cases.get(0), firstSeconds);
    double[] shares = new double[cases.size()];
    double[] turns = turns(shares);
    boolean warm = false;
    long passBegin = nanos.getAsLong();
    List<Double> beforePass = system.compileSeconds();
    List<Double> before = beforePass;
    for (int i = 0;
        !warm && since(begin, nanos) + turns[i] <= limitSeconds;
        i = (i + 1) % turns.length) {
      var _ = system.round(cases.get(i), turns[i]);
      List<Double> after = system.compileSeconds();
      shares[i] = most(before, after) / turns[i];
      before = after;
      if (i == turns.length - 1) {
        double compiled = most(beforePass, after);
        double seconds = since(passBegin, nanos);
        warm = isIdle(compiled, seconds);
        system.passed(since(begin, nanos), compiled / seconds);
        turns = turns(shares);
        beforePass = after;
        passBegin = nanos.getAsLong();
      }
    }
    return new WarmUp(cases.get(0), firstSeconds, first, since(begin, nanos), limitSeconds, warm);
  }

  /** Divides a pass by the shares of their last turns for which the cases have compiled. */
  private static double[] turns(double[] shares) {
    double sum = DoubleStream.of(shares).sum();
    return DoubleStream.of(shares)
        .map(share -> Math.max(1, PASS_SECONDS * (sum > 0 ? share / sum : 1.0 / shares.length)))
        .toArray();
  }

  private static double since(long begin, LongSupplier nanos) {
    return (nanos.getAsLong() - begin) / 1e9;
  }

  /** The compile time between two readings, of the process that compiled most. */
  static double most(List<Double> before, List<Double> after) {
    return IntStream.range(0, after.size())
        .mapToDouble(i -> after.get(i) - before.get(i))
        .max()
        .orElseThrow();
  }

  /** Whether compilers that worked so long in these seconds are nearly idle. */
  static boolean isIdle(double compileSeconds, double seconds) {
    return compileSeconds / seconds < IDLE_CORES;
  }

  /** The name of the first round, for a row of a table. */
  String firstName() {
    return firstSeconds == MINUTE
        ? "first minute"
        : String.format(Locale.ROOT, "first %.0f s", firstSeconds);
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        warm ? "warm after %.0f s" : "not warm after %.0f s: its compilers were not seen idle",
        seconds);
  }
}
