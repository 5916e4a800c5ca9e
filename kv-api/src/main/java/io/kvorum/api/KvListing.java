// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.internal.ListingIndex;
import io.kvorum.api.internal.Owners.Use;
import io.kvorum.api.internal.PageLimit;
import io.kvorum.api.internal.ReadOnlyKv;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.call.DefaultRead;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.listing.EntryPages;
import io.kvorum.api.internal.listing.ItemPipeline;
import io.kvorum.api.internal.listing.KeySelection;
import io.kvorum.api.internal.listing.ListingOwner;
import io.kvorum.api.internal.listing.ListingRemoval;
import io.kvorum.api.internal.listing.ListingScan;
import io.kvorum.api.internal.listing.Match;
import io.kvorum.api.internal.listing.PageTokens;
import io.kvorum.api.internal.listing.RangeReader;
import io.kvorum.api.internal.listing.ReadDeadline;
import io.kvorum.api.internal.listing.UniqueLookup;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Entries or keys in key order, to read in pages, stream or count. A listing comes from {@link
 * KvMap#entries}, {@link KvMap#keys} or {@link ReplicatedKv#entries}.
 *
 * <p>A listing is an immutable description. Only {@link #first}, {@link #page}, {@link #stream},
 * {@link #count} and {@link #removeAll} reach the store. Unless {@link #with} chooses another read,
 * they are linearizable, and if the body of a transaction calls them, its commit checks these
 * reads.
 *
 * <p><b>The order of calls.</b> Select with {@link #under} and {@link #underAny}, bound with {@link
 * #startingWith}, {@link #from} and {@link #to}, and call {@link #skip} last. {@link #reverse} and
 * {@link #filter} may stand anywhere before {@code skip}; {@link #map}, {@link #with} and {@link
 * #in} anywhere at all. A call out of this order throws {@link InvalidArgumentException}.
 *
 * <pre>{@code
 * // record OrderKey(String customer, LocalDate day, long id) {}
 * KvListing<OrderKey> newestFirst = orders.keys().under("ann").reverse();
 * KvPage<OrderKey> first = newestFirst.page(null, 50);
 * KvPage<OrderKey> second = newestFirst.page(first.next(), 50); // if next() is not null
 * }</pre>
 */
public final class KvListing<T> {

  private final ReplicatedKv kv;
  private final ListingOwner owner;
  private final KeySelection keys;
  private final boolean reverse;
  private final RangeReader reader;
  private final ItemPipeline<T> items;

  private KvListing(
      ReplicatedKv kv,
      ListingOwner owner,
      KeySelection keys,
      boolean reverse,
      RangeReader reader,
      ItemPipeline<T> items) {
    this.kv = kv;
    this.owner = owner;
    this.keys = keys;
    this.reverse = reverse;
    this.reader = reader;
    this.items = items;
  }

  static KvListing<KeyValue> of(ReplicatedKv kv, MapFormat<?, ?> format, KeyRange range) {
    return of(kv, format.ownership(), KeySelection.of(format.keys(), range));
  }

  static KvListing<KeyValue> of(ReplicatedKv kv, Ownership ownership, KeySelection keys) {
    RangeReader reader = new RangeReader.OfStore(kv, ReadOnlyKv.optionsOf(kv, DefaultRead.OPTIONS));
    return new KvListing<>(
        kv, new MapOwner(kv, ownership), keys, false, reader, ItemPipeline.ENTRIES);
  }

  /**
   * Restricts the listing to the {@linkplain Codec#ofRecord record keys} whose leading components
   * have exactly these values. A second call names the components that follow. For keys of {@link
   * Codec#utf8} or {@link Codec#bytes}, the single argument is a prefix of the key that ends with a
   * separator, such as {@code "ann/"}.
   *
   * @throws InvalidArgumentException if the components do not fit the key, or the call comes after
   *     a bound. Also for a prefix that ends with a letter or a digit, because "ann" would select
   *     "anna" too; if you want that, call {@link #startingWith(String)}
   */
  public KvListing<T> under(@Nullable Object... components) {
    checkNotGrouped("under");
    return over("under", keys.under(components));
  }

  /**
   * As {@link #under} for each of these values of the next component. The results are merged in the
   * order of the components that follow, and then of their keys; later calls name those components.
   * A row that several values select appears once. No values select nothing. For keys of {@link
   * Codec#utf8} or {@link Codec#bytes}, each value is a prefix that ends with a separator. With
   * such keys, no further {@code under} or {@code underAny} can follow, and a text in {@link #from}
   * or {@link #to} that lies under none of the prefixes bounds the keys themselves.
   *
   * <p>A page costs one seek for each value. The values may change between pages.
   *
   * @throws InvalidArgumentException as {@link #under} does, if the values make more than 4 MiB of
   *     key prefixes, and for null together with other elements of a unique index
   * @since 0.8
   */
  public KvListing<T> underAny(Collection<? extends @Nullable Object> values) {
    checkNotGrouped("underAny");
    return over("underAny", keys.underAny(values));
  }

  /**
   * Restricts the listing to the texts that begin with these characters: "ann" selects "ann" and
   * "anna". The text is the whole key of {@link Codec#utf8}, or else the next component of the
   * record key or index. This is a bound, so {@link #under} cannot follow it.
   *
   * @throws InvalidArgumentException if that key or component is no text
   * @since 0.12
   */
  public KvListing<T> startingWith(String beginning) {
    return over("startingWith", keys.startingWith(beginning));
  }

  /**
   * As {@link #startingWith(String)}, for a key or component of bytes.
   *
   * @since 0.12
   */
  public KvListing<T> startingWith(byte[] beginning) {
    return over("startingWith", keys.startingWith(beginning));
  }

  /**
   * Sets the lower bound, inclusive, whatever the direction.
   *
   * @param components one whole key, or the components of a record key that follow those given to
   *     {@link #under}. A null component stands for the lowest value of its type. After {@link
   *     #underAny}, a whole key stands for its place in the merged order
   * @throws InvalidArgumentException if the components do not fit the key, or if one is an enum
   *     constant: those sort by name, not in the order of their declaration
   */
  public KvListing<T> from(@Nullable Object... components) {
    return over("from", keys.from(components));
  }

  /**
   * Sets the upper bound, exclusive; omit it to include the highest value. The arguments are as for
   * {@link #from}.
   */
  public KvListing<T> to(@Nullable Object... components) {
    return over("to", keys.to(components));
  }

  /** Returns the same items in the opposite order. */
  public KvListing<T> reverse() {
    checkNotSkipped("reverse");
    return new KvListing<>(kv, owner, keys, !reverse, reader, items);
  }

  /**
   * Keeps only the items that pass a test. Pages, {@link #first}, {@link #skip}, {@link #count} and
   * {@link #removeAll} see no others. Each item is read to be tested, so narrow the listing first.
   *
   * @param test runs in the calling thread, and may see an item more than once
   * @since 0.8
   */
  public KvListing<T> filter(Predicate<? super T> test) {
    Preconditions.notNull(test, "test");
    checkNotSkipped("filter");
    return showing(items.filter(test));
  }

  /**
   * Leaves out the first items, without reading their values unless a filter needs them. The token
   * of a page continues behind its last item, and skips nothing again.
   *
   * <p>Select and order the items first: after this call, {@code under}, {@code underAny}, {@code
   * from}, {@code to}, {@code reverse}, {@code filter} and {@link #counts} throw {@link
   * InvalidArgumentException}.
   *
   * @param count 0 or more
   * @since 0.8
   */
  public KvListing<T> skip(long count) {
    if (count < 0) {
      throw new InvalidArgumentException("cannot skip " + count + " items; give 0 or more");
    }
    long sum = Math.max(0, items.skip()) + count;
    return showing(items.skipping(sum < 0 ? Long.MAX_VALUE : sum));
  }

  /**
   * Groups the items by the next component of the index or record key. Lists each value of that
   * component with its number of items, in key order; the value may be null. Later bounds select
   * values, and later calls of {@link #filter}, {@link #skip} and {@link #count} see the groups. A
   * filter before this call tests the items.
   *
   * <p>A value is that of the key: in lower case for {@code lower(...)}, a decimal without trailing
   * zeros, and a time with a zone or offset in UTC.
   *
   * @throws InvalidArgumentException if no component is left. {@link #under}, {@link #underAny} and
   *     a second {@code counts} throw it after this call
   * @since 0.8
   */
  public KvListing<Map.Entry<Object, Long>> counts() {
    checkNotGrouped("counts");
    checkNotSkipped("counts");
    var _ = keys.nextLayout();
    return showing(items.groups(keys));
  }

  /** Reads with these options. No transaction checks such a read. */
  public KvListing<T> with(ReadOptions options) {
    Preconditions.notNull(options, "options");
    RangeReader chosen = new RangeReader.OfStore(kv, ReadOnlyKv.optionsOf(kv, options));
    return new KvListing<>(kv, owner, keys, reverse, chosen, items);
  }

  /**
   * Reads through a transaction. The listing sees the transaction's writes, and the commit checks
   * the keys and gaps that were fetched. A stream by key reads ahead in growing batches, and does
   * not show later writes. If the body writes ahead of it, it fetches the rest of its range at
   * once. Use {@link #page} to fetch only the first few items, or for a long listing.
   *
   * @throws InvalidArgumentException if the transaction belongs to another store
   */
  public KvListing<T> in(Transaction transaction) {
    GuardedKv.checkOwns(kv, transaction, keys.scope()::toString);
    return new KvListing<>(
        kv, owner, keys, reverse, new RangeReader.OfTransaction(transaction, false), items);
  }

  /**
   * For Kvorum's tables and queues, which remove their entries themselves.
   *
   * @hidden
   */
  public KvListing<T> ownedBy(ListingOwner other) {
    Preconditions.notNull(other, "other");
    return new KvListing<>(kv, other, keys, reverse, reader, items);
  }

  /** Applies a function to each item as it is read. Page tokens stay the same. */
  public <U> KvListing<U> map(Function<? super T, ? extends U> function) {
    Preconditions.notNull(function, "function");
    return showing(items.map(function));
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
    if (index == null || unique == null || !items.areEntries()) {
      ItemPipeline.Item<T> first = firstItem();
      return first == null ? null : first.value().get();
    }
    KeyValue found =
        new UniqueLookup(index, unique)
            .find(
                reader,
                () -> {
                  ItemPipeline.Item<T> first = firstItem();
                  return first == null ? null : first.match().entry();
                });
    return found == null ? null : requireNonNull(items.select().apply(Match.of(found))).get();
  }

  private ItemPipeline.@Nullable Item<T> firstItem() {
    List<ItemPipeline.Item<T>> found = items.first(timedScan(), null, 1);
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
   * @throws UnavailableException if a filter or a skip needs longer than the timeout
   */
  public KvPage<T> page(@Nullable String token, int limit) {
    Preconditions.positive(limit, "limit");
    PageTokens tokens = tokens();
    byte[] after = tokens.positionOf(token);
    int wanted = Math.max(limit, limit + 1); // one more shows whether a page follows
    List<ItemPipeline.Item<T>> found = items.first(timedScan(), after, wanted);
    String next =
        found.size() > limit ? tokens.after(found.get(limit - 1).match().position()) : null;
    return new KvPage<>(found.stream().limit(limit).map(item -> item.value().get()).toList(), next);
  }

  /**
   * For Kvorum's tools: as {@link #page}, but the page also ends at a number of bytes. Not for a
   * listing in a transaction.
   *
   * @hidden
   */
  public KvPage<T> pageWithin(@Nullable String token, PageLimit limit) {
    Preconditions.notNull(limit, "limit");
    PageTokens tokens = tokens();
    Iterator<ItemPipeline.Item<T>> rest =
        items.stream(timedScan(), tokens.positionOf(token)).iterator();
    List<T> found = new ArrayList<>();
    for (long bytes = 0; rest.hasNext(); ) {
      ItemPipeline.Item<T> item = rest.next();
      found.add(item.value().get());
      bytes += EntryPages.bytesOf(item.match().entry());
      if (found.size() >= limit.items() || bytes >= limit.bytes()) {
        return new KvPage<>(found, rest.hasNext() ? tokens.after(item.match().position()) : null);
      }
    }
    return new KvPage<>(found, null);
  }

  /**
   * Returns all items, read from one snapshot as the stream is consumed. The stream need not be
   * closed, and its memory does not grow with the listing, except {@link #in} a transaction. It
   * throws {@link ReadTimestampCompactedException} if it is consumed for longer than the store's
   * retention; use pages for such work. The timeout bounds each step, and an interrupt ends a long
   * stream: it hands out one more item unless it must wait, and then throws {@link
   * UnavailableException} if the flag is still set. The stream does not split, so a parallel one
   * runs in its caller's thread too. Outside a transaction, a long stream reads a page ahead.
   */
  public Stream<T> stream() {
    ListingScan scan =
        new ListingScan(keys, reverse, reader, ReadDeadline.ofStream()).checkedBy(owner);
    return items.values(scan);
  }

  /**
   * Returns the number of items. The timeout bounds each step, and an interrupt ends a long count.
   * A client counts at a member.
   *
   * <p>The first count of a range walks its keys. The replica then caches the counts on its heap,
   * in blocks of 512 keys, and a write adjusts its block. The replica walks a block again after a
   * restart, an installed checkpoint or an eviction, and after an expiry or a prefix delete in that
   * block. A count at an old timestamp walks the block too, in two cases. The timestamp is older
   * than the newest write that the first walk of the block has found, or the block has had more
   * than 32 inserts and deletes since that timestamp.
   *
   * <p>Some counts cannot use the cache, such as those with a filter, or by an index with an
   * expiring row in a sharded store. The manual's page "Tables" names all cases, under "Counts".
   */
  public long count() {
    return items.count(scan());
  }

  /**
   * Removes the items, with their index entries, and returns their number. A row that {@link #skip}
   * has left out stays, even if the index lists it again later.
   *
   * <p>{@link #in} a transaction, the removal is atomic, and has the limits of a transaction.
   * Otherwise it takes any number of items, in steps that are transactions with a timeout of their
   * own. If it throws or is interrupted, the earlier steps stay, and the call can be repeated. It
   * removes each item that is in the listing during the whole call, also if an update moves it
   * within the listing, unless the call outlasts the store's retention. Items that are added
   * meanwhile may stay. Without a filter, the items go in any order.
   *
   * <p>Outside a transaction, the call lists the keys at one snapshot. Each step first checks that
   * each of its items is still in the listing, so a filter may be asked again. After {@link #skip},
   * an item also stays if it moves in front of the last kept item. A call that outlasts the
   * retention continues at a new snapshot. An item then stays if it has moved into the part that is
   * done, or beyond the item that was last at the start.
   *
   * @throws InvalidArgumentException for the groups of {@link #counts}, and with {@link
   *     ReadOptions#at}
   * @throws IllegalStateException in the body of a transaction, without {@link #in}
   * @since 0.8
   */
  public long removeAll() {
    checkNotGrouped("removeAll");
    ReadOnlyKv.refuse(kv);
    RangeReader newest = reader;
    if (reader instanceof RangeReader.OfStore store) {
      if (store.options() instanceof ReadOptions.At) {
        throw new InvalidArgumentException(
            "removeAll() changes the newest state, so it cannot follow with(ReadOptions.at(...))");
      }
      newest = new RangeReader.OfStore(kv, DefaultRead.OPTIONS);
    }
    ListingScan scan = scan().through(newest);
    byte[] after = null;
    if (items.skip() > 0) {
      List<ItemPipeline.Item<T>> lastKept = items.skipping(items.skip() - 1).first(scan, null, 1);
      if (lastKept.isEmpty()) {
        return 0;
      }
      after = lastKept.get(0).match().position();
    }
    ListingRemoval removal =
        new ListingRemoval(owner, scan, items.isFiltered() ? items::passes : null, after);
    long removed =
        reader instanceof RangeReader.OfTransaction in
            ? removal.atOnce(in.transaction())
            : removal.inSteps();
    if (removed == 0) {
      scan.confirm(null);
    }
    return removed;
  }

  private ListingScan scan() {
    return new ListingScan(keys, reverse, reader, ReadDeadline.unlimited()).checkedBy(owner);
  }

  /* A call that may pass any number of entries gets one deadline for all its reads. */
  private ListingScan timedScan() {
    if (items.areEntries() && !keys.isMerged()) {
      return scan();
    }
    RangeReader timed =
        reader instanceof RangeReader.OfStore of
            ? new RangeReader.OfStore(kv.withOneDeadline(), of.options())
            : reader;
    return new ListingScan(
            keys, reverse, timed, ReadDeadline.of(StoreInternals.of(kv).callTimeout()))
        .checkedBy(owner);
  }

  private PageTokens tokens() {
    PageTokens.Kind order = keys.isMerged() ? PageTokens.Kind.MERGED : PageTokens.Kind.KEYS;
    return new PageTokens(
        keys.scope(), reverse, items.isGrouped() ? PageTokens.Kind.GROUPS : order);
  }

  private KvListing<T> over(String call, KeySelection other) {
    checkNotSkipped(call);
    return new KvListing<>(kv, owner, other, reverse, reader, items);
  }

  private <U> KvListing<U> showing(ItemPipeline<U> other) {
    return new KvListing<>(kv, owner, keys, reverse, reader, other);
  }

  private void checkNotSkipped(String call) {
    if (items.skip() >= 0) {
      throw new InvalidArgumentException(call + "() must be called before skip()");
    }
  }

  private void checkNotGrouped(String call) {
    if (items.isGrouped()) {
      throw new InvalidArgumentException(
          call + "() cannot follow counts(), whose items are groups and not entries");
    }
  }

  /** The owner of entries on which nothing depends. */
  private record MapOwner(ReplicatedKv store, Ownership ownership) implements ListingOwner {
    @Override
    public RangeReader checked(RangeReader reader) {
      ReadOptions options =
          reader instanceof RangeReader.OfStore of ? of.options() : DefaultRead.OPTIONS;
      var _ = ownership.admit(store, Use.LIST, options);
      return reader;
    }

    @Override
    public void checkRemovable() {
      ownership.checkRemovable(store);
    }

    @Override
    public List<byte[]> remove(Transaction tx, byte[] key) {
      GuardedKv.checkGuards(store, tx);
      tx.delete(key);
      return List.of(key);
    }
  }
}
