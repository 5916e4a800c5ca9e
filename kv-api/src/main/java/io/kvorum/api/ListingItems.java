// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * The steps from the entries of a listing to its items, in the order of the calls that added them.
 *
 * @param select null for a hit that a filter drops. The functions behind the last filter run only
 *     when the item is taken from the result
 * @param skip negative until {@link KvListing#skip} is called
 * @param isGrouped whether the hits are those of {@link GroupWalk}
 * @param beforeGroups the filter that was added before {@link KvListing#counts}
 */
record ListingItems<T>(
    Function<Hits.Hit, @Nullable Supplier<T>> select,
    boolean isFiltered,
    long skip,
    boolean isGrouped,
    @Nullable Predicate<Hits.Hit> beforeGroups) {

  static final ListingItems<KeyValue> ENTRIES =
      new ListingItems<>(hit -> hit::entry, false, -1, false, null);

  private static final int STREAMED_GROUPS = 1_000;

  record Item<T>(Hits.Hit hit, Supplier<T> value) {}

  <U> ListingItems<U> map(Function<? super T, ? extends U> function) {
    return new ListingItems<>(
        hit -> {
          Supplier<T> item = select.apply(hit);
          return item == null ? null : () -> function.apply(item.get());
        },
        isFiltered,
        skip,
        isGrouped,
        beforeGroups);
  }

  ListingItems<T> filter(Predicate<? super T> test) {
    return new ListingItems<>(
        hit -> {
          Supplier<T> item = select.apply(hit);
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

  ListingItems<T> skipping(long items) {
    return new ListingItems<>(select, isFiltered, items, isGrouped, beforeGroups);
  }

  ListingItems<Map.Entry<Object, Long>> groups(KeySelection keys) {
    return new ListingItems<>(
        hit -> () -> GroupWalk.toEntry(keys, hit),
        false,
        -1,
        true,
        isFiltered ? this::passes : null);
  }

  /** Whether each entry is one item. */
  boolean areEntries() {
    return !isFiltered && !isGrouped && skip <= 0;
  }

  boolean passes(Hits.Hit hit) {
    return select.apply(hit) != null;
  }

  long count(ListingWalk walk) {
    long all =
        isGrouped
            ? GroupWalk.of(walk, beforeGroups, null, STREAMED_GROUPS)
                .filter(this::passes, walk.time())
                .count(walk.time())
            : ListingPlan.count(walk, isFiltered ? this::passes : null);
    return Math.max(0, all - Math.max(0, skip));
  }

  /** The first items; behind a position, none are skipped. */
  List<Item<T>> first(ListingWalk walk, byte @Nullable [] after, int wanted) {
    Supplier<@Nullable Item<T>> items =
        open(
            walk,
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
  Stream<Item<T>> stream(ListingWalk walk, byte @Nullable [] after) {
    return StreamSupport.stream(
        () -> split(open(walk, after, STREAMED_GROUPS, ListingWalk::streamed), walk.time()),
        EntryPages.KIND,
        false);
  }

  private Supplier<@Nullable Item<T>> open(
      ListingWalk walk, byte @Nullable [] after, int groups, Function<ListingWalk, Hits> read) {
    long skipped = after == null ? skip : 0;
    boolean skipsKeys = skipped > 0 && !isFiltered && !isGrouped;
    Hits hits = hits(skipsKeys ? ListingPlan.skip(walk, skipped) : walk, after, groups, read);
    for (long left = skipsKeys ? 0 : skipped; left > 0 && next(hits, walk.time()) != null; left--) {
      walk.time().checkAtEntry();
    }
    return () -> next(hits, walk.time());
  }

  private Hits hits(
      ListingWalk walk, byte @Nullable [] after, int groups, Function<ListingWalk, Hits> read) {
    return isGrouped
        ? GroupWalk.of(walk, beforeGroups, after, groups)
        : read.apply(walk.behind(after));
  }

  private @Nullable Item<T> next(Hits hits, ListingTime time) {
    for (Hits.Hit hit = hits.next(); hit != null; hit = hits.next()) {
      Supplier<T> value = select.apply(hit);
      if (value != null) {
        return new Item<>(hit, value);
      }
      time.checkAtEntry();
    }
    return null;
  }

  private static <E> Spliterator<E> split(Supplier<@Nullable E> items, ListingTime time) {
    return new Spliterators.AbstractSpliterator<>(Long.MAX_VALUE, EntryPages.KIND) {
      @Override
      public boolean tryAdvance(Consumer<? super E> action) {
        E item = items.get();
        if (item != null) {
          time.checkAtItem();
          action.accept(item);
        }
        return item != null;
      }

      /* A parallel stream would go on reading in other threads, which no transaction checks. */
      @Override
      public @Nullable Spliterator<E> trySplit() {
        return null;
      }
    };
  }
}
