// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.ListingIndex;
import io.kvorum.api.internal.PageLimit;
import io.kvorum.api.internal.call.DefaultRead;
import io.kvorum.api.internal.range.Ranges;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * Entries or keys in key order, to read in pages, stream or count. A listing comes from {@link
 * KvMap#entries}, {@link KvMap#keys} or {@link ReplicatedKv#entries}.
 *
 * <p>A listing is an immutable description. Only {@link #first}, {@link #page}, {@link #stream} and
 * {@link #count} read the store. Unless {@link #with} chooses another read, they are linearizable,
 * and if the body of a transaction calls them, its commit checks these reads.
 *
 * <pre>{@code
 * // record OrderKey(String customer, LocalDate day, long id) {}
 * KvListing<OrderKey> newestFirst = orders.keys().under("ann").reverse();
 * KvPage<OrderKey> first = newestFirst.page(null, 50);
 * KvPage<OrderKey> second = newestFirst.page(first.next(), 50); // if next() is not null
 * }</pre>
 */
public final class KvListing<T> {

  /** Small, because a stream scans the entries again whose large values it has not yet read. */
  private static final int INDEX_BATCH = 64;

  private static final int MIN_FILTERED_BATCH = 8;

  private final ReplicatedKv kv;
  private final KeySelection keys;
  private final boolean reverse;
  private final RangeReader reader;
  private final Function<KeyValue, ? extends T> toItem;

  private KvListing(
      ReplicatedKv kv,
      KeySelection keys,
      boolean reverse,
      RangeReader reader,
      Function<KeyValue, ? extends T> toItem) {
    this.kv = kv;
    this.keys = keys;
    this.reverse = reverse;
    this.reader = reader;
    this.toItem = toItem;
  }

  static KvListing<KeyValue> of(ReplicatedKv kv, MapFormat<?, ?> format, KeyRange range) {
    return of(kv, new KeySelection(format, range));
  }

  static KvListing<KeyValue> of(ReplicatedKv kv, KeySelection keys) {
    RangeReader reader = new RangeReader.OfStore(kv, DefaultRead.OPTIONS);
    return new KvListing<>(kv, keys, false, reader, Function.identity());
  }

  /**
   * Restricts the listing to the {@linkplain Codec#ofRecord record keys} whose leading components
   * have exactly these values. A second call names the components that follow. For keys of {@link
   * Codec#utf8} or {@link Codec#bytes}, the single argument is a prefix of the key, such as {@code
   * "ann/"}.
   *
   * @throws InvalidArgumentException if the components do not fit the key, or the call comes after
   *     {@link #from} or {@link #to}
   */
  public KvListing<T> under(@Nullable Object... components) {
    return new KvListing<>(kv, keys.under(components), reverse, reader, toItem);
  }

  /**
   * Sets the lower bound, inclusive, whatever the direction.
   *
   * @param components one whole key, or the components of a record key that follow those given to
   *     {@link #under}. A null component stands for the lowest value of its type
   * @throws InvalidArgumentException if the components do not fit the key, or if one is an enum
   *     constant: those sort by name, not in the order of their declaration
   */
  public KvListing<T> from(@Nullable Object... components) {
    return new KvListing<>(kv, keys.from(components), reverse, reader, toItem);
  }

  /** Sets the upper bound, exclusive. The arguments are as for {@link #from}. */
  public KvListing<T> to(@Nullable Object... components) {
    return new KvListing<>(kv, keys.to(components), reverse, reader, toItem);
  }

  /** Returns the same items in the opposite order. */
  public KvListing<T> reverse() {
    return new KvListing<>(kv, keys, !reverse, reader, toItem);
  }

  /** Reads with these options. No transaction checks such a read. */
  public KvListing<T> with(ReadOptions options) {
    Preconditions.notNull(options, "options");
    return new KvListing<>(kv, keys, reverse, new RangeReader.OfStore(kv, options), toItem);
  }

  /**
   * Reads through a transaction. The listing sees the transaction's writes, and the commit checks
   * the keys and gaps that were fetched. A stream fetches all its items when it starts, so it does
   * not show later writes; use {@link #page} for the first few items or for a long listing.
   *
   * @throws InvalidArgumentException if the transaction belongs to another store
   */
  public KvListing<T> in(Transaction transaction) {
    GuardedKv.checkOwns(kv, transaction, keys.scope()::toString);
    return new KvListing<>(kv, keys, reverse, new RangeReader.OfTransaction(transaction), toItem);
  }

  /** Applies a function to each item as it is read. Page tokens stay the same. */
  public <U> KvListing<U> map(Function<? super T, ? extends U> function) {
    Preconditions.notNull(function, "function");
    return new KvListing<U>(kv, keys, reverse, reader, toItem.andThen(function));
  }

  /**
   * Returns the first item; null if there is none. Unlike a page of one item, this call does not
   * look for a second one, so a transaction does not depend on the items after it.
   *
   * @since 0.6
   */
  public @Nullable T first() {
    ListingIndex index = keys.index();
    byte[] unique = keys.uniqueKey();
    KeyValue found =
        index == null || unique == null
            ? firstOfRange()
            : new UniqueLookup(index, unique).find(reader, this::firstOfRange);
    return found == null ? null : toItem.apply(found);
  }

  private @Nullable KeyValue firstOfRange() {
    List<KeyValue> found =
        keys.index() == null
            ? scan(keys.range(), 1)
            : hits(keys.index(), keys.range(), 1, false)
                .limit(1)
                .map(IndexWalk.Hit::entry)
                .toList();
    return found.isEmpty() ? null : found.get(0);
  }

  /**
   * Reads one page.
   *
   * <p>A token is URL-safe, works on every node and never expires. It is safe to accept from a
   * browser: it holds only a position, so it can neither leave this listing nor choose an older
   * state. It is not encrypted, and reveals the last key of its page. The limit and the bounds of
   * {@link #from} and {@link #to} may change between pages.
   *
   * <p>Each page is a read of its own. A key that exists throughout appears exactly once. To read
   * all pages from one snapshot, pass {@link ReadOptions#at} to {@link #with}.
   *
   * @param token {@link KvPage#next} of the previous page; null or empty for the first page
   * @param limit the maximum number of items, 1 or more
   * @throws InvalidArgumentException if the token is damaged, or belongs to another map, range,
   *     prefix or direction
   */
  public KvPage<T> page(@Nullable String token, int limit) {
    if (limit < 1) {
      throw new InvalidArgumentException("limit is " + limit + "; it must be positive");
    }
    PageTokens tokens = new PageTokens(keys.scope(), reverse);
    KeyRange rest = tokens.remaining(token).intersection(keys.range());
    int wanted = Math.max(limit, limit + 1); // one more shows whether a page follows
    if (keys.index() != null) {
      List<IndexWalk.Hit> hits = hits(keys.index(), rest, wanted, false).limit(wanted).toList();
      String next = hits.size() > limit ? tokens.after(hits.get(limit - 1).position()) : null;
      return new KvPage<>(
          hits.stream().limit(limit).map(IndexWalk.Hit::entry).<T>map(toItem).toList(), next);
    }
    List<KeyValue> found = scan(rest, wanted);
    String next = found.size() > limit ? tokens.after(found.get(limit - 1).key()) : null;
    return new KvPage<>(found.stream().limit(limit).<T>map(toItem).toList(), next);
  }

  /**
   * For Kvorum's tools: as {@link #page}, but the page also ends at a number of bytes. Not for a
   * listing in a transaction.
   *
   * @hidden
   */
  public KvPage<T> pageWithin(@Nullable String token, PageLimit limit) {
    Preconditions.notNull(limit, "limit");
    PageTokens tokens = new PageTokens(keys.scope(), reverse);
    KeyRange rest = tokens.remaining(token).intersection(keys.range());
    Iterator<IndexWalk.Hit> hits = walk(rest).iterator();
    List<T> items = new ArrayList<>();
    for (long bytes = 0; hits.hasNext(); ) {
      IndexWalk.Hit hit = hits.next();
      items.add(toItem.apply(hit.entry()));
      bytes += EntryPages.bytesOf(hit.entry());
      if (items.size() >= limit.items() || bytes >= limit.bytes()) {
        return new KvPage<>(items, hits.hasNext() ? tokens.after(hit.position()) : null);
      }
    }
    return new KvPage<>(items, null);
  }

  /**
   * Returns all items, read from one snapshot as the stream is consumed. The stream need not be
   * closed, and its memory does not grow with the listing, except {@link #in} a transaction. It
   * throws {@link ReadTimestampCompactedException} if it is consumed for longer than the store's
   * retention; use pages for such work.
   */
  public Stream<T> stream() {
    return stored(keys.range()).map(toItem);
  }

  /** Returns the number of items. This call scans all of them, and decodes none. */
  public long count() {
    return keys.index() != null
        ? stored(keys.range()).count()
        : reader.count(keys.range(), keys::includes);
  }

  private List<KeyValue> scan(KeyRange range, int limit) {
    List<KeyValue> found = reader.scan(range, reverse, limit);
    if (found.stream().allMatch(entry -> keys.includes(entry.key()))) {
      return found;
    } else if (reader instanceof RangeReader.OfStore) {
      return stored(range).limit(limit).toList();
    }
    List<KeyValue> included = new ArrayList<>(); // a transaction's stream would fetch all entries
    for (int asked = limit; ; ) {
      found.stream().filter(entry -> keys.includes(entry.key())).forEach(included::add);
      if (found.size() < asked || included.size() >= limit) {
        return included.subList(0, Math.min(limit, included.size()));
      }
      KeyRange rest = Ranges.after(range, found.get(asked - 1).key(), reverse);
      asked = Math.max(limit, MIN_FILTERED_BATCH);
      found = reader.scan(rest, reverse, asked);
    }
  }

  private Stream<IndexWalk.Hit> hits(
      ListingIndex index, KeyRange range, int batch, boolean isStream) {
    return StreamSupport.stream(
        () -> new IndexWalk(index, reader, range, reverse, batch, isStream),
        EntryPages.KIND,
        false);
  }

  private Stream<KeyValue> stored(KeyRange range) {
    return walk(range).map(IndexWalk.Hit::entry);
  }

  private Stream<IndexWalk.Hit> walk(KeyRange range) {
    if (keys.index() != null) {
      return hits(keys.index(), range, INDEX_BATCH, true);
    }
    return StreamSupport.stream(() -> reader.walk(range, reverse), EntryPages.KIND, false)
        .filter(entry -> keys.includes(entry.key()))
        .map(entry -> new IndexWalk.Hit(entry.key(), entry));
  }
}
