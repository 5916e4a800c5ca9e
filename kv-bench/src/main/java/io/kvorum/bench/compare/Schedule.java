// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.driver.LoadCase;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * The order of a run's rounds. In a round each system measures each case. Behind the planned
 * rounds, a case goes on only for the systems that lack clean rounds in common with another one.
 *
 * @param planned the rounds that every case gets
 * @param nanos a clock
 * @param begin of the run, on that clock
 */
record Schedule(Plan plan, int planned, LongSupplier nanos, long begin) {

  /** Added even behind the time limit, so that one unlucky round does not waste a whole case. */
  private static final int SPARE_ROUNDS = 2;

  /** A system in the run. */
  interface Runner {

    /** Whether the system can measure this case now. */
    boolean takes(LoadCase load);

    /** All its attempts so far. */
    List<Sample> samples();
  }

  /** Measures one round of one case on some systems in their order. */
  interface Turn<R> {
    void run(int round, LoadCase load, List<R> systems) throws IOException, InterruptedException;
  }

  /** Runs all turns. Returns false if the time limit has ended the added ones. */
  <R extends Runner> boolean run(List<LoadCase> cases, List<R> systems, Turn<R> turn)
      throws IOException, InterruptedException {
    List<R> order = new ArrayList<>(systems);
    for (int round = 1; round <= plan.lastRound(planned); round++) {
      for (LoadCase load : cases) {
        List<R> able = order.stream().filter(system -> system.takes(load)).toList();
        List<R> due = round > planned ? lacking(able, load) : able;
        if (due.isEmpty()) {
          continue;
        }
        if (round > planned + SPARE_ROUNDS
            && (nanos.getAsLong() - begin) / 1e9 > plan.limitSeconds()) {
          return false;
        }
        turn.run(round, load, due);
      }
      Collections.rotate(order, -1);
    }
    return true;
  }

  private <R extends Runner> List<R> lacking(List<R> systems, LoadCase load) {
    return systems.stream()
        .filter(one -> systems.stream().anyMatch(other -> common(one, other, load) < planned))
        .toList();
  }

  private static long common(Runner one, Runner other, LoadCase load) {
    Set<Integer> rounds = Sample.clean(one.samples(), load).keySet();
    return Sample.clean(other.samples(), load).keySet().stream().filter(rounds::contains).count();
  }
}
