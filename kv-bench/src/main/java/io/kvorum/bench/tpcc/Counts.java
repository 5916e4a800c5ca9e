// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tpcc;

import java.util.EnumMap;
import java.util.Map;
import java.util.stream.Stream;

/** The outcomes of transactions, by kind. Immutable. */
public record Counts(Map<Kind, Count> kinds) {

  public static final Counts NONE = new Counts(Map.of());

  /**
   * The outcomes of one kind.
   *
   * @param runs executions of the transaction's body, retries included
   * @param commits acknowledged commits
   * @param rollbacks intended rollbacks
   * @param failures calls that threw, and may or may not have committed
   */
  public record Count(long runs, long commits, long rollbacks, long failures) {
    static final Count ZERO = new Count(0, 0, 0, 0);

    Count plus(Count other) {
      return new Count(
          runs + other.runs,
          commits + other.commits,
          rollbacks + other.rollbacks,
          failures + other.failures);
    }
  }

  /** Returns the sum over some kinds. */
  public Count of(Kind... some) {
    return Stream.of(some)
        .map(kind -> kinds.getOrDefault(kind, Count.ZERO))
        .reduce(Count.ZERO, Count::plus);
  }

  public Counts plus(Counts other) {
    Map<Kind, Count> sum = new EnumMap<>(Kind.class);
    sum.putAll(kinds);
    other.kinds.forEach((kind, count) -> sum.merge(kind, count, Count::plus));
    return new Counts(sum);
  }

  /**
   * Returns the runs per commit since an earlier reading, without the last run of each intended
   * rollback. Not finite if nothing has committed.
   */
  public double runsPerCommit(Counts earlier, Kind... some) {
    Count from = earlier.of(some);
    Count to = of(some);
    double runs = (double) (to.runs - to.rollbacks) - (from.runs - from.rollbacks);
    return runs / (to.commits - from.commits);
  }
}
