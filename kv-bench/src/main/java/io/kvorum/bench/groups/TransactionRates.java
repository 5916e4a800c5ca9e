// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.groups;

import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.bench.groups.RoutedCluster.Call;
import io.kvorum.bench.groups.RoutedCluster.Case;
import io.kvorum.bench.groups.RoutedCluster.Rate;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * Transactions that read and replace two keys, and writes of two keys.
 *
 * @param oneGroup transactions on disjoint keys of one group
 * @param twoGroups the same with a key in each of two groups
 * @param loneWriter of one pair of keys in two groups, like the rest
 */
record TransactionRates(
    Rate oneGroup,
    Rate twoGroups,
    Rate loneWriter,
    Rate writers,
    Rate loneTransaction,
    Rate transactions) {

  private static final int HOT_CALLERS = 32;
  private static final byte[] HOT_X = RoutedCluster.key(0, 'h', new byte[0]);
  private static final byte[] HOT_Y = RoutedCluster.key(1, 'h', new byte[0]);

  static TransactionRates measure(RoutedCluster cluster, int callers, Schedule schedule)
      throws InterruptedException {
    Call write =
        (kv, key, value) ->
            kv.write(List.of(Mutation.put(HOT_X, value), Mutation.put(HOT_Y, value)));
    Call hot = (kv, key, value) -> replace(kv, HOT_X, HOT_Y, value);
    List<Rate> rates =
        cluster.measure(
            List.of(
                new Case(disjoint(1), callers),
                new Case(disjoint(0), callers),
                new Case(write, 1),
                new Case(write, HOT_CALLERS),
                new Case(hot, 1),
                new Case(hot, HOT_CALLERS)),
            schedule);
    return new TransactionRates(
        rates.get(0), rates.get(1), rates.get(2), rates.get(3), rates.get(4), rates.get(5));
  }

  private static Call disjoint(int firstGroup) {
    return (kv, key, value) ->
        replace(kv, RoutedCluster.key(firstGroup, 'x', key), RoutedCluster.key(1, 'y', key), value);
  }

  private static void replace(ReplicatedKv kv, byte[] x, byte[] y, byte[] value) {
    boolean _ =
        kv.transact(tx -> {
          boolean wereEqual = Arrays.equals(tx.get(x), tx.get(y));
          tx.put(x, value);
          tx.put(y, value);
          return wereEqual;
        });
  }

  @Override
  public String toString() {
    return String.join(
        System.lineSeparator(),
        String.format(
            Locale.ROOT,
            "transactions on disjoint keys from %d threads: %,.0f/s over two groups, %,.0f/s in one; ratio %.2f;"
                + " entries for each: %.2f and %.2f; failed calls: %d",
            twoGroups.callers(),
            twoGroups.perSecond(),
            oneGroup.perSecond(),
            twoGroups.perSecond() / oneGroup.perSecond(),
            twoGroups.entries(),
            oneGroup.entries(),
            twoGroups.errors() + oneGroup.errors()),
        hot("writes", writers, loneWriter),
        hot("transactions", transactions, loneTransaction));
  }

  private static String hot(String what, Rate many, Rate lone) {
    return String.format(
        Locale.ROOT,
        "%s of one pair in two groups from %d threads: %,.0f/s, from one %,.0f/s; ratio %.2f;"
            + " entries for each: %.2f and %.2f; failed calls: %d",
        what,
        many.callers(),
        many.perSecond(),
        lone.perSecond(),
        many.perSecond() / lone.perSecond(),
        many.entries(),
        lone.entries(),
        many.errors() + lone.errors());
  }
}
