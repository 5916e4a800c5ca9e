// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.listing;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvListing;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.KeyPages;
import io.kvorum.api.internal.ListingReads;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.TransactionInternals;
import io.kvorum.api.internal.range.KeyCount;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.api.internal.range.KeySource;
import io.kvorum.api.internal.range.Ranges;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Spliterators;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** The state that a {@link KvListing} reads: that of a store, or of a transaction. */
public sealed interface RangeReader {

  /** The first entries, in one call. */
  List<KeyValue> scan(KeyRange range, boolean reverse, int limit);

  /** All entries of one state. In a transaction, the body's later writes do not show. */
  MatchCursor walk(KeyRange range, boolean reverse);

  List<KeyValue> getAll(List<byte[]> keys);

  /** For each key its entry, or null. */
  default List<@Nullable KeyValue> entries(List<byte[]> keys) {
    Map<ByteBuffer, KeyValue> found = new HashMap<>();
    getAll(keys).forEach(entry -> found.put(ByteBuffer.wrap(entry.key()), entry));
    return keys.stream().map(key -> found.get(ByteBuffer.wrap(key))).toList();
  }

  /** As {@link #entries}, but may end after about a MiB. */
  List<@Nullable KeyValue> leadingEntries(List<byte[]> keys);

  /** A reader whose calls within the range all see the same state. */
  RangeReader pinned(KeyRange range);

  /** A state that is confirmed only for these keys; null if this reader has no such states. */
  default ListingReads.@Nullable Narrow narrowSnapshotOf(KeyRange scope, List<KeyRange> keys) {
    return null;
  }

  /** See {@link ListingReads#callersBody}. A transaction's own reader refuses other threads. */
  default ListingReads.@Nullable Body callersBody() {
    return null;
  }

  /** The reader at a timestamp that it has reported. */
  default RangeReader at(long timestamp) {
    return this;
  }

  /** See {@link ListingReads#query}. */
  ListingReads.@Nullable QueryResult query(
      KeyQuery query, KeyRange scope, byte @Nullable [] schemaKey);

  /**
   * Whether the state may show a transaction in only some of its groups. The application can name
   * such a timestamp, but the store never chooses one.
   */
  default boolean mayBeTorn() {
    return false;
  }

  /** For a query that runs here, because it cannot run next to the data. The reader is pinned. */
  default KeySource asSource(KeyRange scope, ReadDeadline time) {
    return new KeySource() {
      @Override
      public List<KeyValue> scan(KeyRange range, boolean reverse, int limit, boolean withValues) {
        time.checkAtEntry();
        List<KeyValue> found = RangeReader.this.scan(range, reverse, limit);
        return withValues
            ? found
            : found.stream().map(entry -> new KeyValue(entry.key(), NO_VALUE)).toList();
      }

      @Override
      public Counted count(KeyRange range, boolean reverse, long limit, BooleanSupplier hasTime) {
        ListingReads.QueryResult step =
            query(new KeyCount(List.of(range), reverse, limit), scope, null);
        if (step != null) {
          return new Counted(
              step.answer().total(), step.answer().stop(), step.answer().firstExpiry());
        }
        List<KeyValue> found = scan(range, reverse, (int) Math.min(limit, ListingScan.BATCH), true);
        return new Counted(
            found.size(),
            found.isEmpty() ? null : Ranges.behind(found.get(found.size() - 1).key(), reverse),
            0);
      }
    };
  }

  record OfStore(ReplicatedKv kv, ReadOptions options, boolean mayBeTorn) implements RangeReader {
    public OfStore(ReplicatedKv kv, ReadOptions options) {
      this(kv, options, options instanceof ReadOptions.At);
    }

    private ListingReads reads() {
      return StoreInternals.of(kv).listingReads();
    }

    @Override
    public ListingReads.@Nullable QueryResult query(
        KeyQuery query, KeyRange scope, byte @Nullable [] schemaKey) {
      return reads().query(query, scope, schemaKey, options);
    }

    @Override
    public List<KeyValue> getAll(List<byte[]> keys) {
      return kv.getAll(keys, options);
    }

    @Override
    public List<@Nullable KeyValue> leadingEntries(List<byte[]> keys) {
      return options instanceof ReadOptions.At at
          ? reads().leadingEntries(keys, at.timestamp())
          : entries(keys);
    }

    @Override
    public ListingReads.@Nullable Body callersBody() {
      return reads().callersBody(options);
    }

    @Override
    public RangeReader pinned(KeyRange range) {
      return at(reads().snapshotOf(range, options));
    }

    @Override
    public ListingReads.@Nullable Narrow narrowSnapshotOf(KeyRange scope, List<KeyRange> keys) {
      return reads().narrowSnapshotOf(scope, keys, options);
    }

    @Override
    public RangeReader at(long timestamp) {
      return new OfStore(kv, ReadOptions.at(timestamp), mayBeTorn);
    }

    @Override
    public List<KeyValue> scan(KeyRange range, boolean reverse, int limit) {
      return reverse ? kv.reverseScan(range, limit, options) : kv.scan(range, limit, options);
    }

    @Override
    public MatchCursor walk(KeyRange range, boolean reverse) {
      return MatchCursor.of(
          Spliterators.iterator(new EntryPages(kv, range, reverse, options).entries()));
    }
  }

  /**
   * The snapshot of a transaction, with its writes.
   *
   * @param coversRows whether the transaction depends on all rows of the index already
   */
  record OfTransaction(Transaction transaction, boolean coversRows) implements RangeReader {
    @Override
    public ListingReads.@Nullable QueryResult query(
        KeyQuery query, KeyRange scope, byte @Nullable [] schemaKey) {
      TransactionInternals internals = transaction.internals();
      KeyQuery.Answer answer = query instanceof KeyCount count ? internals.count(count) : null;
      return answer == null
          ? null
          : new ListingReads.QueryResult(
              answer,
              0,
              schemaKey == null ? null : transaction.get(schemaKey),
              internals.isOfShardedStore()
                  ? ListingReads.Spread.SPLIT
                  : ListingReads.Spread.UNSHARDED);
    }

    @Override
    public List<KeyValue> getAll(List<byte[]> keys) {
      return transaction.getAll(keys);
    }

    @Override
    public List<@Nullable KeyValue> leadingEntries(List<byte[]> keys) {
      return KeyPages.first(transaction, keys, coversRows);
    }

    @Override
    public RangeReader pinned(KeyRange range) {
      return this;
    }

    @Override
    public List<KeyValue> scan(KeyRange range, boolean reverse, int limit) {
      return reverse ? transaction.reverseScan(range, limit) : transaction.scan(range, limit);
    }

    @Override
    public MatchCursor walk(KeyRange range, boolean reverse) {
      var frozen = transaction.internals().freeze(range, reverse);
      return MatchCursor.ofScans(
          range,
          reverse,
          ListingScan.BATCH,
          (rest, limit) ->
              Objects.requireNonNullElseGet(frozen.apply(rest), () -> scan(rest, reverse, limit)),
          found -> 8L * found.size());
    }
  }
}
