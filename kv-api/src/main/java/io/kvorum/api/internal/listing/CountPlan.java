// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.listing;

import static java.util.Objects.requireNonNullElse;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.internal.ListingIndex;
import io.kvorum.api.internal.ListingReads;
import io.kvorum.api.internal.codec.KeyFormat;
import io.kvorum.api.internal.listing.AccessPath.Question;
import io.kvorum.api.internal.listing.AccessPath.Report;
import io.kvorum.api.internal.range.CallCursor;
import io.kvorum.api.internal.range.KeyCount;
import io.kvorum.api.internal.range.KeySource;
import io.kvorum.api.internal.range.Ranges;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Answers one question about the entries of a scan: their total, an offset, or their groups. It
 * lets the store count, chooses a {@link AccessPath} by the store's report, and takes that path. On
 * the cheapest path, that count is already the answer.
 */
final class CountPlan {
  /** A transaction that must confirm more index entries depends on all rows instead of on each. */
  private static final int MAX_SINGLE_ROWS = 32_768;

  private static final long ALL = Long.MAX_VALUE;

  /** As a limit: only as many keys as the report needs. */
  private static final long PROBE = 0;

  private final @Nullable Predicate<Match> filter;
  private final AccessPath path;
  private final StoreCount counted;

  /**
   * The keys that the store has counted.
   *
   * @param scan the whole scan; if {@code isPinned}, at the state of the count
   * @param stop null if no key is left
   */
  private record StoreCount(
      ListingScan scan, boolean isPinned, long count, byte @Nullable [] stop, Report report) {
    static StoreCount none(ListingScan scan, Report report) {
      return new StoreCount(scan, false, 0, null, report);
    }

    ListingScan pinned() {
      return isPinned ? scan : scan.pinned();
    }
  }

  private CountPlan(
      ListingScan scan, Question question, @Nullable Predicate<Match> filter, long limit) {
    this.filter = filter;
    KeySelection keys = scan.keys();
    if (AccessPath.of(keys, question, filter != null, Report.BEST) == AccessPath.COUNTS) {
      counted = countInStore(scan, limit);
    } else if (keys.index() == null || filter != null) {
      counted = StoreCount.none(scan, Report.BEST);
    } else if (keys.index()
        .hasStaleEntries()) { // a transaction must know how many rows it will read
      counted = countInStore(scan, limit == PROBE ? ALL : limit);
    } else {
      counted = countInStore(scan, PROBE);
    }
    path = AccessPath.of(keys, question, filter != null, counted.report);
  }

  /** The number of entries that pass the filter. */
  static long count(ListingScan scan, @Nullable Predicate<Match> filter) {
    CountPlan plan = new CountPlan(scan, Question.TOTAL, filter, ALL);
    return switch (plan.path) {
      case COUNTS -> plan.counted.count;
      case KEYS -> plan.countKeys();
      case ROWS -> plan.rows(plan.counted.scan.widened()).count(scan.time());
    };
  }

  /** The rest of the scan, at the state in which so many entries were passed. */
  static ListingScan skip(ListingScan scan, long entries) {
    CountPlan plan = new CountPlan(scan, Question.ORDER, null, entries);
    ListingScan pinned = plan.counted.pinned();
    KeySelection keys = scan.keys();
    byte[] stop = plan.counted.stop;
    ListingScan rest =
        switch (plan.path) {
          case COUNTS ->
              pinned.over(stop == null ? keys.nothing() : keys.beyond(stop, scan.reverse()));
          case KEYS -> behind(pinned, pinned.positions(), entries);
          case ROWS -> {
            ListingScan wide = pinned.widened();
            yield behind(wide, plan.rows(wide), entries);
          }
        };
    return rest.widenedBy(timestamp -> skip(scan.at(timestamp), entries));
  }

  /** Runs of entries that pass the filter and share their next component. */
  static MatchCursor runs(ListingScan scan, @Nullable Predicate<Match> filter, int batch) {
    CountPlan plan = new CountPlan(scan, Question.ORDER, filter, PROBE);
    return switch (plan.path) {
      case COUNTS -> plan.counted.scan.runs(batch);
      case KEYS -> plan.counted.scan.positions();
      case ROWS -> plan.rows(plan.counted.scan.widened());
    };
  }

