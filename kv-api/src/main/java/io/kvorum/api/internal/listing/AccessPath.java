// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.listing;

import io.kvorum.api.internal.ListingIndex;
import io.kvorum.api.internal.ListingReads.Spread;

/*
 * Implementation notes. An index entry stands for its row, because one commit writes both with one
 * expiry. Groups of a sharded store break that in two paths. Each computes an expiry from its own
 * clock, and the two stay apart if a move brings entry and row together again. And each commits at
 * its own timestamp, between which the application may read.
 */

/**
 * How a listing finds a total, an offset or its groups, from the cheapest path to the dearest. The
 * table "Counts" in docs/guide/tables.md describes {@link #of} for users.
 */
enum AccessPath {
  /** The store counts next to the data, and remembers the result. */
  COUNTS,
  /** A scan over the keys. */
  KEYS,
  /** A scan over the rows, which confirm their index entries or pass a filter. */
  ROWS;

  /** What a call asks of the entries. */
  enum Question {
    TOTAL,
    /** An offset or groups, which depend on the order of a merge. */
    ORDER
  }

  /**
   * What the store has reported about the keys that it has counted.
   *
   * @param canCount false if the store has left the query to a scan
   * @param mayBeTorn see {@link RangeReader#mayBeTorn}
   */
  record Report(boolean canCount, Spread spread, boolean hasExpiries, boolean mayBeTorn) {
    /** Before the store is asked. No report leads to a cheaper path. */
    static final Report BEST = new Report(true, Spread.UNSHARDED, false, false);

    static final Report CANNOT_COUNT = new Report(false, Spread.UNSHARDED, false, false);

    /** With the report of a further step. */
    Report and(Report other) {
      return new Report(
          canCount && other.canCount,
          spread.compareTo(other.spread) > 0 ? spread : other.spread,
          hasExpiries || other.hasExpiries,
          mayBeTorn || other.mayBeTorn);
    }
  }

  static AccessPath of(KeySelection keys, Question question, boolean isFiltered, Report store) {
    ListingIndex index = keys.index();
    boolean expiresApart = store.hasExpiries && store.spread != Spread.UNSHARDED;
    boolean isTorn = store.mayBeTorn && store.spread == Spread.SPLIT;
    if (isFiltered
        || (index != null
            && (!store.canCount || expiresApart || isTorn || index.hasStaleEntries()))) {
      return ROWS;
    }
    boolean needsMerge = keys.isMerged() && question == Question.ORDER;
    return store.canCount && keys.hasWholeRanges() && !needsMerge ? COUNTS : KEYS;
  }
}
