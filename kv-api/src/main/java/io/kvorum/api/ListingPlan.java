// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import static java.util.Objects.requireNonNullElse;

import io.kvorum.api.ListingWay.Question;
import io.kvorum.api.ListingWay.Report;
import io.kvorum.api.internal.ListingIndex;
import io.kvorum.api.internal.ListingReads;
import io.kvorum.api.internal.range.CallCursor;
import io.kvorum.api.internal.range.KeyCount;
import io.kvorum.api.internal.range.KeySource;
import io.kvorum.api.internal.range.Ranges;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Answers one question about the entries of a walk: their total, an offset, or their groups. It
 * lets the store count, chooses a {@link ListingWay} by the store's report, and takes that way. On
 * the cheapest way, that count is already the answer.
 */
final class ListingPlan {
  /** A transaction that must confirm more index entries depends on all rows instead of on each. */
  private static final int MAX_SINGLE_ROWS = 32_768;

  private static final long ALL = Long.MAX_VALUE;

  /** As a limit: only as many keys as the report needs. */
  private static final long PROBE = 0;

  private final @Nullable Predicate<Hits.Hit> filter;
  private final ListingWay way;
  private final Tally tally;

  /**
   * The keys that the store has counted.
   *
   * @param walk the whole walk; if {@code isPinned}, at the state of the count
   * @param stop null if no key is left
   */
  private record Tally(
      ListingWalk walk, boolean isPinned, long count, byte @Nullable [] stop, Report report) {
    static Tally none(ListingWalk walk, Report report) {
      return new Tally(walk, false, 0, null, report);
    }

    ListingWalk pinned() {
      return isPinned ? walk : walk.pinned();
    }
  }

  private ListingPlan(
      ListingWalk walk, Question question, @Nullable Predicate<Hits.Hit> filter, long limit) {
    this.filter = filter;
    KeySelection keys = walk.keys();
    if (ListingWay.of(keys, question, filter != null, Report.BEST) == ListingWay.COUNTS) {
      tally = tally(walk, limit);
    } else if (keys.index() == null || filter != null) {
      tally = Tally.none(walk, Report.BEST);
    } else if (keys.index()
        .hasStaleEntries()) { // a transaction must know how many rows it will read
      tally = tally(walk, limit == PROBE ? ALL : limit);
    } else {
      tally = tally(walk, PROBE);
    }
    way = ListingWay.of(keys, question, filter != null, tally.report);
  }

  /** The number of entries that pass the filter. */
  static long count(ListingWalk walk, @Nullable Predicate<Hits.Hit> filter) {
    ListingPlan plan = new ListingPlan(walk, Question.TOTAL, filter, ALL);
    return switch (plan.way) {
      case COUNTS -> plan.tally.count;
      case KEYS -> plan.countKeys();
      case ROWS -> plan.rows(plan.tally.walk.widened()).count(walk.time());
    };
  }

  /** The rest of the walk, at the state in which so many entries were passed. */
  static ListingWalk skip(ListingWalk walk, long entries) {
    ListingPlan plan = new ListingPlan(walk, Question.ORDER, null, entries);
    ListingWalk pinned = plan.tally.pinned();
    KeySelection keys = walk.keys();
    byte[] stop = plan.tally.stop;
    ListingWalk rest =
        switch (plan.way) {
          case COUNTS ->
              pinned.over(stop == null ? keys.nothing() : keys.beyond(stop, walk.reverse()));
          case KEYS -> behind(pinned, pinned.positions(), entries);
          case ROWS -> {
            ListingWalk wide = pinned.widened();
            yield behind(wide, plan.rows(wide), entries);
          }
        };
    return rest.widenedBy(timestamp -> skip(walk.at(timestamp), entries));
  }

  /** Runs of entries that pass the filter and share their next component. */
  static Hits runs(ListingWalk walk, @Nullable Predicate<Hits.Hit> filter, int batch) {
    ListingPlan plan = new ListingPlan(walk, Question.ORDER, filter, PROBE);
    return switch (plan.way) {
      case COUNTS -> plan.tally.walk.runs(batch);
      case KEYS -> plan.tally.walk.positions();
      case ROWS -> plan.rows(plan.tally.walk.widened());
    };
  }

