// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.listing;

import io.kvorum.api.KeyValue;
import io.kvorum.api.KvListing;
import io.kvorum.api.TryLaterException;
import io.kvorum.api.internal.ListingReads;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Spliterator;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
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

  public record Item<T>(Match match, Supplier<T> value) {}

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
    return Math.max(0, all - Math.max(0, skip));
  }

  /** The first items; behind a position, none are skipped. */
  public List<Item<T>> first(ListingScan scan, byte @Nullable [] after, int wanted) {
    Supplier<@Nullable Item<T>> items =
        open(
            scan,
            after,
            isFiltered || skip > 0 ? STREAMED_GROUPS : Math.max(wanted, wanted + 1),
            rest -> isFiltered ? rest.all() : rest.first(wanted));
    List<Item<T>> found = new ArrayList<>();
    for (Item<T> item; found.size() < wanted && (item = items.get()) != null; ) {
      found.add(item);
    }
    return found;
  }

  /** All items. Nothing is read before the stream is consumed. */
  public Stream<Item<T>> stream(ListingScan scan, byte @Nullable [] after) {
    return StreamSupport.stream(() -> source(scan, after), EntryPages.KIND, false);
  }

  /* The stream itself never splits, but Stream.concat may hand all of it to a pool's thread. */
  private Spliterator<Item<T>> source(ListingScan scan, byte @Nullable [] after) {
    ListingReads.Body body = scan.reader().callersBody();
    // Only the body's thread can choose the snapshot, and groups choose theirs late.
    ListingScan pinned = body != null && isGrouped ? scan.pinned() : scan;
    Supplier<@Nullable Item<T>> items = open(pinned, after, STREAMED_GROUPS, ListingScan::streamed);
    Supplier<@Nullable Item<T>> read = body == null ? items : () -> body.continueListing(items);
    boolean canResume = !isGrouped && !scan.keys().isMerged();
    return new UnsplitItems<>(new Steps<>(read, scan.time(), canResume), EntryPages.KIND);
  }

  /** The steps of a stream. One that is repeated after an interrupt or an outage loses no item. */
  private static final class Steps<E> implements Supplier<@Nullable E> {
    private final Supplier<@Nullable E> items;
    private final ReadDeadline time;

    /** A merge and a grouping drop their position when a read fails. */
    private final boolean canResume;

    private @Nullable E pending;
    private @Nullable TryLaterException failure;

    Steps(Supplier<@Nullable E> items, ReadDeadline time, boolean canResume) {
      this.items = items;
      this.time = time;
      this.canResume = canResume;
    }

    @Override
    public @Nullable E get() {
      if (failure != null) {
        throw new IllegalStateException("a read of the stream has failed; open it again", failure);
      }
      try {
        pending = pending == null ? items.get() : pending;
      } catch (TryLaterException e) {
        failure = canResume ? null : e;
        throw e;
      }
      E item = pending;
      if (item != null) {
        time.checkAtItem();
      }
      pending = null;
      return item;
    }
  }

  private Supplier<@Nullable Item<T>> open(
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
    return () -> next(matches, scan.time());
  }

  private MatchCursor matches(
      ListingScan scan,
      byte @Nullable [] after,
      int groups,
      Function<ListingScan, MatchCursor> read) {
    return isGrouped
        ? GroupBy.of(scan, beforeGroups, after, groups)
        : read.apply(scan.behind(after));
  }

  private @Nullable Item<T> next(MatchCursor matches, ReadDeadline time) {
    for (Match match = matches.next(); match != null; match = matches.next()) {
      Supplier<T> value = select.apply(match);
      if (value != null) {
        return new Item<>(match, value);
      }
      time.checkAtEntry();
    }
    return null;
  }
}
