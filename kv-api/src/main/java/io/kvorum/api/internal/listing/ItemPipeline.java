// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.listing;

import io.kvorum.api.KeyValue;
import io.kvorum.api.KvListing;
import io.kvorum.api.TryLaterException;
import io.kvorum.api.internal.ListingReads;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * The steps from the entries of a listing to its items, in the order of the calls that added them.
 *
 * @param select null for a match that a filter drops. The functions behind the last filter run only
 *     when the item is taken from the result
 * @param skip negative until {@link KvListing#skip} is called
 * @param isGrouped whether the matches are those of {@link GroupBy}
 * @param beforeGroups the filter that was added before {@link KvListing#counts}
 */
public record ItemPipeline<T>(
    Function<Match, @Nullable Supplier<T>> select,
    boolean isFiltered,
    long skip,
    boolean isGrouped,
    @Nullable Predicate<Match> beforeGroups) {

  public static final ItemPipeline<KeyValue> ENTRIES =
      new ItemPipeline<>(match -> match::entry, false, -1, false, null);

  private static final int STREAMED_GROUPS = 1_000;

  public record Item<T>(Match match, Supplier<T> value) {
    Item<T> computed() {
      T result = value.get();
      return new Item<>(match, () -> result);
    }
  }

  public <U> ItemPipeline<U> map(Function<? super T, ? extends U> function) {
    return new ItemPipeline<>(
        match -> {
          Supplier<T> item = select.apply(match);
          return item == null ? null : () -> function.apply(item.get());
        },
        isFiltered,
        skip,
        isGrouped,
        beforeGroups);
  }

  public ItemPipeline<T> filter(Predicate<? super T> test) {
    return new ItemPipeline<>(
        match -> {
          Supplier<T> item = select.apply(match);
          if (item == null) {
            return null;
          }
          T value = item.get();
          return test.test(value) ? () -> value : null;
        },
        true,
        skip,
        isGrouped,
        beforeGroups);
  }

  public ItemPipeline<T> skipping(long items) {
    return new ItemPipeline<>(select, isFiltered, items, isGrouped, beforeGroups);
  }

  public ItemPipeline<Map.Entry<Object, Long>> groups(KeySelection keys) {
    return new ItemPipeline<>(
        match -> () -> GroupBy.toEntry(keys, match),
        false,
        -1,
        true,
        isFiltered ? this::passes : null);
  }

  /** Whether each entry is one item. */
  public boolean areEntries() {
    return !isFiltered && !isGrouped && skip <= 0;
  }

  public boolean passes(Match match) {
    return select.apply(match) != null;
  }

  public long count(ListingScan scan) {
    long all =
        isGrouped
            ? GroupBy.of(scan, beforeGroups, null, STREAMED_GROUPS)
                .filter(this::passes, scan.time())
                .count(scan.time())
            : CountPlan.count(scan, isFiltered ? this::passes : null);
    scan.confirm(null);
    return Math.max(0, all - Math.max(0, skip));
  }

  /** The first items; behind a position, none are skipped. */
  public List<Item<T>> first(ListingScan scan, byte @Nullable [] after, int wanted) {
    MatchCursor matches =
        open(
            scan,
            after,
            isFiltered || skip > 0 ? STREAMED_GROUPS : Math.max(wanted, wanted + 1),
            rest -> isFiltered ? rest.all() : rest.first(wanted));
    List<Item<T>> found = new ArrayList<>();
    for (Item<T> item; found.size() < wanted && (item = next(matches, scan.time())) != null; ) {
      found.add(item);
    }
    return found;
  }

  /** All items. Nothing is read before the stream is consumed. */
  public Stream<Item<T>> stream(ListingScan scan, byte @Nullable [] after) {
    return stream(scan, after, item -> item);
  }

  /** The values of all items. */
  public Stream<T> values(ListingScan scan) {
    return stream(scan, null, Item::computed).map(item -> item.value().get());
  }

  private Stream<Item<T>> stream(
      ListingScan scan, byte @Nullable [] after, UnaryOperator<Item<T>> finish) {
    return StreamSupport.stream(
        () -> new UnsplitItems<>(new Steps(scan, after, finish), EntryPages.KIND),
        EntryPages.KIND,
        false);
  }

  /**
   * The steps of a stream. One that is repeated after a {@link TryLaterException}, of a read or of
   * the caller's functions, loses no item. Any other exception of a function passes its item over.
   */
  private final class Steps implements Supplier<@Nullable Item<T>> {
    private final MatchCursor matches;
    private final UnaryOperator<Item<T>> finish;
    private final ReadDeadline time;

    /** A merge and a grouping drop their position when a read fails. */
    private final boolean canResume;

    private @Nullable Match match;
    private @Nullable Item<T> selected;
    private @Nullable TryLaterException failure;

    /* The stream itself never splits, but Stream.concat may hand all of it to a pool's thread. */
    Steps(ListingScan scan, byte @Nullable [] after, UnaryOperator<Item<T>> finish) {
      ListingReads.Body body = scan.reader().callersBody();
      // Only the body's thread can choose the snapshot, and groups choose theirs late.
      ListingScan pinned = body != null && isGrouped ? scan.pinned() : scan;
      MatchCursor all = open(pinned, after, STREAMED_GROUPS, ListingScan::streamed);
      this.matches = body == null ? all : () -> body.<@Nullable Match>continueListing(all::next);
      this.finish = finish;
      this.time = scan.time();
      this.canResume = !isGrouped && !scan.keys().isMerged();
    }

    @Override
    public @Nullable Item<T> get() {
      while (match != null || (match = read()) != null) {
        boolean comesAgain = false;
        try {
          selected = selected == null ? itemOf(match) : selected;
          if (selected != null) {
            time.checkAtItem();
            return finish.apply(selected);
          }
        } catch (TryLaterException e) {
          comesAgain = true;
          throw e;
        } finally {
          if (!comesAgain) {
            match = null;
            selected = null;
          }
        }
        time.checkAtEntry();
      }
      return null;
    }

    private @Nullable Match read() {
      if (failure != null) {
        throw new IllegalStateException("a read of the stream has failed; open it again", failure);
      }
      try {
        return matches.next();
      } catch (TryLaterException e) {
        failure = canResume ? null : e;
        throw e;
      }
    }
  }

  /* The matches behind the skipped items. */
  private MatchCursor open(
      ListingScan scan,
      byte @Nullable [] after,
      int groups,
      Function<ListingScan, MatchCursor> read) {
    long skipped = after == null ? skip : 0;
    boolean skipsKeys = skipped > 0 && !isFiltered && !isGrouped;
    MatchCursor matches =
        matches(skipsKeys ? CountPlan.skip(scan, skipped) : scan, after, groups, read);
    for (long left = skipsKeys ? 0 : skipped;
        left > 0 && next(matches, scan.time()) != null;
        left--) {
      scan.time().checkAtEntry();
    }
    return matches;
  }

  private MatchCursor matches(
      ListingScan scan,
      byte @Nullable [] after,
      int groups,
      Function<ListingScan, MatchCursor> read) {
    if (isGrouped) {
      scan.confirm(null);
    }
    return scan.confirmed(
        isGrouped ? GroupBy.of(scan, beforeGroups, after, groups) : read.apply(scan.behind(after)));
  }

  private @Nullable Item<T> next(MatchCursor matches, ReadDeadline time) {
    for (Match match = matches.next(); match != null; match = matches.next()) {
      Item<T> item = itemOf(match);
      if (item != null) {
        return item;
      }
      time.checkAtEntry();
    }
    return null;
  }

  private @Nullable Item<T> itemOf(Match match) {
    Supplier<T> value = select.apply(match);
    return value == null ? null : new Item<>(match, value);
  }
}