  /** Tells the index of an entry without its row, if a count would trust it. The scan is pinned. */
  static void reportUnconfirmed(ListingScan scan, KeyValue entry) {
    ListingIndex index = scan.keys().index();
    if (index == null || index.hasStaleEntries()) {
      return;
    }
    ListingScan one = scan.over(scan.keys().only(entry.key()));
    // A body may have removed or rewritten the entry since the scan read it.
    if (new CountPlan(one, Question.TOTAL, null, ALL).path == AccessPath.COUNTS
        && scan.reader().getAll(List.of(entry.key())).contains(entry)) {
      if (scan.reader() instanceof RangeReader.OfTransaction) {
        index.suspectStaleEntry(entry);
      } else {
        index.foundStaleEntry();
      }
    }
  }

  private static ListingScan behind(ListingScan scan, MatchCursor matches, long entries) {
    Match last = matches.next();
    for (long i = 1; i < entries && last != null; i++) {
      scan.time().checkAtEntry();
      last = matches.next();
    }
    return last == null ? scan.over(scan.keys().nothing()) : scan.behind(last.position());
  }

  /* A cursor keeps its state alive, so this count may take longer than the retention. */
  private long countKeys() {
    ListingScan scan = counted.scan;
    if (scan.keys().isMerged() || !(scan.reader() instanceof RangeReader.OfStore store)) {
      return counted.pinned().positions().count(scan.time());
    }
    long count = 0;
    try (MvccCursor cursor =
        CallCursor.of(store.kv().openCursor(scan.keys().range(), store.options()))) {
      while (cursor.next()) {
        scan.time().checkAtEntry();
        count += scan.keys().includes(cursor.key()) ? 1 : 0;
      }
    }
    return count;
  }

  private MatchCursor rows(ListingScan scan) {
    if (filter != null) {
      return scan.all().filter(filter, scan.time());
    } else if (scan.reader() instanceof RangeReader.OfTransaction in
        && counted.count > MAX_SINGLE_ROWS) {
      KeyFormat<?> rows = scan.keys().format();
      var _ = count(scan.over(KeySelection.of(rows, rows.range())), null);
      return scan.through(new RangeReader.OfTransaction(in.transaction(), true)).all();
    }
    return scan.all();
  }

  // ---- asking the store ----------------------------------------------------------------------

  /* One key tells how the store is spread. In a sharded one, any entry of an index may expire. */
  private static StoreCount countInStore(ListingScan scan, long limit) {
    if (limit != PROBE) {
      return countUpTo(scan, limit);
    }
    StoreCount one = countUpTo(scan, 1);
    return scan.keys().index() != null && one.report.spread() != ListingReads.Spread.UNSHARDED
        ? countUpTo(one.scan, ALL)
        : one;
  }

  private static StoreCount countUpTo(ListingScan whole, long limit) {
    List<KeyRange> rest = whole.keys().ranges();
    StoreCount none = StoreCount.none(whole, Report.CANNOT_COUNT);
    if (rest.isEmpty()) {
      return none;
    }
    ListingScan start = requireNonNullElse(whole.narrowed(), whole);
    for (StoreCount counted = StoreCount.none(start, Report.BEST); ; whole.time().check()) {
      KeyCount query = new KeyCount(rest, whole.reverse(), limit - counted.count);
      ListingReads.QueryResult step =
          counted.isPinned ? laterStep(counted.scan, query) : firstStep(counted.scan, query);
      if (step == null) {
        return none;
      }
      boolean hasExpiries = step.answer().firstExpiry() != KeySource.NEVER;
      byte[] stop = step.answer().stop();
      counted =
          new StoreCount(
              counted.scan.at(step.timestamp()),
              true,
              counted.count + step.answer().total(),
              stop,
              counted.report.and(
                  new Report(true, step.spread(), hasExpiries, whole.reader().mayBeTorn())));
      rest = stop == null ? List.of() : Ranges.beyond(rest, stop, whole.reverse());
      if (rest.isEmpty() || counted.count == limit) {
        return counted;
      }
    }
  }

  private static ListingReads.@Nullable QueryResult firstStep(ListingScan scan, KeyCount query) {
    ListingIndex index = scan.keys().index();
    ListingReads.QueryResult step =
        scan.reader()
            .query(query, scan.keys().readScope(), index == null ? null : index.schemaKey());
    if (step != null && index != null) {
      var _ = index.confirmation(step.schema()); // refuses an index that was dropped
    }
    return step;
  }

  /* A first count may outlast the retention. The listing then begins again, by another path. */
  private static ListingReads.@Nullable QueryResult laterStep(ListingScan scan, KeyCount query) {
    try {
      return scan.reader().query(query, scan.keys().readScope(), null);
    } catch (ReadTimestampCompactedException e) {
      return null;
    }
  }
}