  /** Tells the index of an entry without its row, if a count would trust it. The walk is pinned. */
  static void reportUnconfirmed(ListingWalk walk, KeyValue entry) {
    ListingIndex index = walk.keys().index();
    if (index == null || index.hasStaleEntries()) {
      return;
    }
    ListingWalk one = walk.over(walk.keys().only(entry.key()));
    // A body may have removed or rewritten the entry since the walk read it.
    if (new ListingPlan(one, Question.TOTAL, null, ALL).way == ListingWay.COUNTS
        && walk.reader().getAll(List.of(entry.key())).contains(entry)) {
      index.foundStaleEntry();
    }
  }

  private static ListingWalk behind(ListingWalk walk, Hits hits, long entries) {
    Hits.Hit last = hits.next();
    for (long i = 1; i < entries && last != null; i++) {
      walk.time().checkAtEntry();
      last = hits.next();
    }
    return last == null ? walk.over(walk.keys().nothing()) : walk.behind(last.position());
  }

  /* A cursor keeps its state alive, so this count may take longer than the retention. */
  private long countKeys() {
    ListingWalk walk = tally.walk;
    if (walk.keys().isMerged() || !(walk.reader() instanceof RangeReader.OfStore store)) {
      return tally.pinned().positions().count(walk.time());
    }
    long count = 0;
    try (MvccCursor cursor =
        CallCursor.of(store.kv().openCursor(walk.keys().range(), store.options()))) {
      while (cursor.next()) {
        walk.time().checkAtEntry();
        count += walk.keys().includes(cursor.key()) ? 1 : 0;
      }
    }
    return count;
  }

  private Hits rows(ListingWalk walk) {
    if (filter != null) {
      return walk.all().filter(filter, walk.time());
    } else if (walk.reader() instanceof RangeReader.OfTransaction in
        && tally.count > MAX_SINGLE_ROWS) {
      MapFormat<?, ?> rows = walk.keys().format();
      long unused = count(walk.over(KeySelection.of(rows, rows.range())), null);
      return walk.through(new RangeReader.OfTransaction(in.transaction(), true)).all();
    }
    return walk.all();
  }

  // ---- asking the store ----------------------------------------------------------------------

  /* One key tells how the store is spread. In a sharded one, any entry of an index may expire. */
  private static Tally tally(ListingWalk walk, long limit) {
    if (limit != PROBE) {
      return countUpTo(walk, limit);
    }
    Tally one = countUpTo(walk, 1);
    return walk.keys().index() != null && one.report.spread() != ListingReads.Spread.UNSHARDED
        ? countUpTo(one.walk, ALL)
        : one;
  }

  private static Tally countUpTo(ListingWalk whole, long limit) {
    List<KeyRange> rest = whole.keys().ranges();
    Tally none = Tally.none(whole, Report.CANNOT_COUNT);
    if (rest.isEmpty()) {
      return none;
    }
    ListingWalk start = requireNonNullElse(whole.narrowed(), whole);
    for (Tally tally = Tally.none(start, Report.BEST); ; whole.time().check()) {
      KeyCount query = new KeyCount(rest, whole.reverse(), limit - tally.count);
      ListingReads.Step step =
          tally.isPinned ? laterStep(tally.walk, query) : firstStep(tally.walk, query);
      if (step == null) {
        return none;
      }
      boolean hasExpiries = step.answer().firstExpiry() != KeySource.NEVER;
      byte[] stop = step.answer().stop();
      tally =
          new Tally(
              tally.walk.at(step.timestamp()),
              true,
              tally.count + step.answer().total(),
              stop,
              tally.report.and(
                  new Report(true, step.spread(), hasExpiries, whole.reader().mayBeTorn())));
      rest = stop == null ? List.of() : Ranges.beyond(rest, stop, whole.reverse());
      if (rest.isEmpty() || tally.count == limit) {
        return tally;
      }
    }
  }

  private static ListingReads.@Nullable Step firstStep(ListingWalk walk, KeyCount query) {
    ListingIndex index = walk.keys().index();
    ListingReads.Step step =
        walk.reader()
            .query(query, walk.keys().readScope(), index == null ? null : index.stateKey());
    if (step != null && index != null) {
      var unused = index.confirmation(step.state()); // refuses an index that was dropped
    }
    return step;
  }

  /* A first count may outlast the retention. The listing then begins again, by another way. */
  private static ListingReads.@Nullable Step laterStep(ListingWalk walk, KeyCount query) {
    try {
      return walk.reader().query(query, walk.keys().readScope(), null);
    } catch (ReadTimestampCompactedException e) {
      return null;
    }
  }
}
