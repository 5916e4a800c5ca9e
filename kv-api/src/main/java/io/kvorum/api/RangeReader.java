// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.IndexReads;
import io.kvorum.api.internal.KeyPages;
import io.kvorum.api.internal.Prefetching;
import io.kvorum.api.internal.RangeSnapshots;
import io.kvorum.api.internal.range.CallCursor;
import io.kvorum.api.internal.range.Ranges;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Spliterator;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The state that a {@link KvListing} reads: that of a store, or of a transaction. */
sealed interface RangeReader {

  /** The first entries, in one call. */
  List<KeyValue> scan(KeyRange range, boolean reverse, int limit);

  /** All entries of one snapshot. */
  Spliterator<KeyValue> walk(KeyRange range, boolean reverse);

  /** The number of keys that pass the filter. */
  long count(KeyRange range, Predicate<byte[]> filter);

  List<KeyValue> getAll(List<byte[]> keys);

  /** For each key its value, or null. */
  default List<byte @Nullable []> values(List<byte[]> keys) {
    Map<ByteBuffer, KeyValue> found = new HashMap<>();
    getAll(keys).forEach(entry -> found.put(ByteBuffer.wrap(entry.key()), entry));
    List<byte @Nullable []> values = new ArrayList<>();
    for (byte[] key : keys) {
      KeyValue entry = found.get(ByteBuffer.wrap(key));
      values.add(entry == null ? null : entry.value());
    }
    return values;
  }

  /** As {@link #values}, but may end after about a MiB. */
  List<byte @Nullable []> leadingValues(List<byte[]> keys);

  /** A reader whose calls within the range all see the same state. */
  RangeReader pinned(KeyRange range);

  /** A state that is confirmed only for these keys; null if this reader has no such states. */
  default RangeSnapshots.@Nullable Narrow narrowSnapshotOf(List<KeyRange> keys) {
    return null;
  }

  /** The reader at a timestamp of its {@link #narrowSnapshotOf narrow snapshot}. */
  default RangeReader at(long timestamp) {
    return this;
  }

  record OfStore(ReplicatedKv kv, ReadOptions options) implements RangeReader {
    @Override
    public List<KeyValue> getAll(List<byte[]> keys) {
      return kv.getAll(keys, options);
    }

    @Override
    public List<byte @Nullable []> leadingValues(List<byte[]> keys) {
      return GuardedKv.unguarded(kv) instanceof IndexReads reads
              && options instanceof ReadOptions.At at
          ? reads.leadingValues(keys, at.timestamp())
          : values(keys);
    }

    @Override
    public RangeReader pinned(KeyRange range) {
      return at(RangeSnapshots.of(kv, range, options));
    }

    @Override
    public RangeSnapshots.@Nullable Narrow narrowSnapshotOf(List<KeyRange> keys) {
      return kv instanceof RangeSnapshots own ? own.narrowSnapshotOf(keys, options) : null;
    }

    @Override
    public RangeReader at(long timestamp) {
      return new OfStore(kv, ReadOptions.at(timestamp));
    }

    @Override
    public List<KeyValue> scan(KeyRange range, boolean reverse, int limit) {
      return reverse ? kv.reverseScan(range, limit, options) : kv.scan(range, limit, options);
    }

    @Override
    public Spliterator<KeyValue> walk(KeyRange range, boolean reverse) {
      return new EntryPages(kv, range, reverse, options);
    }

    @Override
    public long count(KeyRange range, Predicate<byte[]> filter) {
      long count = 0;
      try (MvccCursor cursor = CallCursor.of(kv.openCursor(range, options))) {
        while (cursor.next()) {
          count += filter.test(cursor.key()) ? 1 : 0;
        }
      }
      return count;
    }
  }

  record OfTransaction(Transaction transaction) implements RangeReader {

    /** For a transaction that an application has wrapped: it offers only scans to count by. */
    private static final int BATCH = 256;

    @Override
    public List<KeyValue> getAll(List<byte[]> keys) {
      return transaction.getAll(keys);
    }

    @Override
    public List<byte @Nullable []> leadingValues(List<byte[]> keys) {
      List<byte @Nullable []> values = new ArrayList<>();
      KeyPages.first(transaction, keys)
          .forEach(entry -> values.add(entry == null ? null : entry.value()));
      return values;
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
    public Spliterator<KeyValue> walk(KeyRange range, boolean reverse) {
      // A later batch would show the writes that the body has made for an earlier one.
      return scan(range, reverse, Integer.MAX_VALUE).spliterator();
    }

    @Override
    public long count(KeyRange range, Predicate<byte[]> filter) {
      if (transaction instanceof Prefetching ahead) {
        return ahead.count(range, filter);
      }
      long count = 0;
      for (KeyRange rest = range; ; ) {
        List<KeyValue> batch = scan(rest, false, BATCH);
        count += batch.stream().map(KeyValue::key).filter(filter).count();
        if (batch.size() < BATCH) {
          return count;
        }
        rest = Ranges.after(range, batch.get(BATCH - 1).key(), false);
      }
    }
  }
}
