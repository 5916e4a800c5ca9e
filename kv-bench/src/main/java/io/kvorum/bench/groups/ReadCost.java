// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.groups;

import io.kvorum.bench.groups.RoutedCluster.Case;
import io.kvorum.bench.groups.RoutedCluster.Rate;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/**
 * A {@code getAll} of two keys in two groups, in a store of few groups and in a store of many. The
 * callers keep the processors busy, so the cost of a read is the inverse of the rate, and includes
 * the cost of idle groups.
 *
 * @param before with few groups, before the many have started
 * @param after with few groups, after the many have ended, so that a JVM that warms up favours
 *     neither
 */
record ReadCost(int fewGroups, int manyGroups, Rate before, Rate many, Rate after) {

  static ReadCost measure(
      RoutedCluster few, int fewGroups, Path folder, int manyGroups, int callers, Schedule schedule)
      throws InterruptedException {
    List<Case> read =
        List.of(
            new Case(
                (kv, key, value) ->
                    kv.getAll(
                        List.of(RoutedCluster.key(0, 'r', key), RoutedCluster.key(1, 'r', key))),
                callers));
    Rate before = few.measure(read, schedule).get(0);
    Rate many;
    try (RoutedCluster large = RoutedCluster.start(folder, manyGroups)) {
      many = large.measure(read, schedule).get(0);
    }
    Rate after = few.measure(read, new Schedule(0, schedule.rounds(), schedule.seconds())).get(0);
    return new ReadCost(fewGroups, manyGroups, before, many, after);
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "reads of two groups from %d threads: %,.0f/s with %d groups, %,.0f/s before and %,.0f/s after with %d;"
            + " ratio of the costs %.2f; failed calls: %d",
        many.callers(),
        many.perSecond(),
        manyGroups,
        before.perSecond(),
        after.perSecond(),
        fewGroups,
        (before.perSecond() + after.perSecond()) / 2 / many.perSecond(),
        before.errors() + many.errors() + after.errors());
  }
}
